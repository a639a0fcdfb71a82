#!/usr/bin/env bash
# install.sh PACKAGE... --optional PACKAGE... installs packages with apt, as root. It removes no package, starts and stops no
# service, and disables the services of the new packages.
#
# While dpkg works, our policy-rc.d blocks all services and records the new packages. If this script is killed, its next run
# finds that file and finishes the job.
set -euo pipefail
# shellcheck source=deploy/deps/common.sh
. "$(dirname "$0")/common.sh"

# needrestart would restart the services whose libraries are upgraded.
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 LC_ALL=C PATH=$PATH:/usr/sbin:/sbin
apt_install=(apt-get install -q -y --no-install-recommends --no-remove -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0
  -o Dpkg::Options::=--force-confold)
own_policy=$policy.before-patronus
interrupted=

# Prints the first name of A|B that apt can install.
candidate() {
  local name
  for name in ${1//|/ }; do
    if grep -A2 -xF "$name:" <<<"$versions" | grep -q 'Candidate: [0-9]'; then echo "$name" && return 0; fi
  done
  echo "apt cannot find package ${1//|/ or }; continuing without it." >&2
}

block_services() {
  if [ -e "$policy" ] || [ -L "$policy" ]; then cp -a "$policy" "$own_policy"; fi
  printf '#!/bin/sh\n%s %s\nexit 101\n' "$policy_mark" "$*" >"$policy.new"
  chmod 755 "$policy.new"
  mv "$policy.new" "$policy"
}

# Removes the links that `systemctl disable` and `update-rc.d disable` would. Those commands take a name, which a service of the
# user's own may have too.
disable_services() {
  local file link
  { dpkg-query -L "$@" 2>/dev/null || true; } | while read -r file; do
    case $file in
      */lib/systemd/system/*.* | */lib/systemd/user/*.*)
        find "${DPKG_ROOT:-}/etc/systemd" -lname "*${file#/usr}" -delete 2>/dev/null || true
        ;;
      /etc/init.d/*)
        for link in "${DPKG_ROOT:-}"/etc/rc?.d/S[0-9][0-9]"${file##*/}"; do
          if [ -L "$link" ]; then mv "$link" "${link%/S*}/K${link##*/S}"; fi
        done
        ;;
    esac
  done
}

finish() {
  local packages
  read -ra packages < <(sed -n "s/^$policy_mark//p" "$policy")
  disable_services "${packages[@]}"
  if [ -e "$own_policy" ] || [ -L "$own_policy" ]; then mv "$own_policy" "$policy"; else rm "$policy"; fi
}

# A package that an interrupted dpkg leaves unconfigured would start its service during the user's next apt command. So the command
# runs to its end, in a session that the terminal's signals don't reach. The terminal may be gone meanwhile.
run_dpkg_and_finish() {
  local log worker progress shown='' status=0
  log=$(mktemp)
  trap 'interrupted=1; echo "Waiting for dpkg to finish before stopping, so that no package is left half-installed." >&2 || true' INT TERM HUP
  trap '' PIPE
  (
    trap '' INT TERM HUP
    setsid --wait "$@" || status=$?
    finish
    exit "$status"
  ) >"$log" 2>&1 </dev/null &
  worker=$!
  while kill -0 "$worker" 2>/dev/null; do
    sleep 1 || true
    progress=$(awk '/^Unpacking/ { u++ } /^Setting up/ { s++ } END { printf "  %d unpacked, %d set up", u, s }' "$log") || continue
    [ "$progress" = "$shown" ] || echo "$progress" || true
    shown=$progress
  done
  wait "$worker" || status=$?
  [ "$status" -eq 0 ] || { tail -n 20 "$log" && echo "The installation failed."; } >&2
  rm -f "$log"
  trap - INT TERM HUP PIPE
  [ -z "$interrupted" ] || exit 130
  [ "$status" -eq 0 ]
}

# Another checkout's installation must not be mistaken for a leftover.
exec 9<"${policy%/*}"
flock -n 9 || { echo "Waiting for another installation to finish" && flock 9; }
if has_our_policy; then
  run_dpkg_and_finish dpkg --force-confold --configure --pending
  echo "Completed the interrupted installation and removed its policy-rc.d."
fi
[ "$*" != --optional ] || exit 0

echo "Updating apt's package lists"
apt-get update -qq || echo "Continuing with the existing package lists." >&2
IFS='| ' read -ra names <<<"${*/--optional/}"
versions=$(apt-cache policy "${names[@]}")
packages=()
for package in "$@"; do
  if [ "$package" = --optional ]; then needed=("${packages[@]}"); else mapfile -t -O ${#packages[@]} packages < <(candidate "$package"); fi
done
if ! plan=$("${apt_install[@]}" --simulate "${packages[@]}" 2>&1); then
  packages=("${needed[@]}")
  plan=$("${apt_install[@]}" --simulate "${packages[@]}") || { echo "$plan" >&2; exit 1; }
  echo "apt can't install the optional packages; continuing without them." >&2
fi
[ ${#packages[@]} -gt 0 ] || exit 0

mapfile -t new < <(new_in_plan <<<"$plan")
mapfile -t upgraded < <(upgraded_in_plan <<<"$plan")
list "Installing these packages, including dependencies" "${new[@]}"
list "Upgrading these packages to satisfy dependencies" "${upgraded[@]}"
"${apt_install[@]}" --download-only "${packages[@]}" | show_downloads || exit 1
trap '' INT TERM HUP
block_services "${new[@]}"
run_dpkg_and_finish "${apt_install[@]}" "${packages[@]}"
