#!/usr/bin/env bash
# Runs inside a Debian 12 that package_test.sh has booted with the package installed. Everything here goes by the real
# systemd, with the restrictions of the real units.
set -euo pipefail

package=$1

say() { echo "  $*"; }
fail() {
  echo "FAILED: $*"
  journalctl --no-pager -n 30 -u patronusd -u patronus-backup -u haproxy || true
  exit 1
}
# wait_for WHAT COMMAND...: until the command succeeds.
wait_for() {
  local what=$1 deadline=$((SECONDS + 60))
  shift
  until "$@"; do
    [ "$SECONDS" -lt "$deadline" ] || fail "waited a minute for $what"
    sleep 0.1
  done
}
value() { systemctl show --value -p "$1" "${2:-patronusd}"; }
ask() { curl -sf --max-time 5 --cacert /root/tls/ca.crt "$@"; }
is_ready() { ask -o /dev/null https://localhost:8443/health/ready; }
is_active() { [ "$(value ActiveState)" = active ]; }
has_status() { [[ $(value StatusText) == "$1"* ]]; }
has_another_pid() { [ "$(value MainPID)" != "$1" ] && [ "$(value MainPID)" != 0 ]; }
logged() { journalctl -u patronusd --no-pager | grep -q "$1"; }

check_what_is_installed() {
  local complaints
  complaints=$(systemd-analyze verify patronusd.service patronus-backup.service patronus-export.service patronus-agent.service \
    patronus-site.service 2>&1) || true
  [ -z "$complaints" ] || fail "systemd-analyze verify: $complaints"
  [ "$(systemctl is-enabled patronusd)" = disabled ] || fail "patronusd is enabled by the installation"
  [ "$(value ActiveState)" = inactive ] || fail "patronusd is started by the installation"
  patronusd --version && patronusctl --version
  man -w patronusd patronusctl >/dev/null || fail "a manual page is missing"
  [ "$(stat -c '%U:%G %a' /etc/patronus/tls)" = 'root:patronus 750' ] || fail "others can read /etc/patronus/tls"
}

# Without settings it ends at once, says why, and is not started again and again.
check_start_without_settings() {
  if systemctl start patronusd 2>/dev/null; then fail "it starts without settings"; fi
  [ "$(value ActiveState)" = failed ] || fail "it is $(value ActiveState) after a wrong setting"
  logged /etc/patronus/patronusd.conf || fail "the log does not say what is missing"
  systemctl reset-failed patronusd
  say "without settings: $(journalctl -u patronusd --no-pager -o cat | grep -m 1 /etc/patronus/patronusd.conf)"
}

configure() {
  patronusctl setup --yes --host 127.0.0.1 --authority /root/tls >/dev/null
}

# The start returns with the node's own notification.
check_service() {
  local pid
  systemctl enable --now patronusd 2>/dev/null || fail "it does not start"
  wait_for "the node to be ready" is_ready
  wait_for "the status" has_status 'ready, leader'
  say "started: $(value StatusText)"
  pid=$(value MainPID)
  [ "$(stat -c %U "/proc/$pid")" = patronus ] || fail "it does not run as patronus"
  systemctl reload patronusd || fail "it can't be reloaded"
  wait_for "the reload" logged '"event":"reload"'
  wait_for "the end of the reload" is_active

  # A node that hangs is ended by systemd's watchdog, and starts again.
  kill -STOP "$pid"
  wait_for "the watchdog to replace a stopped process" has_another_pid "$pid"
  wait_for "the node to be ready again" is_ready
  say "stopped by a signal: replaced"

  pid=$(value MainPID)
  systemctl restart patronusd
  wait_for "the node to be ready after a restart" is_ready
  logged '"event":"stop".*graceful shutdown complete' || fail "a restart does not drain the node"
}

check_renewal() {
  local before
  [ "$(systemctl is-active patronus-renew.timer)" = active ] || fail "nobody renews certificates"
  [ "$(systemctl is-active patronus-balancer.timer)" = active ] || fail "nobody renews HAProxy's certificate"
  before=$(stat -c %i /etc/patronus/tls/node.crt)
  mkdir -p /etc/systemd/system/patronus-renew.service.d
  printf '[Service]\nExecStart=\nExecStart=/usr/bin/patronusctl node renew --now\n' >/etc/systemd/system/patronus-renew.service.d/now.conf
  systemctl daemon-reload
  systemctl start patronus-renew || fail "the certificate can't be renewed: $(journalctl -u patronus-renew --no-pager -n 5)"
  [ "$(stat -c %i /etc/patronus/tls/node.crt)" != "$before" ] || fail "the certificate is the one before"
  wait_for "the node to take the certificate up" logged '"event":"certificate"'
  say "certificate renewed"
}

# As after the loss of all machines: what root restores must be the node's.
check_restore() {
  export PATRONUS_PASSWORD='a password for tests alone'
  patronusctl init-admin --email me@example.org >/dev/null || fail "there is no administrator"
  patronusctl state put demo greeting hello >/dev/null
  patronusctl snapshot save /root/state.snapshot >/dev/null || fail "no snapshot"
  systemctl stop patronusd
  rm -r /var/lib/patronus/raft /var/lib/patronus/dashboard.db*
  patronusctl snapshot restore /root/state.snapshot --data-dir /var/lib/patronus/raft >/dev/null || fail "it can't be restored"
  systemctl start patronusd || fail "the restored node does not start"
  wait_for "the restored node to be ready" is_ready
  patronusctl login --email me@example.org >/dev/null
  [ "$(patronusctl state get demo greeting)" = hello ] || fail "the restored state is another"
  say "restored from a snapshot"
}

# The node itself archives, within its unit's sandbox.
check_archive() {
  patronusctl backup set file:///var/backups/patronus >/dev/null || fail "the node can't archive to /var/backups/patronus"
  patronusctl backup verify >/dev/null || fail "the archive can't be verified"
  patronusctl backup unset --yes >/dev/null
  say "archive: $(find /var/backups/patronus -type f | wc -l) objects"
}

has_copy() { [ -n "$(find /srv/copies -type f)" ]; }

check_backup() {
  systemctl start patronus-backup
  [ "$(value ConditionResult patronus-backup)" = no ] || fail "the backup starts without targets"
  install -d -o patronus /srv/copies
  echo 'PATRONUS_BACKUP_TARGETS=file:///srv/copies' >/etc/patronus/backup.conf
  systemctl start patronus-backup
  wait_for "a copy of the state" has_copy
  say "backup: $(find /srv/copies -type f | head -n 1)"
}

has_tried_often() { [ "$(value NRestarts haproxy)" -gt 5 ]; }

check_haproxy() {
  local token before
  token=$(patronusctl node invite -o json | sed 's/.*"token": *"\([^"]*\)".*/\1/')
  patronusctl balancer setup --host localhost --join "$token" >/dev/null || fail "HAProxy can't be set up"
  systemctl restart haproxy || fail "HAProxy does not start"
  wait_for "an answer through HAProxy" ask -o /dev/null https://localhost/health/ready
  pgrep -u haproxy haproxy >/dev/null || fail "HAProxy serves requests as root"
  say "HAProxy: $(ask https://localhost/health)"

  # As when the address that it listens on comes late at boot: it fails more often than systemd allows by default.
  # The agent would fetch the certificate again.
  systemctl stop patronus-agent
  mv /etc/haproxy/certs/dashboard.pem /root/
  if systemctl restart haproxy 2>/dev/null; then fail "HAProxy starts without its certificate"; fi
  wait_for "more than five attempts to start HAProxy" has_tried_often
  mv /root/dashboard.pem /etc/haproxy/certs/
  wait_for "an answer through HAProxy, which nobody has started again" ask -o /dev/null https://localhost/health/ready
  systemctl start patronus-agent
  say "HAProxy starts late: $(value NRestarts haproxy) attempts"

  # The timer is for load balancers that aren't enrolled.
  systemctl stop patronus-agent
  mv /etc/haproxy/patronus/enrolment.json /root/
  before=$(stat -c %i /etc/haproxy/certs/dashboard.pem)
  mkdir -p /etc/systemd/system/patronus-balancer.service.d
  printf '[Service]\nExecStart=\nExecStart=/usr/bin/patronusctl balancer renew --now\n' >/etc/systemd/system/patronus-balancer.service.d/now.conf
  systemctl daemon-reload
  systemctl start patronus-balancer || fail "HAProxy's certificate can't be renewed: $(journalctl -u patronus-balancer --no-pager -n 5)"
  [ "$(stat -c %i /etc/haproxy/certs/dashboard.pem)" != "$before" ] || fail "HAProxy has the certificate from before"
  wait_for "an answer through HAProxy after its reload" ask -o /dev/null https://localhost/health/ready
  mv /root/enrolment.json /etc/haproxy/patronus/
  systemctl start patronus-agent
  say "HAProxy's certificate renewed"
}

# The package once more, as an upgrade.
check_upgrade() {
  local pid
  pid=$(value MainPID)
  dpkg -i "$package" >/dev/null </dev/null || fail "the upgrade fails"
  has_another_pid "$pid" || fail "the old program still runs after an upgrade"
  wait_for "the node to be ready after the upgrade" is_ready
  systemctl stop patronusd
  dpkg -i "$package" >/dev/null </dev/null
  [ "$(value ActiveState)" = inactive ] || fail "an upgrade starts a node that was stopped"
  systemctl start patronusd
  say "upgraded"
}

check_removal() {
  dpkg -r patronus >/dev/null </dev/null || fail "it can't be removed"
  if pgrep patronus >/dev/null; then fail "a process is left"; fi
  [ -e /var/lib/patronus/dashboard.db ] || fail "the removal has deleted data"
  [ -e /etc/patronus/tls/node.key ] || fail "the removal has deleted certificates"
  dpkg -P patronus >/dev/null </dev/null || fail "it can't be purged"
  for path in /var/lib/patronus /etc/patronus /usr/share/patronus /lib/systemd/system/patronusd.service; do
    [ ! -e "$path" ] || fail "$path is left after a purge"
  done
  [ -d /var/backups/patronus ] || fail "a purge has deleted the archive"
  say "removed, purged"
}

check_what_is_installed
check_start_without_settings
configure
check_service
check_renewal
check_restore
check_archive
check_backup
check_haproxy
check_upgrade
check_removal
echo passed
