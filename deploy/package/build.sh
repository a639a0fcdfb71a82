#!/usr/bin/env bash
# build.sh BUILD DIRECTORY makes DIRECTORY/patronus_VERSION_ARCHITECTURE.deb of what `cmake --install BUILD` installs,
# with the manual's site. debhelper does the work, in DIRECTORY/package.
set -euo pipefail
cd "$(dirname "$0")/../.."

build=$1
out=$2
tree=$out/package
rm -rf "$tree"
mkdir -p "$tree"
cp -r deploy/package/debian "$tree/debian"
for component in Unspecified runtime; do
  DESTDIR=$(realpath "$tree") cmake --install "$build" --prefix /usr --component $component >/dev/null
done
mv "$tree/usr/lib/sysusers.d/patronus.conf" "$tree/debian/patronus.sysusers"

SOURCE_DATE_EPOCH=$(git log -1 --format=%ct 2>/dev/null || date +%s)
export SOURCE_DATE_EPOCH
deploy/site/build.sh "$tree/usr/share/doc/patronus/html"

version=$("$tree/usr/bin/patronusd" --version | cut -d ' ' -f 2)
maintainer=$(sed -n 's/^Maintainer: //p' "$tree/debian/control")
cat >"$tree/debian/changelog" <<EOT
patronus ($version) stable; urgency=medium

  * Version $version.

 -- $maintainer  $(date -R -d "@$SOURCE_DATE_EPOCH")
EOT

rm -f "$out"/patronus_*.deb
if ! (cd "$tree" && DEB_BUILD_OPTIONS=noautodbgsym debian/rules binary) >"$tree.log" 2>&1; then
  cat "$tree.log" >&2
  exit 1
fi
ls "$out"/patronus_*.deb
