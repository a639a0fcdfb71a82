#!/usr/bin/env bash
# Starts the example application on three ports beside the cluster of `make run REDIS=1`. Ctrl-C stops it.
set -euo pipefail
umask 077
cd "$(dirname "$0")/../.."

fail() { echo "$*" >&2; exit 1; }

[ -e .run/redis ] || fail "start the cluster with Redis enabled first: make run REDIS=1"
deploy/deps/npm.sh deploy/example .run/example
cp -r deploy/example/{app.js,public} .run/example

export URL=https://127.0.0.1:8440 NODE_EXTRA_CA_CERTS=$PWD/.run/tls/ca.crt
[ -s .run/example/secret ] || openssl rand -hex 32 >.run/example/secret
# Tokens of an earlier cluster are worth nothing after FRESH=1.
is_valid() {
  [ -s .run/example/token ] && curl -s -f -o /dev/null --cacert .run/tls/ca.crt \
    -H @<(echo "Authorization: Bearer $(cat .run/example/token)") "$URL/api/v1/state/example"
}
is_valid || { build/patronusctl token add example --role operator --redis example-sessions --namespace example --private |
  sed -n 1p >.run/example/token; } ||
  fail "log in as an administrator first: run the first command of the tour in README.md, or build/patronusctl login"
TOKEN=$(cat .run/example/token) SECRET=$(cat .run/example/secret)
export TOKEN SECRET REDIS_URL="redis://example:$TOKEN@127.0.0.1:6380"

trap 'trap - TERM; kill 0' EXIT
trap exit INT TERM
for port in 3001 3002 3003; do
  # One that dies is started again.
  while :; do PORT=$port node .run/example/app.js || sleep 1; done &
done
wait
