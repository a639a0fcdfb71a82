#!/usr/bin/env bash
# run.sh PROGRAMS [full] runs the suite over the builds that `make test` or `make test-full` has made. PROGRAMS is the directory
# with the patronusd of end-to-end tests.
#
# Tests that compute run first, one for each processor. Tests that wait for real processes then have the machine to themselves.
set -euo pipefail
cd "$(dirname "$0")/../.."

jobs=${JOBS:-$(nproc)}
selection=(--label-exclude full)
if [ "${2:-}" = full ]; then selection=(); fi
cmake -G Ninja -S tests/suite -B build/suite -DPROGRAMS="$1" -DNODE="${PATRONUSD:-}" >/dev/null

failed=0
reasons=
# phase LABEL JOBS
phase() {
  ctest --test-dir build/suite --label-regex "$1" "${selection[@]}" -j "$2" --output-on-failure --no-tests=error --timeout 1800 && return
  failed=1
  reasons+=$(tests/failures.py build/suite/Testing/Temporary/LastTest.log)
}
phase computes "$jobs"
phase waits $((3 * jobs))

# The reasons once more at the end, where they are found.
if [ "$failed" -ne 0 ]; then echo "$reasons"; fi
exit "$failed"
