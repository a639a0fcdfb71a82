#!/usr/bin/env bash
# Each source compiles by itself, and everything links, as with UNITY=OFF. In a unity build, a source may lack an include that
# another one has. Nothing is optimised, since nothing is run.
set -euo pipefail
cd "$(dirname "$0")/../.."

cmake --preset dev -B build-without-unity -DPATRONUS_UNITY=OFF -DPATRONUS_TESTS=ON -DCMAKE_CXX_FLAGS_RELEASE=-O0 >/dev/null
cmake --build build-without-unity -j "${JOBS:-$(nproc)}" --target patronusd patronusctl patronus-sim unit_tests -- -k 0
