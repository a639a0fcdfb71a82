#!/usr/bin/env bash
# build.sh PRESET [-DOPTION=VALUE ...] [TARGET ...] configures a preset of CMakePresets.json in build-PRESET, and builds the targets.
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
command -v cmake >/dev/null || { echo "cmake is missing; install version 3.25 or later" >&2; exit 1; }
if [ ! -e "build-$preset/build.ninja" ] && { [ -e "build-$preset/Makefile" ] || ! command -v ninja >/dev/null; }; then
  options+=(-G "Unix Makefiles")
fi
# make run must also work on a system without clang 19. Another compiler may have other warnings.
if [ "$preset" = dev ] && ! command -v clang++-19 >/dev/null; then
  options+=("-DCMAKE_C_COMPILER=${CC:-cc}" "-DCMAKE_CXX_COMPILER=${CXX:-c++}" -DPATRONUS_WERROR=OFF)
fi

# With huge pages for its heap, clang is a tenth faster.
export GLIBC_TUNABLES=${GLIBC_TUNABLES:-glibc.malloc.hugetlb=1}
# Errors and warnings go to standard error.
cmake --preset "$preset" "${options[@]}" >/dev/null
if [ $# -gt 0 ]; then cmake --build "build-$preset" -j "${JOBS:-$(nproc)}" --target "$@"; fi
