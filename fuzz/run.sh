#!/usr/bin/env bash
# run.sh BUILD SECONDS TARGET... runs each fuzz target of the build, such as json, for that long. The first finding ends the run, and its
# input is saved in that directory. The corpus stays for the next run.
# With "fixed" for SECONDS, a target gets the inputs that have shown faults (fuzz/finds), and some that follow from a fixed seed.
set -euo pipefail
finds=$(realpath "$(dirname "$0")")/finds
cd "$1"

seconds=$2
shift 2
for target in "$@"; do
  echo "== $target"
  # An input of tape_fuzz is the whole life of a cluster.
  if [ "$target" = tape ]; then limits=(-timeout=300 -max_len=1000000) runs=10; else limits=(-timeout=10) runs=1000; fi
  if [ "$seconds" = fixed ]; then
    corpus=fixed/$target
    rm -rf "$corpus"
    limits+=(-seed=1 "-runs=$runs" -timeout=0)
  else
    corpus=corpus/$target
    limits+=("-max_total_time=$seconds")
  fi
  mkdir -p "$corpus"
  if [ -d "$finds/$target" ]; then cp "$finds/$target"/* "$corpus"; fi
  "./${target}_fuzz" "${limits[@]}" -rss_limit_mb=2048 -print_final_stats=1 -len_control=0 "$corpus" 2>"$target.log" ||
    { tail -n 40 "$target.log"; echo "Keep the input that failed in fuzz/finds/$target."; exit 1; }
  grep -E 'number_of_executed_units|cov:' "$target.log" | tail -n 2
done
