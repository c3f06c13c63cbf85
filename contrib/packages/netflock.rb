# SPDX-License-Identifier: MIT
# Put this file and the tarball of "make dist" into the folder Formula of a tap of your own.
# To publish the tap, set url to the place of the tarball, and add its sha256.
class Netflock < Formula
  desc "Run a command under a lock that many machines share"
  url "file://#{__dir__}/netflock-2.0.0.tar.gz"
  license "MIT"

  depends_on "gcc" => :build
  depends_on "pkgconf" => :build
  depends_on "argtable"
  depends_on "hiredis"
  depends_on :linux
  depends_on "openssl@3"

  fails_with :gcc do
    version "15"
    cause "netflock needs GCC 16"
  end

  def install
    system "make", "install", "WITH_TLS=link", "PREFIX=#{prefix}", "BASHDIR=#{bash_completion}"
  end

  test do
    ENV["NETFLOCK_URL"] = "file:#{testpath}"
    assert_equal "job\n", shell_output("#{bin}/netflock job -- printenv NETFLOCK_NAME")
    assert_match "flock from netflock", shell_output("#{libexec}/netflock/flock --version")
  end
end
