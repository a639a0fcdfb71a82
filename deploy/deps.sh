#!/usr/bin/env bash
# Installs what is missing, and only that: deps.sh build|image|run|test|asan|swarm|containers|package|package-test|bench|peers|scaling|failover|tokens|testssl|fuzz|profile|lint ...
set -euo pipefail

declare -A groups=(
  [build]="g++ cmake ninja-build pkg-config ccache curl libuv1-dev node-llhttp picojson-dev libcli11-dev prometheus-cpp-dev zlib1g-dev libssl-dev libargon2-dev liblmdb-dev libsqlite3-dev libcurl4-openssl-dev libwslay-dev libjemalloc-dev"
  [image]="tini ca-certificates"
  [run]="curl haproxy"
  [test]="iproute2 procps haproxy nginx caddy faketime apache2-utils openssl libgtest-dev librapidcheck-dev python3 pyflakes3 python3-yaml python3-redis redis-tools php-cli php-redis etcd-server patroni python3-etcd postgresql-15 chromium fonts-inter dnsmasq-base prometheus docker-compose yamllint systemd zsh fish"
  [asan]="clang-19 libclang-rt-19-dev llvm-19"
  [swarm]="python3 lld-19 bolt-19 libbolt-19-dev"
  [package]="debhelper help2man"
  [package-test]="debootstrap lintian systemd-container"
  [containers]="podman runc netavark aardvark-dns iptables debootstrap docker-compose"
  [bench]="libbenchmark-dev libnghttp2-dev liburing-dev etcd-server etcd-client redis-server redis-tools"
  [peers]="zookeeper nats-server default-jre-headless"
  [scaling]="python3 iptables iproute2 libnetfilter-queue-dev"
  [failover]="python3 etcd-server iproute2 nftables"
  [tokens]="python3 nginx wrk"
  [testssl]="testssl.sh curl python3"
  [fuzz]="clang-19 libclang-rt-19-dev llvm-19"
  [profile]="python3 linux-perf"
  [lint]="clang-19 clang-format-19 clang-tidy-19 shellcheck"
)

missing=()
for group in "$@"; do
  for package in ${groups[$group]:?unknown group $group; use build, image, run, test, asan, swarm, containers, package, package-test, bench, peers, scaling, failover, tokens, testssl, fuzz, profile or lint}; do
    dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'install ok installed' || missing+=("$package")
  done
done
# Tests take real programs from npm, wherever that comes from; Debian's package of it is large.
if [[ " $* " == *" test "* ]] && ! command -v npm >/dev/null; then missing+=(npm); fi
# Debian 12 has version 1.20, which can't read deploy/kubernetes.
if [[ " $* " == *" test "* ]] && ! command -v kubectl >/dev/null; then
  echo "kubectl is missing, so the Kubernetes manifests will NOT be tested. Install version 1.29 or later: https://kubernetes.io/docs/tasks/tools" >&2
fi
[ ${#missing[@]} -eq 0 ] && exit 0

as_root=()
if [ "$(id -u)" -ne 0 ]; then
  command -v sudo >/dev/null || { echo "These packages are missing and need root to install: ${missing[*]}" >&2; exit 1; }
  as_root=(sudo)
fi
echo "Installing ${missing[*]}"
# The lists may be old or absent on a fresh machine; services must not start by themselves.
"${as_root[@]}" apt-get update -qq
policy=/usr/sbin/policy-rc.d
made_policy=
if [ ! -e "$policy" ]; then
  printf '#!/bin/sh\nexit 101\n' | "${as_root[@]}" tee "$policy" >/dev/null
  "${as_root[@]}" chmod +x "$policy"
  made_policy=1
fi
status=0
"${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/tmp/patronus-deps.log 2>&1 || status=$?
[ -n "$made_policy" ] && "${as_root[@]}" rm -f "$policy"
if [ "$status" -ne 0 ]; then
  tail -20 /tmp/patronus-deps.log >&2
  echo "Installing packages failed" >&2
fi
exit "$status"
