#!/usr/bin/env bash
# build.sh DIRECTORY [--strict] replaces what is in DIRECTORY by the manual's site. With --strict, a link to a missing page is an
# error, and so is a page that the index doesn't list.
set -euo pipefail

directory=$(realpath -m "${1:?specify an output directory}")
command -v mkdocs >/dev/null || { echo "mkdocs not found; install it with deploy/deps.sh manual" >&2; exit 1; }
# Its option --quiet would hide the warnings, and --strict wouldn't count them.
mkdocs build --config-file "$(dirname "$0")/mkdocs.yml" --site-dir "$directory" "${@:2}" 2>&1 | sed '/^INFO/d' >&2
