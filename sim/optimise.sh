#!/usr/bin/env bash
# The two steps of `make swarm` that run seeds to find out which code is hot:
#   optimise.sh profile PROGRAM PROFILE   PROGRAM is built with the preset training; writes the profile for the compiler
#   optimise.sh layout PROGRAM RESULT     PROGRAM is built with the preset swarm; BOLT puts its hot code together
# The simulator has no hot loop, but megabytes of warm code. With that code put together it runs a tenth faster.
set -euo pipefail

if [ $# -ne 3 ] || [[ $1 != profile && $1 != layout ]]; then
  sed -n '3,4s/^# *//p' "$0" >&2
  exit 2
fi
program=$2
result=$3
mkdir -p "$(dirname "$result")"
# BOLT looks for its libraries beside itself, and doesn't follow Debian's link to it.
PATH=/usr/lib/llvm-19/bin:$PATH
scratch=$(mktemp -d "$result.XXXXXX")
trap 'jobs -p | xargs -r kill; rm -rf "$scratch"' EXIT

# Runs two ranges of so many seeds at once. They are far from those that the speed is measured with. A violation is no reason to
# stop here: the finished program will report such things.
run_seeds() {
  local first pids=() pid
  echo "running $((2 * $2)) seeds to see which code is hot"
  for first in 1000001 2000001; do
    "$1" --seeds "$first..$((first + $2 - 1))" --jobs 1 >> "$scratch/log" 2>&1 &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do
    wait "$pid" || [ $? -eq 1 ] || { tail "$scratch/log" >&2; return 1; }
  done
}

# Shows what a command prints only if it fails.
quietly() { "$@" > "$scratch/log" 2>&1 || { cat "$scratch/log" >&2; return 1; }; }

if [ "$1" = profile ]; then
  LLVM_PROFILE_FILE=$scratch/%p.profraw run_seeds "$program" 200
  llvm-profdata merge -o "$scratch/result" "$scratch"/*.profraw
  mv "$scratch/result" "$result"
elif [ "$program" -nt "$result" ]; then
  echo "preparing $program for BOLT"
  quietly llvm-bolt "$program" -o "$scratch/counting" -instrument --instrumentation-file="$scratch/counts" \
    --instrumentation-file-append-pid
  run_seeds "$scratch/counting" 80
  merge-fdata "$scratch"/counts.* > "$scratch/all" 2> /dev/null
  echo "writing $result"
  quietly llvm-bolt "$program" -o "$scratch/result" -data="$scratch/all" -reorder-blocks=ext-tsp -reorder-functions=cdsort \
    -split-functions -split-all-cold -split-eh -icf=1
  mv "$scratch/result" "$result"
fi
