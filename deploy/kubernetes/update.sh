#!/usr/bin/env bash
# Replaces the outdated pods of the StatefulSet, one at a time. It keeps no state: each round reads the cluster and takes one step.
#
# Two checks protect the majority. The status's `if_lost` knows what Kubernetes doesn't, such as a member without a pod. The
# eviction checks the disruption budget atomically, so it is refused if a drain has taken a pod since the status was read.
# shellcheck disable=SC2016 # $name in single quotes is a variable of jq
set -euo pipefail

usage() {
  cat <<'END'
Usage: update.sh [--canary] [--timeout SECONDS] [--release NAME]
                 [--namespace NAME] [--context NAME]

Replace the StatefulSet's outdated pods one at a time, leader last, and wait
until all pods are ready. A pod is stopped only if writes remain available
without it and the disruption budget allows it.

Run this script after `helm upgrade`, `helm rollback` or `kubectl apply -k .`.
You can interrupt it at any time and run it again to resume. Requires kubectl
and jq.

  --canary              stop once one pod is up to date
  --timeout SECONDS     give up after this long without progress (default: 600)
  --release NAME        Helm release and StatefulSet name (default: dashboard)
  -n, --namespace NAME  Kubernetes namespace (default: from the context)
  --context NAME        kubectl context (default: the current context)

Exit codes: 0 success, 1 error, 2 usage error, 3 timed out, 130 interrupted.
END
}

readonly POLL_SECONDS=2

release=dashboard
canary=false
timeout=600
kubectl=(kubectl)

# fail EXIT_CODE MESSAGE
fail() {
  echo "update.sh: $2" >&2
  exit "$1"
}

parse_arguments() {
  while [ $# -gt 0 ]; do
    case $1 in
      -h | --help) usage && exit 0 ;;
      --canary) canary=true ;;
      --timeout=* | --release=* | --namespace=* | --context=*) set -- "${1%%=*}" "${1#*=}" "${@:2}" && continue ;;
      --timeout)
        [[ ${2:-} =~ ^[1-9][0-9]{0,8}$ ]] || fail 2 "--timeout requires a number of seconds, such as 600"
        timeout=$2
        shift
        ;;
      --release)
        [[ ${2:-} == [!-]* ]] || fail 2 "$1 requires a name"
        release=$2
        shift
        ;;
      -n | --namespace | --context)
        [[ ${2:-} == [!-]* ]] || fail 2 "$1 requires a name"
        kubectl+=("$1" "$2")
        shift
        ;;
      *) fail 2 "unknown argument '$1'; see update.sh --help" ;;
    esac
    shift
  done
}

# Says what the update waits for, unless the last line has said it already.
waiting() {
  [ "$1" = "$reason" ] || echo "  waiting: $1"
  reason=$1
}

# After kubectl has failed. Missing rights end the update. Other errors may be temporary, such as a restart of the API server.
kubectl_failed() {
  if grep -q '(Forbidden)' "$errors"; then fail 1 "$(cat "$errors")"; fi
  waiting "$(tail -n 1 "$errors")"
}

# Sets `statefulset` and `pods`. Fails if kubectl does, and so if there is no budget: evictions would then check nothing.
read_objects() {
  local found selector
  found=$("${kubectl[@]}" get "statefulset/$release" "poddisruptionbudget/$release" -o json 2>"$errors") || return
  statefulset=$(jq '.items[0]' <<<"$found")
  selector=$(of_statefulset '.spec.selector.matchLabels | to_entries | map("\(.key)=\(.value)") | join(",")')
  found=$("${kubectl[@]}" get pods --selector "$selector" -o json 2>"$errors") || return
  pods=$(jq --arg revision "$(of_statefulset .status.updateRevision)" '
    def condition($type): first(.status.conditions[]? | select(.type == $type)) // {};
    [.items[] | {
      name: .metadata.name,
      uid: .metadata.uid,
      outdated: (.metadata.labels["controller-revision-hash"] != $revision),
      state: (if .metadata.deletionTimestamp then "stopping"
              elif condition("Ready").status == "True" then "ready"
              elif .status.phase == "Pending" then "pending"
              else "not ready" end),
      detail: ((condition("PodScheduled").message | values | split(". ")[0]) //
               first((.status.initContainerStatuses, .status.containerStatuses)[]?.state.waiting.reason | values) // null)
    }] | sort_by(.name)' <<<"$found")
}

of_statefulset() { jq -r "$1" <<<"$statefulset"; }
of_pods() { jq -r "$@" <<<"$pods"; }

# Sets `status` to the cluster's status with its list of nodes, from any ready pod that gives it.
read_status() {
  local pod problem="no pod is ready, so write availability cannot be checked"
  for pod in $(of_pods '.[] | select(.state == "ready").name'); do
    # The exit code also says whether the cluster is degraded, so only the output counts.
    status=$("${kubectl[@]}" exec "$pod" --container patronusd -- patronusctl status -o json 2>"$errors") || true
    case $(jq 'has("nodes")' <<<"$status" 2>/dev/null) in
      true) return 0 ;;
      false) problem="listing the nodes requires a login: kubectl exec -it $pod -- patronusctl login --email ADDRESS" ;;
      *)
        if grep -q '(Forbidden)' "$errors"; then fail 1 "$(cat "$errors")"; fi
        problem="could not get the status from $pod: $(head -n 1 "$errors")"
        ;;
    esac
  done
  waiting "$problem"
  return 1
}

# evict POD REMARK. The uid protects a newer pod of the same name.
evict() {
  local eviction
  eviction=$(of_pods --arg name "$1" '.[] | select(.name == $name) |
    {apiVersion: "policy/v1", kind: "Eviction", metadata: {name}, deleteOptions: {preconditions: {uid}}}')
  if "${kubectl[@]}" create --raw "/api/v1/namespaces/$(of_statefulset .metadata.namespace)/pods/$1/eviction" -f - \
    <<<"$eviction" >/dev/null 2>"$errors"; then
    echo "Replacing $1 ($2)"
    reason=
    deadline=$((SECONDS + timeout))
  elif grep -q 'disruption budget' "$errors"; then
    waiting "the disruption budget blocks eviction of $1 because another pod is stopping or not ready"
  else
    kubectl_failed
  fi
}

# evict_one_of PODS: a follower if there is one, and only if writes go on without it. A pod that is no member has no `if_lost`.
evict_one_of() {
  local choice pod if_lost role
  read_status || return 0
  choice=$(jq -r --argjson pods "$1" '. as $status | [$pods | reverse[].name as $name | {
      name: $name,
      leads: ($name == $status.leader),
      if_lost: (first($status.nodes[] | select(.id == $name).if_lost) // if $status.healthy then "continues" else "stops" end)
    }] | sort_by(.leads, .if_lost == "stops")[0] | "\(.name) \(.if_lost) \(if .leads then "the leader" else "not the leader" end)"
    ' <<<"$status")
  read -r pod if_lost role <<<"$choice"
  case $if_lost in
    continues | no_spare) evict "$pod" "$role; writes remain available" ;;
    *) waiting "stopping $pod would block writes; for details, run: kubectl exec $pod -- patronusctl doctor" ;;
  esac
}

# Succeeds if every pod is there and has been ready for minReadySeconds.
all_available() {
  local unready replicas
  unready=$(of_pods 'map(select(.state != "ready") | "\(.name) is \(.state)" + if .detail then " (\(.detail))" else "" end) | join("; ")')
  replicas=$(of_statefulset .spec.replicas)
  if [ -n "$unready" ]; then
    waiting "$unready"
  elif [ "$(of_pods length)" != "$replicas" ]; then
    waiting "$(of_pods length) of $replicas pods exist; see: kubectl describe statefulset $release"
  elif [ "$(of_statefulset .status.availableReplicas)" != "$replicas" ]; then
    waiting "a new pod must stay ready for $(of_statefulset '.spec.minReadySeconds // 0') s"
  else
    return 0
  fi
  return 1
}

announce() {
  echo "Namespace $(of_statefulset .metadata.namespace), image $(of_statefulset '.spec.template.spec.containers[0].image'):" \
    "$(of_pods 'map(select(.outdated)) | length') of $(of_pods length) pods are outdated"
  announced=true
}

finish() {
  local updated
  updated=$(of_pods 'map(select(.outdated | not).name) | join(", ")')
  if [ "$(of_pods 'any(.outdated)')" = true ]; then
    echo "Canary: $updated. Run update.sh without --canary to update the remaining pods."
  else
    echo "All $(of_pods length) pods are up to date and ready."
  fi
  exit 0
}

take_step() {
  local due pending unready
  if [ "$(of_statefulset '.status.observedGeneration == .metadata.generation')" != true ]; then
    waiting "Kubernetes has not yet processed the latest StatefulSet change"
    return
  fi
  $announced || announce
  due=$(of_pods --argjson canary "$canary" 'if $canary and any(.outdated | not) then [] else map(select(.outdated)) end')
  # Outdated pods that don't work go first, or a failed update could never be undone. A pending pod runs no node.
  pending=$(jq -r 'first(.[] | select(.state == "pending").name)' <<<"$due")
  unready=$(jq -c 'map(select(.state == "not ready"))' <<<"$due")
  if [ -n "$pending" ]; then
    evict "$pending" "not started yet"
  elif [ "$unready" != "[]" ]; then
    evict_one_of "$unready"
  elif all_available; then
    if [ "$due" = "[]" ]; then finish; fi
    evict_one_of "$due"
  fi
}

parse_arguments "$@"
for program in kubectl jq; do
  command -v "$program" >/dev/null || fail 1 "$program is required but not installed"
done
errors=$(mktemp)
trap 'rm -f "$errors"' EXIT
trap 'fail 130 "interrupted; run the script again to resume"' INT TERM
announced=false
reason=
deadline=$((SECONDS + timeout))

read_objects || fail 1 "can't read the StatefulSet, its disruption budget or its pods. Check the context, namespace and --release, \
and make sure you have run 'helm install' or 'kubectl apply -k .'. kubectl reported:
$(tail -n 2 "$errors")"
[ "$(of_statefulset .spec.updateStrategy.type)" = OnDelete ] || fail 1 "the StatefulSet uses RollingUpdate, \
which ignores the disruption budget. Apply the manifests in this script's directory first: \
see \"Move from RollingUpdate\" in deploy/docs/reference/upgrades.md"

take_step
while [ "$SECONDS" -lt "$deadline" ]; do
  sleep "$POLL_SECONDS"
  if read_objects; then take_step; else kubectl_failed; fi
done
fail 3 "gave up after $timeout s without progress: ${reason:-the last pod is still being replaced}
Fix the problem and run the script again, or roll back the update: see \"Upgrade\" in deploy/docs/reference/kubernetes.md"
