"""Machines of a small network, each with an address, a host name, /etc, /var/lib and processes of its own, out of Linux
namespaces. For what operators do on several machines, word for word. Needs root."""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
from pathlib import Path
from types import TracebackType
from typing import Mapping, Optional, Sequence

from cluster import clean_environment, end_with_parent
from waiting import wait_for

NETWORK = "10.77.0."
COMMAND_SECONDS = 120.0
# What stands in for systemd, which can't run here: units by name, with their commands.
SYSTEMCTL = """#!/bin/sh
# Starts and stops what the units of the package start, without their sandbox.
[ "$1" = enable ] && shift && [ "$1" = --now ] && set -- start "$2"
[ "$1" = daemon-reload ] && exit 0
unit=${2%.service}; pid=/run/$unit.pid; log=/var/log/$unit.log
command="$(cat "/etc/units/$unit")" || exit 5
alive() { [ -e "$pid" ] && readlink "/proc/$(cat "$pid")/exe" >/dev/null; }  # nobody reaps the dead here
start() { alive || { rm -f "$pid"; setsid sh -c 'echo $$ >"$1"; eval "exec $2"' sh "$pid" "$command" >>"$log" 2>&1 </dev/null &
  # Units of Type=notify have started once they serve.
  until [ -s "$pid" ]; do sleep 0.01; done
  case "$unit" in patronusd) port=8443 ;; haproxy) port=443 ;; *) return ;; esac
  until curl -sk -o /dev/null "https://127.0.0.1:$port/health/live"; do alive || exit 1; sleep 0.05; done; }; }
stop() { alive && kill "$(cat "$pid")"; while alive; do sleep 0.05; done; }
case "$1" in
  start) start ;;
  stop) stop ;;
  restart) stop; start ;;
  reload) kill -HUP "$(cat "$pid")" ;;
  is-active) alive && echo active || { echo inactive; exit 3; } ;;
  disable) ;;
  *) echo "systemctl $* is not known here" >&2; exit 1 ;;
esac
"""
JOURNALCTL = """#!/bin/sh
while [ $# -gt 0 ]; do [ "$1" = -u ] && unit=$2; shift; done
cat "/var/log/${unit%.service}.log"
"""
# Puts the content of package files where it belongs, and does what their scripts do. What comes from Debian is there.
APT_GET = """#!/bin/bash
set -euo pipefail
[ "$1 $2" = "install -y" ]
for package in "${@:3}"; do
  if [ ! -f "$package" ]; then command -v "$package" >/dev/null || exit 1; continue; fi
  content=$(mktemp -d)
  dpkg-deb -x "$package" "$content"
  cp -r --remove-destination "$content"/usr/. /usr
  cp -r --remove-destination "$content"/lib/. /usr/lib
  rm -r "$content"
  install -d -m 750 /etc/patronus/tls
  if [ -e /etc/patronus/patronusd.conf ] && systemctl is-active patronusd >/dev/null; then systemctl restart patronusd; fi
done
"""
# Between the machines' directories, by the first argument's.
SCP = """#!/bin/bash
set -euo pipefail
network=%s
place() {
  case "$1" in
    *:/etc/*) echo "$network/${1%%%%:*}/etc/${1#*:/etc/}" ;;
    *:/*) echo "scp $1 is not known here" >&2; exit 1 ;;
    *:*) echo "$network/${1%%%%:*}/root/${1#*:}" ;;
    *) echo "$1" ;;
  esac
}
options=()
if [ "$1" = -r ]; then options=(-r); shift; fi
to=$(place "${@: -1}")
for from in "${@:1:$#-1}"; do cp "${options[@]}" "$(place "$from")" "$to"; done
"""


def _run(*command: str) -> None:
    subprocess.run(command, check=True, capture_output=True, text=True)


class Machine:
    def __init__(self, name: str, number: int, directory: Path, switch: int, hosts: str,
                 units: Mapping[str, str]) -> None:
        self.name = name
        self.address = f"{NETWORK}{number}"
        self.directory = directory / name
        self._holder = subprocess.Popen(["unshare", "--mount", "--uts", "--net", "--pid", "--kill-child", "--mount-proc",
                                         "--propagation", "private", "sleep", "infinity"], preexec_fn=end_with_parent)
        self.pid = wait_for(f"{name} to begin", self._first_process)
        self._plug_in(number, switch)
        self._make_files(hosts, units)

    def _first_process(self) -> Optional[int]:
        children = Path(f"/proc/{self._holder.pid}/task/{self._holder.pid}/children").read_text().split()
        return int(children[0]) if children else None

    def _plug_in(self, number: int, switch: int) -> None:
        port = f"port{number}"
        _run("nsenter", "-t", str(switch), "-n", "ip", "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns",
             str(self.pid))
        _run("nsenter", "-t", str(switch), "-n", "ip", "link", "set", port, "master", "lan", "up")
        for command in (["addr", "add", f"{self.address}/24", "dev", "eth0"], ["link", "set", "eth0", "up"],
                        ["link", "set", "lo", "up"]):
            _run("nsenter", "-t", str(self.pid), "-n", "ip", *command)

    def _make_files(self, hosts: str, units: Mapping[str, str]) -> None:
        for part in ("etc", "lib", "log", "run", "root", "bin"):
            (self.directory / part).mkdir(parents=True)
        _run("cp", "-a", "/etc/.", str(self.directory / "etc"))
        (self.directory / "etc" / "hosts").write_text(hosts)
        (self.directory / "etc" / "units").mkdir()
        for unit, command in units.items():
            (self.directory / "etc" / "units" / unit).write_text(command)
        for program, text in (("systemctl", SYSTEMCTL), ("journalctl", JOURNALCTL), ("apt-get", APT_GET),
                              ("scp", SCP % self.directory.parent)):
            path = self.directory / "bin" / program
            path.write_text(text)
            path.chmod(0o755)
        for part, place in (("etc", "/etc"), ("lib", "/var/lib"), ("log", "/var/log"), ("run", "/run"), ("root", "/root")):
            self._mount("--bind", str(self.directory / part), place)
        # Packages are installed into /usr. What holds the changes must not lie on an overlay itself.
        changes = self.directory / "usr"
        changes.mkdir()
        self._mount("-t", "tmpfs", "tmpfs", str(changes))
        _run("nsenter", "-t", str(self.pid), "-m", "mkdir", f"{changes}/upper", f"{changes}/work")
        self._mount("-t", "overlay", "overlay", "-o", f"lowerdir=/usr,upperdir={changes}/upper,workdir={changes}/work", "/usr")
        _run("nsenter", "-t", str(self.pid), "-u", "hostname", self.name)

    def _mount(self, *arguments: str) -> None:
        _run("nsenter", "-t", str(self.pid), "-m", "mount", *arguments)

    def command(self, words: Sequence[str]) -> list[str]:
        return ["nsenter", "-t", str(self.pid), "-m", "-u", "-n", "-p", *words]

    def sh(self, script: str, environment: Optional[Mapping[str, str]] = None,
           seconds: float = COMMAND_SECONDS) -> subprocess.CompletedProcess[str]:
        """As root at this machine's shell."""
        settings = {"PATH": f"{self.directory / 'bin'}:{os.environ['PATH']}:/usr/sbin", "HOME": "/root", **(environment or {})}
        return subprocess.run(self.command(["bash", "-euo", "pipefail", "-c", f"cd\n{script}"]), capture_output=True, text=True,
                              env=clean_environment(settings), cwd="/", stdin=subprocess.DEVNULL, timeout=seconds)

    def log(self, unit: str = "patronusd") -> str:
        path = self.directory / "log" / f"{unit}.log"
        return path.read_text(errors="replace") if path.exists() else ""

    def switch_off(self) -> None:
        """All its processes end at once, and what was not on disk is lost with them."""
        if self._holder.poll() is None:
            self._holder.kill()
            self._holder.wait()


class Machines:
    """As a context manager it switches all of them off and removes their files."""

    def __init__(self, names: Sequence[str], units: Mapping[str, str]) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="patronus-machines-"))
        self._units = units
        self._hosts = "127.0.0.1 localhost\n" + "".join(
            f"{NETWORK}{number} {name}\n" for number, name in enumerate(names, start=1))
        self._switch = subprocess.Popen(["unshare", "--net", "sleep", "infinity"], preexec_fn=end_with_parent)
        wait_for("the switch", lambda: os.readlink(f"/proc/{self._switch.pid}/ns/net") != os.readlink("/proc/self/ns/net"))
        for command in (["link", "add", "lan", "type", "bridge"], ["link", "set", "lan", "up"]):
            _run("nsenter", "-t", str(self._switch.pid), "-n", "ip", *command)
        self._numbers = {name: number for number, name in enumerate(names, start=1)}
        self.all: dict[str, Machine] = {}
        for name in names:
            self._add(name)

    def _add(self, name: str) -> None:
        self.all[name] = Machine(name, self._numbers[name], self.directory, self._switch.pid, self._hosts, self._units)

    def replace(self, name: str) -> None:
        """By a new machine of this name and address, with empty disks."""
        self.all[name].switch_off()
        shutil.rmtree(self.all[name].directory)
        self._add(name)

    def __getitem__(self, name: str) -> Machine:
        return self.all[name]

    def __enter__(self) -> Machines:
        return self

    def __exit__(self, _kind: Optional[type[BaseException]], _error: Optional[BaseException],
                 _trace: Optional[TracebackType]) -> None:
        for machine in self.all.values():
            machine.switch_off()
        self._switch.kill()
        self._switch.wait()
        shutil.rmtree(self.directory, ignore_errors=True)


