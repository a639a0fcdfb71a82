#!/usr/bin/env bash
# Prints the name of a clang++ that can build Patronus, or exits with 1. That is version 22 or later, with the standard library
# of GCC 16.
set -euo pipefail

for compiler in $(compgen -c clang++ | grep -E '^clang\+\+(-[0-9]+)?$' | sort -Vu); do
  if "$compiler" -std=c++23 -fsyntax-only -x c++ - 2>/dev/null <<<$'#include <version>\nstatic_assert(__clang_major__ >= 22 && _GLIBCXX_RELEASE >= 16);'; then
    echo "$compiler"
    exit 0
  fi
done
exit 1
