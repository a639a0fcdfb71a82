"""Zones with long lines between them. Each zone is a network namespace with one address. Each line is a namespace too: a router
that delays all packets, or drops them."""

from __future__ import annotations

import contextlib
import socket
import subprocess
import time
from statistics import median
from typing import Mapping, Optional

from interruption import BenchError
from network import Namespace
from systems import end_with_parent

DROP_ALL = ("FORWARD", "-j", "DROP")


def output_of(*command: str, environment: Optional[Mapping[str, str]] = None) -> str:
    try:
        done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=30, stdin=subprocess.DEVNULL)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise BenchError(f"{command[0]}: {error}") from None
    if done.returncode != 0:
        raise BenchError(f"{' '.join(command)} ended with code {done.returncode}: {done.stdout}{done.stderr}".strip())
    return done.stdout


class Zones:
    """`round_trips` has the milliseconds of each pair of zones. Closing `undo` removes everything."""

    def __init__(self, delay_binary: str, round_trips: Mapping[tuple[str, str], int], undo: contextlib.ExitStack) -> None:
        self._undo = undo
        names = sorted({zone for ends in round_trips for zone in ends})
        # These addresses are reserved for benchmarks by RFC 2544, and not visible outside the namespaces.
        self.hosts = {zone: f"198.18.0.{number}" for number, zone in enumerate(names, start=1)}
        self.namespaces = {zone: self._namespace() for zone in names}
        for zone, namespace in self.namespaces.items():
            with namespace.inside():
                output_of("ip", "address", "add", self.hosts[zone], "dev", "lo")
        self._lines = {ends: self._line(ends, delay_binary, milliseconds) for ends, milliseconds in round_trips.items()}

    def _namespace(self) -> Namespace:
        return self._undo.enter_context(contextlib.closing(Namespace()))

    def _line(self, ends: tuple[str, str], delay_binary: str, round_trip: int) -> Namespace:
        line, router = self._namespace(), "198.18.1.1"
        for zone, other in (ends, ends[::-1]):
            with line.inside():
                output_of("ip", "link", "add", f"to-{zone}", "up", "type", "veth",
                          "peer", "name", f"to-{other}", "netns", self.namespaces[zone].path)
                output_of("ip", "address", "add", router, "peer", self.hosts[zone], "dev", f"to-{zone}")
            with self.namespaces[zone].inside():
                output_of("ip", "link", "set", f"to-{other}", "up")
                output_of("ip", "route", "add", self.hosts[other], "via", router, "dev", f"to-{other}", "onlink", "src", self.hosts[zone])
        with line.inside():
            with open("/proc/sys/net/ipv4/ip_forward", "w") as forwarding:
                forwarding.write("1")
            delay = self._undo.enter_context(subprocess.Popen([delay_binary, str(round_trip / 2)], stdout=subprocess.PIPE, text=True,
                                                              start_new_session=True, preexec_fn=end_with_parent))
            self._undo.callback(delay.kill)
            if delay.stdout is None or delay.stdout.readline() != "ready\n":
                raise BenchError(f"{delay_binary} can't delay packets here; its message is above")
            output_of("iptables", "-A", "FORWARD", "-j", "NFQUEUE", "--queue-num", "0")
        return line

    def round_trip(self, zone: str, other: str) -> float:
        """In milliseconds, measured by opening TCP connections."""
        with self.namespaces[other].inside():
            listener = socket.create_server((self.hosts[other], 0))
        times = []
        with listener, self.namespaces[zone].inside():
            for _ in range(5):
                began = time.monotonic()
                socket.create_connection(listener.getsockname(), timeout=5).close()
                times.append(time.monotonic() - began)
        return 1000 * median(times)

    def cut(self, zone: str) -> None:
        """Silently drops all packets from and to this zone."""
        self._change_rules(zone, "-I")

    def heal(self, zone: str) -> None:
        self._change_rules(zone, "-D")

    def _change_rules(self, zone: str, verb: str) -> None:
        for ends, line in self._lines.items():
            if zone in ends:
                with line.inside():
                    output_of("iptables", verb, *DROP_ALL)
