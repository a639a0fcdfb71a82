#!/usr/bin/env bash
# The units for systemd: nothing in them that systemd does not know (of an unknown key it only warns), and at most a little
# exposed, as systemd-analyze counts it.
set -euo pipefail
cd "$(dirname "$0")/../.."

# The agent runs haproxy -c and lego, and keepalived changes the machine's addresses and a site's agent its routes, so they need more.
declare -A exposure_max=([patronusd]=2.0 [patronus-backup]=2.0 [patronus-export]=2.0 [patronus-renew]=2.0 [patronus-balancer]=2.0
  [patronus-agent]=2.5 [patronus-keepalived]=3.5 [patronus-site]=2.5)
programs=${1:-build}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
for unit in "${!exposure_max[@]}"; do
  # The programs must exist where the unit says.
  sed "s|/usr/bin/patronus|$(realpath "$programs")/patronus|; s|/usr/share/patronus/|$PWD/deploy/|" "deploy/systemd/$unit.service" >"$work/$unit.service"
done
complaints=$(SYSTEMD_UNIT_PATH="$work:" systemd-analyze --man=no verify "$work"/*.service 2>&1) || true
if [ -n "$complaints" ]; then
  echo "$complaints"
  exit 1
fi
for unit in "${!exposure_max[@]}"; do
  systemd-analyze security --offline=true --no-pager "deploy/systemd/$unit.service" >"$work/report"
  exposure=$(sed -n 's/.*exposure level for.*: \([0-9.]*\) .*/\1/p' "$work/report")
  echo "  $unit: exposure $exposure"
  if ! awk -v is="$exposure" -v max="${exposure_max[$unit]}" 'BEGIN { exit !(is != "" && is <= max) }'; then
    grep '^✗' "$work/report"
    exit 1
  fi
done
