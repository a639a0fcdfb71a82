#!/usr/bin/env bash
# Makes the certificates and the cluster secret for a release of the Helm chart, and stores them as Secrets.
#
# They are no part of the release, so no upgrade, rollback or uninstallation can replace or delete them. Helm could not make them
# anyway: a node's certificate names the node by a URI, which Helm's functions can't write.
# shellcheck disable=SC2016 # $name in single quotes is a variable of jq
set -euo pipefail

usage() {
  cat <<'END'
Usage: keys.sh [--name HOST]... [--store-ca] [--namespace NAME] [--context NAME]
               RELEASE DIRECTORY

Create a certificate authority (CA), a cluster secret and node certificates in
DIRECTORY, and store the files the pods need in the Secrets RELEASE-keys,
RELEASE-replica-keys and RELEASE-authority. The CA key stays in DIRECTORY.

Run this script before `helm install RELEASE`. Run it again to renew
certificates that expire within 90 days, or to add a name. It never replaces the
cluster secret or the CA. Requires kubectl, jq and patronusctl.

If the chart created the keys, the CA is in the Secret RELEASE-ca. In that case,
all keys are copied to DIRECTORY if it is new.

  --name HOST           additional host name or address that clients use to
                        reach the nodes, such as dashboard.example.org
  --store-ca            also store the CA in the Secret RELEASE-ca, so that the
                        chart can renew the certificates
  -n, --namespace NAME  Kubernetes namespace (default: from the context)
  --context NAME        kubectl context (default: the current context)

Exit codes: 0 success, 1 error, 2 usage error.
END
}

kubectl=(kubectl)
names=()
operands=()
stores_ca=false

# fail EXIT_CODE MESSAGE
fail() {
  echo "keys.sh: $2" >&2
  exit "$1"
}

parse_arguments() {
  while [ $# -gt 0 ]; do
    case $1 in
      -h | --help) usage && exit 0 ;;
      --store-ca) stores_ca=true ;;
      --name=* | --namespace=* | --context=*) set -- "${1%%=*}" "${1#*=}" "${@:2}" && continue ;;
      --name)
        [[ ${2:-} =~ ^[A-Za-z0-9*][A-Za-z0-9.:*,-]*$ ]] || fail 2 "--name requires a host name or an address, such as dashboard.example.org"
        names+=("$2")
        shift
        ;;
      -n | --namespace | --context)
        [[ ${2:-} == [!-]* ]] || fail 2 "$1 requires a name"
        kubectl+=("$1" "$2")
        shift
        ;;
      -*) fail 2 "unknown argument '$1'; see keys.sh --help" ;;
      *) operands+=("$1") ;;
    esac
    shift
  done
  [[ ${#operands[@]} = 2 && -n ${operands[1]} ]] || fail 2 "specify a release and a directory, for example: keys.sh dashboard ~/patronus-keys"
  release=${operands[0]}
  authority=${operands[1]}/authority
  tls=${operands[1]}/tls
  [[ $release =~ ^[a-z][a-z0-9-]{0,39}$ ]] || fail 2 "invalid release name '$release': use up to 40 lowercase letters, digits and hyphens"
}

# find_object KIND NAME prints the object, or nothing if it doesn't exist.
find_object() { "${kubectl[@]}" get "$1" "$2" --ignore-not-found -o json; }

# stored SECRET FILE
stored() { find_object secret "$1" | jq -j --arg file "$2" '.data[$file] // "" | @base64d'; }

a_certificate() { find "$tls" -name "$release-[0-6].crt" -print -quit 2>/dev/null || true; }

# fetch SECRET DIRECTORY [existing] writes its files there; with `existing`, only those that the directory has.
fetch() {
  local name content
  mkdir -p "$2"
  find_object secret "$1" | jq -r '.data // {} | to_entries[] | "\(.key) \(.value)"' | while read -r name content; do
    if [ -z "${3:-}" ] || [ -e "$2/$name" ]; then jq -jR @base64d <<<"$content" >"$2/$name"; fi
  done
}

# The chart renews the certificates, so those in the Secrets are newer than the directory's. A certificate that is missing from the
# directory is made again.
take_stored_keys() {
  local only=existing
  if [ ! -e "$authority/cluster-secret" ]; then
    only=
    fetch "$release-ca" "$authority"
  fi
  refuse_other_keys
  fetch "$release-keys" "$tls" "$only"
  fetch "$release-replica-keys" "$tls" "$only"
}

# With other keys, a node could neither reach the others nor read its data and backups.
refuse_other_keys() {
  local secret certificate volume
  secret=$(stored "$release-keys" cluster-secret)
  certificate=$(stored "$release-authority" ca.crt)
  volume=$(find_object persistentvolumeclaim "data-$release-0")
  if [ ! -e "$authority/cluster-secret" ]; then
    [ -z "$secret$certificate$volume" ] || fail 1 "$release already has keys or data in namespace $namespace, and new keys would \
lock its nodes out. Specify the directory that contains its original keys."
  elif [ -n "$secret" ] && ! grep -qxFf <(grep . <<<"$secret") "$authority/cluster-secret"; then # While it is replaced, there are two lines.
    fail 1 "the cluster secret in $authority does not match Secret $release-keys. Specify the original key directory for $release."
  elif [ -n "$certificate" ] && [ "$certificate" != "$(cat "$authority/ca.crt")" ]; then
    fail 1 "the CA in $authority does not match Secret $release-authority. Specify the directory that contains the original CA."
  elif [ -z "$(a_certificate)" ] && [ -n "$(find "$tls" -name '*-0.crt' 2>/dev/null)" ]; then
    fail 1 "$tls contains keys for another release. Use a separate directory for each release."
  fi
}

# Sets `scratch`, a copy of the certificates. The names that they have already stay.
provision() {
  local earlier='[]' all nodes
  if [ -n "$(a_certificate)" ]; then # The exit code also says whether it has expired.
    earlier=$(patronusctl tls show "$(a_certificate)" -o json | jq '.certificates[0] | .names - [.node]') || [ -n "$earlier" ]
  fi
  names=("$release" "$release.$namespace.svc" "*.$release-nodes.$namespace.svc" localhost 127.0.0.1 "${names[@]}")
  all=$(jq -nr --argjson earlier "$earlier" --arg wanted "$(IFS=, && echo "${names[*]}")" \
    '$earlier + ($wanted | ascii_downcase | split(",") - $earlier - [""]) | join(",")')
  nodes=$(echo "$release"-{0..6} | tr ' ' ,)
  # In a copy, so that a name that is refused leaves the certificates as they are.
  scratch=$(mktemp -d)
  trap 'rm -rf "$scratch"' EXIT
  if [ "$all" = "$(jq -r 'join(",")' <<<"$earlier")" ]; then cp -p "$tls"/* "$scratch"; fi
  mkdir -p "$tls"
  patronusctl tls provision --dir "$authority" --out "$scratch" --node "$nodes" --name "$all" \
    --replicas "$release-replicas.$namespace.svc.cluster.local" >/dev/null || fail 1 "patronusctl could not create the certificates"
  cp -p "$scratch"/* "$tls"
}

# store SECRET WORKLOAD FILE... Pods read some of these files only when they start, so a change marks those of WORKLOAD as outdated.
store() {
  local secret=$1 workload=$2 wanted before
  shift 2
  wanted=$("${kubectl[@]}" create secret generic "$secret" "${@/#/--from-file=}" --dry-run=client -o json)
  before=$(find_object secret "$secret")
  if [ "$(jq -S .data <<<"$wanted")" = "$(jq -S .data <<<"$before")" ]; then
    echo "Secret $secret is up to date."
    return
  fi
  "${kubectl[@]}" apply --server-side --force-conflicts -f - <<<"$wanted" >/dev/null
  echo "Stored Secret $secret."
  if [ -n "$before" ] && [ -n "$workload" ] && [ -n "$(find_object "${workload%/*}" "${workload#*/}")" ]; then
    "${kubectl[@]}" rollout restart "$workload" >/dev/null
    [[ $workload != statefulset/* ]] || next="To apply the new keys, run: $(dirname "$0")/update.sh${kubectl[1]:+ ${kubectl[*]:1}} --release $release"
  fi
}

parse_arguments "$@"
for program in kubectl jq patronusctl; do
  command -v "$program" >/dev/null || fail 1 "$program is required but not installed"
done
umask 077
# Asking the server also shows whether the namespace exists, before any key is made.
namespace=$("${kubectl[@]}" create secret generic --dry-run=server "$release-trial-$$" -o 'jsonpath={.metadata.namespace}') ||
  fail 1 "can't create Secrets. Check the context, and create the namespace if needed: kubectl create namespace NAME"
next="Keep ${operands[1]} safe, outside Kubernetes: you need it to renew certificates, and backups can't be read without its cluster secret."

if [ -n "$(find_object secret "$release-ca")" ]; then
  stores_ca=true
  take_stored_keys
else
  refuse_other_keys
fi
provision
# First, since the chart's Jobs make the other Secrets from it.
if $stores_ca; then store "$release-ca" "" "$authority"/{ca.key,ca.crt,ca.crl,node-ca.pem,cluster-secret}; fi
store "$release-authority" "" "$scratch"/ca.{crt,crl} "tls.crt=$scratch/ca.crt" # the name that Ingress controllers look for
store "$release-keys" "statefulset/$release" "$scratch"/cluster-secret "$scratch/$release"-{0..6}.{crt,key}
# A Secret of their own, so that the machines of read replicas get no voter's key.
store "$release-replica-keys" "deployment/$release-replicas" "$scratch"/cluster-secret "$scratch"/replicas.{crt,key}
echo "$next"
