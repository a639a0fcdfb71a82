#!/usr/bin/env bash
# Part of local.sh, which sources it: DEMO=1 fills the dashboard with sites and policies. Each endpoint has a responder
# behind a simulated line. What this needs is in .run/demo.
# shellcheck disable=SC2154 # `front` is local.sh's

demo_port=7700       # the first responder's is the next one
demo_seconds=30      # how long a new cluster may take until it takes sites
demo_admin=demo@example.org

# A line for each endpoint: site, interface, cost per GB, and the line's delay, jitter, loss in percent, length of outages,
# and how often they are.
demo_lines() {
  cat <<'EOT'
Zurich|fiber|0.02|2ms|1ms|0|0s|60s
Zurich|lte|4|45ms|15ms|1|0s|60s
Frankfurt|fiber|0.01|4ms|1ms|0|0s|60s
Oslo|fiber|0.05|14ms|2ms|0|0s|60s
Lisbon|dsl|0.1|28ms|8ms|1|60s|600s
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
Denver|lte|4|80ms|15ms|1|0s|60s
EOT
}

# A line for each site: name, tags, latitude, longitude.
demo_sites() {
  cat <<'EOT'
Zurich|hub, europe|47.377|8.542
Denver|hub, americas|39.739|-104.99
Frankfurt|europe|50.11|8.682
Oslo|europe|59.914|10.752
Lisbon|europe|38.722|-9.139
Athens|europe|37.984|23.728
Pop-up store|europe|45.464|9.19
Nairobi|africa|-1.292|36.822
Research vessel|africa|-20.5|2.5
Quito|americas|-0.181|-78.468
Kyoto|pacific|35.012|135.768
Sydney|pacific|-33.869|151.209
EOT
}

# Each site is reached from one of two hubs, and a few also directly: source, destination, the latency's limit in ms.
demo_policies() {
  cat <<'EOT'
Zurich|Denver|250
Zurich|Frankfurt|250
Zurich|Oslo|250
Zurich|Lisbon|250
Zurich|Athens|250
Zurich|Pop-up store|250
Zurich|Nairobi|250
Zurich|Research vessel|600
Denver|Quito|250
Denver|Kyoto|250
Denver|Sydney|250
Frankfurt|Oslo|50
Frankfurt|Lisbon|150
Kyoto|Sydney|300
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
    echo "Cannot create the demo sites: this cluster already has an administrator. Set ADMIN_EMAIL and ADMIN_PASSWORD to log in," \
      "or reset the cluster with FRESH=1." >&2
    return 1
  fi
  PATRONUS_PASSWORD=$ADMIN_PASSWORD demo_ctl login --email "$ADMIN_EMAIL" >/dev/null || return 1
  demo_ctl token add "make run DEMO=1" --role admin | head -n 1 >.run/demo/token
  demo_ctl logout >/dev/null || true
  demo_token=$(cat .run/demo/token)
  [ -n "$demo_token" ]
}

# demo_import KIND: imports the rows on standard input whose names don't exist yet, so a user's changes stay.
demo_import() {
  local deadline=$((SECONDS + demo_seconds))
  demo_ctl "$1" export .run/demo/present.csv >/dev/null || return 1
  awk -F'[,|]' 'NR == FNR { present[$1]; next } FNR == 1 || !($1 in present)' .run/demo/present.csv - >.run/demo/wanted.csv
  # A new cluster takes an import only once all nodes know of each other.
  until demo_ctl "$1" import .run/demo/wanted.csv >/dev/null 2>.run/demo/refusal; do
    if [ "$SECONDS" -gt "$deadline" ]; then cat .run/demo/refusal >&2; return 1; fi
    sleep 0.2
  done
}

# The addresses follow from the order of the lines, so they are the same in each run.
make_demo_tables() {
  awk -F'|' -v OFS='|' -v port="$demo_port" 'BEGIN { print "name|address|interface_type|cost_per_gb|tags|latitude|longitude" }
    NR == FNR { details[$1] = $2 OFS $3 OFS $4; next } { print $1, "127.0.0.1:" (port + FNR), $2, $3, details[$1] }' \
    <(demo_sites) <(demo_lines) | demo_import site || return 1
  demo_policies | awk -F'|' -v OFS='|' 'BEGIN { print "name|source_site|destination_site|max_latency_ms|max_packet_loss_pct" }
    { print $1 " to " $2, $1, $2, $3, 10 }' | demo_import policy
}

# A responder whose port is taken ends at once.
wait_responders() {
  local name
  for name in $(demo_responders); do
    until grep -qs '^responding to probes' ".run/demo/$name.log"; do
      is_running "$name" || { echo "$name exited: $(tail -n 1 ".run/demo/$name.log")" >&2; return 1; }
      sleep 0.05
    done
  done
}

start_demo() {
  local site number=0 id name line
  mkdir -p .run/demo
  get_demo_token || return 1
  stop_demo
  make_demo_tables || return 1
  : >.run/demo/new
  while IFS='|' read -r site _ _ line; do
    number=$((number + 1))
    id=$(demo_ctl site show "$site" | awk '$1 == "id" { print $2 }')
    demo_ctl site probe-key "$id" --out ".run/demo/$id.key" >/dev/null || return 1
    echo "demo-$number|$id|$((demo_port + number))|$line" >>.run/demo/new
  done < <(demo_lines)
  mv .run/demo/new .run/demo/responders
  for name in $(demo_responders); do start_one "$name"; done
  wait_responders || return 1
  echo "Demo sites are ready; the first measurements will appear within 30 seconds."
}
