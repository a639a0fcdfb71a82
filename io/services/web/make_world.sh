#!/usr/bin/env bash
# Writes pages/map_world.js from Natural Earth's countries, as npm's world-atlas has them. It needs npm and jq. No build runs it.
set -euo pipefail
out=$(cd "$(dirname "$0")" && pwd)/pages/sdwan/map_world.js
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

npm install --silent --ignore-scripts --prefix . world-atlas@2.0.2 topojson-simplify@3.0.3 topojson-client@3.1.0
node_modules/.bin/toposimplify --spherical-quantile 0.55 <node_modules/world-atlas/countries-50m.json |
  node_modules/.bin/topo2geo countries=countries.json

{
  cat <<'END'
// Made with Natural Earth (public domain): countries at 1:50 million, version 4.1.0. ../make_world.sh writes this file.
// A line is a country: its polygons, and their rings. A ring has the steps in longitude and latitude from each point to the next,
// in hundredths of a degree, beginning at 0, 0.
/** @type {number[][][][]} */
export const COUNTRIES = JSON.parse(`[
END
  # Rounding can reverse a tiny ring. On a sphere, that ring would enclose the rest of the world, so it is dropped.
  jq -c 'def area: [range(1; length) as $i | .[$i - 1][0] * .[$i][1] - .[$i][0] * .[$i - 1][1]] | add / 2;
    def steps: [.[0], (range(1; length) as $i | [.[$i][0] - .[$i - 1][0], .[$i][1] - .[$i - 1][1]] | select(. != [0, 0]))] | flatten;
    .features[].geometry | if .type == "Polygon" then [.coordinates] else .coordinates end
    | map(map(map(map(. * 100 | round)) | select(area | fabs >= 10) | steps) | select(length > 0)) | select(length > 0)' countries.json |
    sed '$!s/$/,/'
  echo ']`);'
} >"$out"
