#!/usr/bin/env bash
# failure_demo.sh PROGRAMS starts a temporary cluster with the programs in that directory, causes four failures while a client writes,
# and reads back every acknowledged write. The exit code is 1 if anything was lost. make demo runs it.
set -euo pipefail
export LC_ALL=C

[[ ${1:---help} != --help ]] || { sed -n '2,3s/^# //p' "$0"; exit; }
programs=$(realpath "$1")
unset "${!PATRONUS_@}"
directory=$(mktemp -d -t patronus-demo.XXXXXX)
nodes=(node1 node2 node3)
password='correct horse battery'
patience_seconds=60
writes_per_phase=100
declare -A pids=() ports=()
writer=''

clean_up() {
  trap '' INT TERM
  for pid in $writer "${pids[@]}"; do { kill -KILL "$pid"; wait "$pid"; } 2>/dev/null || true; done
  rm -rf "$directory"
}
trap clean_up EXIT
trap 'exit 130' INT TERM

fail() {
  echo "FAILED: $1" >&2
  tail -n 5 "$directory"/*.log >&2
  exit 1
}

# await WHAT COMMAND...
await() {
  local until=$((SECONDS + patience_seconds))
  until "${@:2}"; do
    ((SECONDS < until)) || fail "timed out waiting for $1"
    sleep 0.1
  done
}

is_taken() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# Each node has a port for clients, and the next one for its peers. They are below the kernel's ports for outgoing connections.
choose_ports() {
  local node port=$((20000 + RANDOM % 10000))
  peers=''
  for node in "${nodes[@]}"; do
    while is_taken $port || is_taken $((port + 1)); do port=$((port + 2)); done
    ports[$node]=$port
    peers+=${peers:+,}$node=127.0.0.1:$((port + 1))
    port=$((port + 2))
  done
}

start_node() {
  PATRONUS_NODE_ID=$1 PATRONUS_PEERS=$peers PATRONUS_DATA_DIR=$directory/$1 PATRONUS_CLUSTER_SECRET_FILE=$directory/tls/cluster-secret \
    PATRONUS_LISTEN_PLAIN=127.0.0.1:${ports[$1]} PATRONUS_PEER_ADDR=127.0.0.1:$((ports[$1] + 1)) PATRONUS_ALLOW_UNSAFE_STORAGE=on \
    "$programs/patronusd" >>"$directory/$1.log" 2>&1 &
  pids[$1]=$!
}

kill_node() {
  kill -KILL "${pids[$1]}"
  wait "${pids[$1]}" 2>/dev/null || true
  unset "pids[$1]"
}

ctl() {
  local endpoints
  endpoints=$(printf ',http://127.0.0.1:%s' "${ports[@]}")
  HOME=$directory XDG_STATE_HOME=$directory PATRONUS_ENDPOINTS=${endpoints#,} "$programs/patronusctl" "$@" </dev/null
}
# Its output matters only if it fails.
quietly() { "$@" >"$directory/command.log" 2>&1 || fail "$*"; }

# request NODE PATH [CURL OPTION...], as the user who has logged in.
request() {
  curl --silent --fail --noproxy '*' --max-time 10 --header "Authorization: Bearer ${token:-}" "${@:3}" "http://127.0.0.1:${ports[$1]}/api/v1/$2"
}

# One Redis command, as a client sends it.
packed() {
  local word
  printf '*%s\r\n' $#
  for word in "$@"; do printf '$%s\r\n%s\r\n' ${#word} "$word"; done
}
redis() { request "$1" "redis/shop/$2" --header 'Content-Type: application/x-resp' --data-binary @- "${@:3}"; }

is_healthy() { ctl status -o json >"$directory/status.json" 2>/dev/null; }
leader() {
  await "a healthy cluster" is_healthy
  grep -o '"leader":"[^"]*' "$directory/status.json" | head -n 1 | cut -d'"' -f4
}

# Adds jobs to a queue and counts them. Like any client, it moves on to the next node when one fails. Each line of the file
# "acknowledged" has a job and the time in microseconds.
write_forever() {
  local job=0 at=0
  while true; do
    job=$((job + 1))
    if { packed RPUSH jobs $job; packed INCR counter; } | redis "${nodes[at]}" write --max-time 0.5 | tr -d '\r\n' | grep -Eq '^:[0-9]+:[0-9]+$'; then
      echo "$job ${EPOCHREALTIME/./}" >>"$directory/acknowledged"
    else
      at=$(((at + 1) % ${#nodes[@]}))
    fi
  done
}

acknowledged() { wc -l <"$directory/acknowledged"; }
has_acknowledged() { (($(acknowledged) >= $1)); }
await_writes() { await "writes to succeed" has_acknowledged $(($(acknowledged) + writes_per_phase)); }

begin_step() {
  echo "$1"
  first_write=$(acknowledged)
}

# end_step NODE: reads everything back from that node.
end_step() {
  local pause written found counter
  await_writes
  head -n "$(acknowledged)" "$directory/acknowledged" >"$directory/expected"
  pause=$(awk -v first="$first_write" 'NR > first && $2 - last > most { most = $2 - last } { last = $2 } END { printf "%.2f", most / 1e6 }' \
    "$directory/expected")
  packed LRANGE jobs 0 -1 | redis "$1" read | tr -d '\r' >"$directory/jobs" || fail "$1 did not return the queue"
  counter=$(packed GET counter | redis "$1" read | tr -d '\r' | tail -n 1) || fail "$1 did not return the counter"
  written=$(wc -l <"$directory/expected")
  found=$(cut -d' ' -f1 "$directory/expected" | grep -cxFf "$directory/jobs") || true
  echo "   longest pause $pause s; read back $found of $written acknowledged jobs from $1"
  ((found == written)) || fail "$((written - found)) acknowledged jobs were lost"
  ((counter >= written)) || fail "the counter is $counter after $written acknowledged increments"
  request "$1" auth/me | grep -q ada@example.org || fail "the user was logged out"
}

other_than() { printf '%s\n' "${nodes[@]}" | grep -vx "$1" | head -n 1; }

start_cluster() {
  echo "Starting three nodes with fast failover and continuous backups."
  choose_ports
  quietly ctl tls init --dir "$directory/tls"
  for node in "${nodes[@]}"; do start_node "$node"; done
  for node in "${nodes[@]}"; do await "$node to start" curl -sf --noproxy '*' -o /dev/null "http://127.0.0.1:${ports[$node]}/health/ready"; done
  PATRONUS_PASSWORD=$password quietly ctl init-admin --email ada@example.org --cluster-secret-file "$directory/tls/cluster-secret"
  quietly ctl config set failover fast
  mkdir "$directory/backups"
  quietly ctl backup set "file://$directory/backups"
  token=$(request node1 auth/login --header 'Content-Type: application/json' \
    --data "{\"email\": \"ada@example.org\", \"password\": \"$password\"}" | sed 's/.*"access_token":"\([^"]*\).*/\1/')
  quietly ctl state put config theme dark
  echo "Ada logs in. Her client keeps adding jobs to a queue and incrementing a counter."
  echo
  touch "$directory/acknowledged"
  write_forever &
  writer=$!
  await_writes
}

kill_the_leader() {
  node=$(leader)
  begin_step "1. Killing the leader, $node."
  kill_node "$node"
  end_step "$(other_than "$node")"
  start_node "$node"
}

freeze_the_leader() {
  node=$(leader)
  begin_step "2. Freezing the next leader, $node, as if its machine hung."
  kill -STOP "${pids[$node]}"
  end_step "$(other_than "$node")"
  kill -CONT "${pids[$node]}"
}

destroy_a_disk() {
  node=$(leader)
  begin_step "3. Destroying the disk of the leader, $node, and restarting it empty."
  kill_node "$node"
  rm -rf "${directory:?}/$node"
  start_node "$node"
  await_writes
  await "$node to be rebuilt" is_healthy
  end_step "$node"
}

restore_a_key() {
  local before value
  sleep 1.1
  before=$(date -u +%FT%TZ)
  sleep 1
  begin_step "4. Deleting a key by mistake, and restoring its namespace to $before."
  quietly ctl state delete config theme
  ! ctl state get config theme >/dev/null 2>&1 || fail "the key was not deleted"
  quietly ctl backup restore --into-cluster --namespace config --at "$before" --yes
  value=$(ctl state get config theme) || fail "the key was not restored"
  [[ $value == dark ]] || fail "the key was restored with the value '$value'"
  echo "   the key is back: theme = $value"
  end_step node1
}

start_cluster
kill_the_leader
freeze_the_leader
destroy_a_disk
restore_a_key
echo
echo "No acknowledged write was lost, and Ada stayed logged in."
