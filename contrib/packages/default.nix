# SPDX-License-Identifier: MIT
# In the source tree, run: nix-build contrib/packages
{
  pkgs ? import <nixpkgs> { },
}:
let
  inherit (pkgs) lib;
  stdenv = pkgs.gcc16Stdenv;

  # "argtable" in nixpkgs is version 3, which is another library.
  argtable2 = stdenv.mkDerivation {
    pname = "argtable2";
    version = "2.13";
    src = pkgs.fetchurl {
      url = "mirror://sourceforge/argtable/argtable2-13.tar.gz";
      sha256 = "8f77e8a7ced5301af6e22f47302fdbc3b1ff41f2b83c43c77ae5ca041771ddbf";
    };
    # It is older than C23, and it forgets to include ctype.h.
    postPatch = "sed -i '1i #include <ctype.h>' src/arg_int.c";
    env.NIX_CFLAGS_COMPILE = "-std=gnu17";
    meta.license = lib.licenses.lgpl2Plus;
  };
in
stdenv.mkDerivation {
  pname = "netflock";
  version = "2.0.0";
  src = lib.cleanSourceWith {
    src = lib.cleanSource ../..;
    filter = path: _: path != toString ../../build;
  };

  strictDeps = true;
  nativeBuildInputs = [ pkgs.pkg-config ];
  buildInputs = [
    argtable2
    pkgs.hiredis
    pkgs.openssl
  ];
  checkInputs = [ pkgs.cmocka ];

  makeFlags = [
    "PREFIX=${placeholder "out"}"
    "WITH_TLS=link"
  ];
  enableParallelBuilding = true;
  doCheck = true;
  checkTarget = "check-offline";

  meta = {
    description = "Run a command under a lock that many machines share";
    license = lib.licenses.mit;
    mainProgram = "netflock";
    platforms = lib.platforms.linux;
  };
}
