#!/usr/bin/env bash
# npm.sh SOURCE DIRECTORY installs the packages of SOURCE/package-lock.json into DIRECTORY/node_modules, unless they are there. It
# runs none of the packages' scripts. After a change of SOURCE/package.json, run this in SOURCE:
#   npm install --package-lock-only --ignore-scripts --omit-lockfile-registry-resolved
set -euo pipefail
# shellcheck source=deploy/deps/common.sh
. "$(dirname "$0")/common.sh"

files=("$1/package.json" "$1/package-lock.json")
stamp=$2/node_modules/.installed
mkdir -p "$2"
exec 9<"$2"
flock 9
if cat "${files[@]}" | cmp -s - "$stamp"; then exit 0; fi

mapfile -t packages < <(sed -n 's/^    "\(.*\)": "\(.*\)".*/\1@\2/p' "$1/package.json")
list "Missing npm packages in $2" "${packages[@]}"
may_install || { echo "Skipping installation because INSTALL=$INSTALL is set." >&2; exit 1; }
command -v npm >/dev/null || { echo "npm not found; install Node.js 26 or later" >&2; exit 1; }
cp "${files[@]}" "$2"
(cd "$2" && npm ci --engine-strict --ignore-scripts --no-audit --no-fund --loglevel=error)
cat "${files[@]}" >"$stamp"
