#!/usr/bin/env bash
# The units for systemd: nothing in them that systemd does not know (of an unknown key it only warns), and at most a little
# exposed, as systemd-analyze counts it.
set -euo pipefail
cd "$(dirname "$0")/../.."

exposure_max=2.0
programs=${1:-build}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
for unit in patronusd patronus-backup patronus-export patronus-renew patronus-balancer; do
  # The programs must exist where the unit says.
  sed "s|=/usr/bin/patronus|=$(realpath "$programs")/patronus|" "deploy/systemd/$unit.service" >"$work/$unit.service"
done
complaints=$(SYSTEMD_UNIT_PATH="$work:" systemd-analyze --man=no verify "$work"/*.service 2>&1) || true
if [ -n "$complaints" ]; then
  echo "$complaints"
  exit 1
fi
for unit in patronusd patronus-backup patronus-export patronus-renew patronus-balancer; do
  systemd-analyze security --offline=true --no-pager "deploy/systemd/$unit.service" >"$work/report"
  exposure=$(sed -n 's/.*exposure level for.*: \([0-9.]*\) .*/\1/p' "$work/report")
  echo "  $unit: exposure $exposure"
  if ! awk -v is="$exposure" -v max="$exposure_max" 'BEGIN { exit !(is != "" && is <= max) }'; then
    grep '^✗' "$work/report"
    exit 1
  fi
done
