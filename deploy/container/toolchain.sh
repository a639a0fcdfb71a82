#!/usr/bin/env bash
# Gives the image's build stage what Debian 12 lacks, from conda-forge: CMake 4.4, and the C++ library of GCC 16 for clang.
set -euo pipefail

create() { micromamba create --yes --quiet --override-channels --channel conda-forge --prefix "$@"; }

# Apart, so that the libraries that CMake brings stay out of the programs.
create /opt/cmake cmake=4.4
create /opt/gcc gxx=16
ln -s /opt/cmake/bin/cmake /usr/local/bin
echo --gcc-install-dir="$(echo /opt/gcc/lib/gcc/*/16.*)" >"/usr/lib/llvm-22/bin/$(clang-22 -dumpmachine).cfg"
install --strip /opt/gcc/lib/libstdc++.so.6 "$(realpath /usr/lib/*-linux-gnu/libstdc++.so.6)"
