#!/bin/sh
# Prints the hash of each seed's trace. A change that only moves or simplifies code must not change any of them:
#
#   sim/traces.sh build-dev/patronus-sim 1 500 > before    (then build the change)
#   sim/traces.sh build-dev/patronus-sim 1 500 | diff before -
set -eu
[ $# = 3 ] || { sed -n '2,5s/^# \{0,1\}//p' "$0" >&2; exit 2; }
export SIMULATOR="$1"
# shellcheck disable=SC2016 # The inner shell expands it.
seq "$2" "$3" | xargs -P "$(nproc)" -I{} sh -c 'echo "{} $("$SIMULATOR" --seed {} | grep "^trace hash")"' | sort -n
