#!/usr/bin/env bash
# deps.sh GROUP... lists and installs the missing packages of the given groups in deploy/deps/packages.txt.
#   INSTALL=0  list them without installing
# Without apt or root, or if apt doesn't know a package, the script reports the package and succeeds: it may be installed elsewhere, and
# if not, the step that needs it will fail. The exit code is non-zero if a required package fails to download or install.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=deploy/deps/common.sh
. deploy/deps/common.sh

# Optional packages that couldn't be installed. They alone are no reason to ask for root again.
given_up=$tools/given-up
installed=$'\n'$(dpkg-query -W -f '${db:Status-Status} ${Package}\n' 2>/dev/null || true)$'\n'
IFS=: read -ra prefixes <<<"/usr:/usr/local${CMAKE_PREFIX_PATH:+:$CMAKE_PREFIX_PATH}"

# is_present PACKAGES [PROBE ARGUMENT...]
is_present() {
  local name prefix
  for name in ${1//|/ }; do [[ $installed != *$'\n'"installed $name"$'\n'* ]] || return 0; done
  case ${2:-} in
    program) PATH=$PATH:/usr/sbin:$tools/bin command -v "${@:3}" ;;
    python) /usr/bin/python3 -c "import $3" ;;
    clang) [ -n "${CXX:-}" ] || deploy/deps/find_clang.sh ;;
    file)
      for prefix in "${prefixes[@]}"; do
        for name in "${@:3}"; do ! compgen -G "$prefix/$name" || return 0; done
      done
      return 1
      ;;
    *) return 1 ;;
  esac >/dev/null 2>&1
}

needed=() optional=() servers=()
find_missing() {
  local line group known=,
  while read -ra line; do
    [[ ${line[0]:-#} != \#* ]] || continue
    known+=${line[0]},
    for group in "$@"; do
      [[ ,${line[0]}, == *,$group,* ]] || continue
      is_present "${line[@]:2}" || case ${line[1]} in
        install) needed+=("${line[2]}") ;;
        optional) optional+=("${line[2]}") ;;
        unpack) servers+=("${line[2]}") ;;
      esac
      break
    done
  done <deploy/deps/packages.txt
  for group in "$@"; do
    [[ $known == *,$group,* ]] || { echo "unknown group '$group'; see deploy/deps/packages.txt for valid groups" >&2; exit 2; }
  done
}

has_untried_option() {
  local package
  for package in "${optional[@]}"; do grep -qsxF "$package" "$given_up" || return 0; done
  return 1
}

install_as_root() {
  local sudo=() status=0
  [ "$(id -u)" -eq 0 ] || sudo=(sudo)
  if "${sudo[@]}" true 2>/dev/null; then
    "${sudo[@]}" deploy/deps/install.sh "${needed[@]}" --optional "${optional[@]}" || status=$?
    if [ "$status" -gt 128 ] || { [ "$status" -ne 0 ] && [ ${#needed[@]} -gt 0 ]; }; then exit "$status"; fi
  else
    echo "Skipping installation: sudo is unavailable or denied access. If the next step fails, run this as root: deploy/deps.sh $*" >&2
  fi
  mkdir -p "$tools"
  printf '%s\n' "${optional[@]}" >>"$given_up"
}

if [[ ${1:---help} == --help ]]; then exec sed -n '2,5s/^# //p' deploy/deps.sh; fi
find_missing "$@"
if may_install && [ ${#needed[@]} -eq 0 ] && ! has_untried_option; then optional=(); fi
list "Missing packages" "${needed[@]}"
list "Missing optional packages" "${optional[@]}"
list "Missing programs that can run from $tools without being installed" "${servers[@]}"
if has_our_policy; then
  echo "An interrupted installation left $policy behind, which prevents apt from starting services." >&2
elif [ -z "${needed[*]}${optional[*]}${servers[*]}" ]; then
  exit 0
fi

if ! may_install; then
  echo "Skipping installation because INSTALL=$INSTALL is set." >&2
elif ! command -v apt-get >/dev/null; then
  echo "apt is not available on this system. These are Debian package names; if the next step fails, install your system's equivalents." >&2
else
  if [ -n "${needed[*]}${optional[*]}" ] || has_our_policy; then install_as_root "$@"; fi
  if [ ${#servers[@]} -gt 0 ]; then deploy/deps/unpack.sh "${servers[@]}"; fi
fi
