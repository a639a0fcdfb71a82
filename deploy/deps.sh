#!/usr/bin/env bash
# deps.sh GROUP ... installs the Debian packages of these groups that are missing. Where it can't, it names them and succeeds: they
# may be there under other names, and the step that needs one says so if not.
set -euo pipefail

# Debian 12 has llhttp only as C sources, in another package.
llhttp=libllhttp-dev
if grep -qs '^VERSION_CODENAME=bookworm$' /etc/os-release; then llhttp=node-llhttp; fi

declare -A groups=(
  [build]="g++ cmake ninja-build ccache mold curl libuv1-dev $llhttp picojson-dev libcli11-dev prometheus-cpp-dev libssl-dev libargon2-dev liblmdb-dev libsqlite3-dev libcurl4-openssl-dev libwslay-dev libnghttp2-dev libprotozero-dev libjemalloc-dev libutf8proc-dev libexpat1-dev libminizip-dev zlib1g-dev libabsl-dev tzdata libzstd-dev libqrencode-dev liblua5.1-0-dev lua-cjson-dev lua-bitop-dev libpq-dev libjs-chart.js node-d3-geo esbuild zopfli"
  [image]="tini ca-certificates tzdata"
  [run]="curl haproxy"
  [dev]="clang-19"
  [unit]="clang-19 libgtest-dev librapidcheck-dev"
  [test]="iproute2 jq procps haproxy nginx caddy faketime apache2-utils openssl python3 pyflakes3 python3-yaml python3-redis redis-server redis-tools ruby-sidekiq php-cli php-redis php-symfony-messenger php-symfony-redis-messenger etcd-server etcd-client python3-grpcio patroni python3-etcd python3-psycopg2 postgresql chromium fonts-inter oathtool zbar-tools dnsmasq-base prometheus prometheus-alertmanager python3-aiosmtpd prometheus-redis-exporter docker-compose yamllint systemd systemd-container keepalived lego nftables pebble zsh fish"
  [asan]="clang-19 libclang-rt-19-dev llvm-19"
  [swarm]="python3 lld-19 bolt-19 libbolt-19-dev"
  [optimised]="clang-19 libclang-rt-19-dev llvm-19 lld-19 python3 pkg-config libbenchmark-dev liburing-dev redis-tools"
  [package]="debhelper"
  [manual]="mkdocs python3-cmarkgfm"
  [arm64]="g++-aarch64-linux-gnu qemu-user-static"
  [dist]="dpkg-dev"
  [package-test]="debootstrap lintian systemd-container"
  [containers]="podman runc netavark aardvark-dns iptables debootstrap docker-compose"
  [spreadsheet]="libreoffice-calc"
  [bench]="pkg-config libbenchmark-dev liburing-dev etcd-server etcd-client redis-server redis-tools"
  [peers]="zookeeper nats-server default-jre-headless"
  [scaling]="python3 iptables iproute2 libnetfilter-queue-dev"
  [failover]="python3 etcd-server iproute2 nftables"
  [neighbours]="python3 python3-grpcio redis-tools"
  [tokens]="python3 nginx wrk"
  [testssl]="testssl.sh curl python3"
  [fuzz]="clang-19 libclang-rt-19-dev llvm-19"
  [releases]="pkg-config zlib1g-dev libspdlog-dev"
  [profile]="python3 linux-perf"
  [lint]="git clang-19 clang-format-19 shellcheck python3 flake8 mypy"
)

missing=()
for group in "$@"; do
  for package in ${groups[$group]:?unknown group $group; use one of: ${!groups[*]}}; do
    dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'install ok installed' || missing+=("$package")
  done
done
# Tests take real programs from npm, wherever that comes from; Debian's package of it is large.
if [[ " $* " =~ \ (test|lint)\  ]] && ! command -v npm >/dev/null; then missing+=(npm); fi
if [[ " $* " == *" lint "* ]] && ! command -v clang-tidy-22 clang-tidy-19 >/dev/null; then missing+=(clang-tidy-22); fi
[ ${#missing[@]} -eq 0 ] && exit 0

as_root=()
if [ "$(id -u)" -ne 0 ]; then as_root=(sudo); fi
if ! command -v apt-get >/dev/null; then
  echo "This system has no apt. If the next step fails, install what Debian calls: ${missing[*]}" >&2
  exit 0
fi
if ! command -v "${as_root[0]:-env}" >/dev/null; then
  echo "If the next step fails, let root run: apt-get install ${missing[*]}" >&2
  exit 0
fi
# The lists may be old or absent on a fresh machine; services must not start by themselves.
"${as_root[@]}" apt-get update -qq
# Debian 12 has version 22 only among its security updates, which a system from debootstrap doesn't know.
apt-cache show clang-tidy-22 >/dev/null 2>&1 || missing=("${missing[@]/clang-tidy-22/clang-tidy-19}")
echo "Installing ${missing[*]}"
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
