#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Terminate TLS in front of a server, and print the port, then "full" or "resumed" for each handshake.

usage: tls_proxy.py SERVER CERTIFICATE KEY VERSION     SERVER: a unix socket; VERSION: TLSv1_2 or TLSv1_3
"""

import asyncio
import contextlib
import ssl
import sys


async def copy(reader, writer):
    with contextlib.suppress(OSError), contextlib.closing(writer):
        while data := await reader.read(65536):
            writer.write(data)


async def relay(reader, writer):
    print("resumed" if writer.get_extra_info("ssl_object").session_reused else "full", flush=True)
    server_reader, server_writer = await asyncio.open_unix_connection(sys.argv[1])
    await asyncio.gather(copy(reader, server_writer), copy(server_reader, writer))


async def main():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(sys.argv[2], sys.argv[3])
    context.maximum_version = ssl.TLSVersion[sys.argv[4]]
    server = await asyncio.start_server(relay, "127.0.0.1", 0, ssl=context)
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(main())
