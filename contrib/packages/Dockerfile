# SPDX-License-Identifier: MIT
# After "make static", run: docker build -t netflock -f contrib/packages/Dockerfile build/static
# The image has no CA certificates.  For rediss://, mount them as /etc/ssl/cert.pem.
FROM scratch
COPY netflock /netflock
# The link /libexec/netflock/flock.
COPY libexec /libexec
USER 65534:65534
ENTRYPOINT ["/netflock"]
CMD ["--help"]
