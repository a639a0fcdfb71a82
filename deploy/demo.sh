#!/usr/bin/env bash
# Part of local.sh, which sources it: DEMO=1 fills the dashboard with sites and policies. Each endpoint has a responder
# behind a simulated line. What this needs is in .run/demo.
# shellcheck disable=SC2154 # `front` is local.sh's

demo_port=7700       # the first responder's is the next one
demo_seconds=30      # how long a new cluster may take until it takes sites
demo_admin=demo@example.org

# A line for each endpoint: site, interface, cost per GB, and the line's delay, jitter, loss in percent, length of outages,
# and how often they are. All other sites are reached from the first one, and each has a policy for that.
demo_lines() {
  cat <<'EOT'
Zurich|fiber|0.02|2ms|1ms|0|0s|60s
Zurich|lte|4|45ms|15ms|1|0s|60s
Frankfurt|fiber|0.01|4ms|1ms|0|0s|60s
Oslo|fiber|0.05|14ms|2ms|0|0s|60s
Lisbon|dsl|0.1|28ms|8ms|1|0s|60s
Lisbon|lte|5|60ms|25ms|2|0s|60s
Athens|dsl|0.2|35ms|12ms|12|0s|60s
Denver|fiber|0.05|55ms|3ms|0|0s|60s
Kyoto|fiber|0.06|120ms|5ms|0|0s|60s
Sydney|fiber|0.08|140ms|6ms|0|0s|60s
Nairobi|satellite|9|300ms|30ms|1|0s|60s
Nairobi|lte|3|90ms|40ms|4|0s|60s
Quito|lte|4|95ms|45ms|25|0s|60s
Research vessel|satellite|12|320ms|60ms|3|40s|150s
Pop-up store|lte|5|50ms|20ms|1|25s|90s
EOT
}

# patronusctl as the demo's administrator, so that the user's own session stays as it is.
demo_ctl() (
  unset PATRONUS_CRL PATRONUS_TOKEN
  export XDG_STATE_HOME="$PWD/.run/demo" PATRONUS_CA=.run/tls/ca.crt PATRONUS_ENDPOINTS="$front"
  if [ -n "${demo_token:-}" ]; then export PATRONUS_TOKEN=$demo_token; fi
  exec build/patronusctl "$@" </dev/null
)

# Responders that are to run, by name.
demo_responders() { if [ -e .run/demo/responders ]; then cut -d'|' -f1 .run/demo/responders; fi; }

launch_demo() {
  local name=$1 site port delay jitter loss outage every
  is_running "$name" && return 0
  IFS='|' read -r _ site port delay jitter loss outage every < <(grep "^$name|" .run/demo/responders)
  rm -f ".run/demo/$name.log"
  launch "$name" ".run/demo/$name.log" build/patronusctl probe-responder --site "$site" --key-file ".run/demo/$site.key" \
    --listen "127.0.0.1:$port" --delay "$delay" --jitter "$jitter" --loss "$loss" --outage "$outage" --outage-every "$every"
}

# All at once, and also those of an earlier run.
stop_demo() {
  local file names=()
  for file in .run/demo-*.pid; do if [ -e "$file" ]; then names+=("$(basename "$file" .pid)"); fi; done
  for file in "${names[@]}"; do
    if is_running "$file"; then
      touch ".run/$file.down"
      kill -TERM "$(cat ".run/$file.pid")" 2>/dev/null || true
    fi
  done
  for file in "${names[@]}"; do stop_one "$file"; done
}

# A new cluster gets an administrator if ADMIN_EMAIL and ADMIN_PASSWORD name none.
choose_demo_admin() {
  if [ -n "${ADMIN_EMAIL:-}" ] && [ -n "${ADMIN_PASSWORD:-}" ]; then return 0; fi
  [ -e .run/setup-token ] || return 0
  mkdir -p .run/demo
  head -c 15 /dev/urandom | base64 >.run/demo/password
  ADMIN_EMAIL=$demo_admin ADMIN_PASSWORD=$(cat .run/demo/password)
}

# A token of its own, so that later runs need no password.
get_demo_token() {
  if [ -e .run/demo/token ]; then
    demo_token=$(cat .run/demo/token)
    if demo_ctl token list >/dev/null 2>&1; then return 0; fi
  fi
  demo_token=
  if [ -z "${ADMIN_EMAIL:-}" ] || [ -z "${ADMIN_PASSWORD:-}" ]; then
    echo "There are no demo sites: this cluster has an administrator already. Name one with ADMIN_EMAIL and ADMIN_PASSWORD," \
      "or begin with empty data: FRESH=1." >&2
    return 1
  fi
  PATRONUS_PASSWORD=$ADMIN_PASSWORD demo_ctl login --email "$ADMIN_EMAIL" >/dev/null || return 1
  demo_ctl token add "make run DEMO=1" --role admin | head -n 1 >.run/demo/token
  demo_ctl logout >/dev/null || true
  demo_token=$(cat .run/demo/token)
  [ -n "$demo_token" ]
}

# The id in the second line of a table of patronusctl; nothing if it has only names.
demo_id() { awk 'NR == 2 { print $1 }'; }

# Prints the site's id. Its endpoints are on standard input, as address|interface|cost.
make_demo_site() {
  local name=$1 id address interface cost endpoints='' deadline=$((SECONDS + demo_seconds))
  while IFS='|' read -r address interface cost; do
    endpoints+="${endpoints:+,}{\"address\":\"$address\",\"interface_type\":\"$interface\",\"cost_per_gb\":$cost}"
  done
  # A new cluster takes sites only once all nodes know of each other.
  while :; do
    id=$(demo_ctl site list --name "$name" | demo_id)
    if [ -n "$id" ]; then echo "$id"; return 0; fi
    if [ "$SECONDS" -gt "$deadline" ]; then cat .run/demo/refusal >&2; return 1; fi
    demo_ctl api POST /api/v1/sites --body "{\"name\":\"$name\",\"endpoints\":[$endpoints]}" >/dev/null 2>.run/demo/refusal ||
      sleep 0.2
  done
}

make_demo_policy() {
  local name=$1 source=$2 destination=$3
  if grep -qF "$name" .run/demo/policies; then return 0; fi
  demo_ctl api POST /api/v1/policies --body "{\"name\":\"$name\",\"source_site\":\"$source\",\"destination_site\":\"$destination\",\
\"max_latency_ms\":250,\"max_packet_loss_pct\":10}" >/dev/null
}

# A responder whose port is taken ends at once.
wait_responders() {
  local name
  for name in $(demo_responders); do
    until grep -qs '^answers probes' ".run/demo/$name.log"; do
      is_running "$name" || { echo "$name ended: $(tail -n 1 ".run/demo/$name.log")" >&2; return 1; }
      sleep 0.05
    done
  done
}

start_demo() {
  local lines site port=$demo_port number first='' id name delay jitter loss outage every
  mkdir -p .run/demo
  get_demo_token || return 1
  stop_demo
  lines=$(demo_lines)
  : >.run/demo/new
  demo_ctl policy list >.run/demo/policies || return 1
  while read -r site; do
    # The addresses follow from the order of the lines, so they are the same in each run.
    id=$(awk -F'|' -v site="$site" -v port="$port" '$1 == site { print "127.0.0.1:" (port + NR) "|" $2 "|" $3 }' <<<"$lines" |
      make_demo_site "$site") || return 1
    demo_ctl site probe-key "$id" --out ".run/demo/$id.key" >/dev/null || return 1
    while IFS='|' read -r number _ _ _ delay jitter loss outage every; do
      name="demo-$number"
      echo "$name|$id|$((port + number))|$delay|$jitter|$loss|$outage|$every" >>.run/demo/new
    done < <(awk -F'|' -v site="$site" '$1 == site { print NR "|" $0 }' <<<"$lines")
    if [ -z "$first" ]; then first=$id; else make_demo_policy "Zurich to $site" "$first" "$id" || return 1; fi
  done < <(cut -d'|' -f1 <<<"$lines" | uniq)
  mv .run/demo/new .run/demo/responders
  for name in $(demo_responders); do start_one "$name"; done
  wait_responders || return 1
  echo "Demo sites are there; the first measurements come within half a minute."
}
