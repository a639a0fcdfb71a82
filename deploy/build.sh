#!/usr/bin/env bash
# build.sh PRESET [-DOPTION=VALUE ...] [TARGET ...] configures a preset of CMakePresets.json in build-PRESET, and builds the targets.
# The preset release is the recipe for production: it first builds the preset training, and records a profile with that node.
#   JOBS       how many compilers run at a time; by default one for each processor
#   UNITY=OFF  compiles each file by itself
set -euo pipefail
cd "$(dirname "$0")/.."

preset=$1
shift
options=("-DPATRONUS_UNITY=${UNITY:-ON}")
while [[ ${1:-} == -D* ]]; do
  options+=("$1")
  shift
done
command -v cmake >/dev/null || { echo "cmake not found; install version 4.4 or later" >&2; exit 1; }
if [ ! -e "build-$preset/build.ninja" ] && { [ -e "build-$preset/Makefile" ] || ! command -v ninja >/dev/null; }; then
  options+=(-G "Unix Makefiles" -DCMAKE_TARGET_MESSAGES=OFF)
fi
# The development build takes $CXX, or a suitable clang, which is faster, or else the system's compiler. Warnings are errors only
# with the compiler that CI has, since others have other warnings.
if [ "$preset" = dev ] && [ ! -e build-dev/build.ninja ] && [ ! -e build-dev/Makefile ]; then
  # A first attempt may have failed for lack of packages, with another compiler.
  options+=(--fresh)
  if [ -z "${CXX:-}" ] && clang=$(deploy/deps/find_clang.sh); then export CXX=$clang CC=${clang/++/}; fi
  if [ "${CXX:-}" = clang++-22 ]; then options+=(-DPATRONUS_WERROR=ON); fi
fi
if [ "$preset" = release ]; then
  profile=build-training/node.profdata
  deploy/build.sh training patronusd patronus-load
  [ $profile -nt build-training/patronusd ] || PATH=$PATH:$PWD/build-tools/bin bench/train.py build-training $profile
  # CMake would keep the compiler of a directory that was configured in another way.
  grep -qs "$profile" build-release/CMakeCache.txt || options+=(--fresh)
fi

# With huge pages for its heap, clang is a tenth faster.
export GLIBC_TUNABLES=${GLIBC_TUNABLES:-glibc.malloc.hugetlb=1}
# Errors and warnings go to standard error.
cmake --preset "$preset" "${options[@]}" >/dev/null
if [ $# -gt 0 ]; then cmake --build "build-$preset" -j "${JOBS:-$(nproc)}" --target "$@"; fi
