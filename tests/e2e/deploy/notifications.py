"""The socket on which systemd hears from a service, as sd_notify(3) describes it."""

from __future__ import annotations

import socket
import struct
from dataclasses import dataclass
from pathlib import Path
from typing import Callable

from waiting import DEADLINE_SECONDS


@dataclass
class Notification:
    pid: int  # which the kernel vouches for
    values: dict[str, str]


class ServiceManager:
    def __init__(self, directory: Path) -> None:
        self.path = directory / "notify"
        self.heard: list[Notification] = []
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
        self._socket.bind(str(self.path))
        self._socket.settimeout(DEADLINE_SECONDS)

    def close(self) -> None:
        self._socket.close()

    def environment(self, watchdog_us: int) -> dict[str, str]:
        return {"NOTIFY_SOCKET": str(self.path), "WATCHDOG_USEC": str(watchdog_us)}

    def wait(self, what: str, matches: Callable[[dict[str, str]], bool]) -> Notification:
        """The next notification that matches; those before it are passed over."""
        while True:
            try:
                text, credentials, _, _ = self._socket.recvmsg(4096, socket.CMSG_SPACE(struct.calcsize("3i")))
            except socket.timeout:
                raise AssertionError(f"systemd was not told {what}; it heard {self.heard[-5:]}") from None
            pid = struct.unpack("3i", credentials[0][2])[0]
            values = dict(line.split("=", 1) for line in text.decode().splitlines())
            self.heard.append(Notification(pid, values))
            if matches(values):
                return self.heard[-1]

    def wait_for(self, **expected: str) -> Notification:
        """The next one with these values; of STATUS the beginning."""
        return self.wait(str(expected), lambda values: all(
            values.get(name, "").startswith(value) if name == "STATUS" else values.get(name) == value
            for name, value in expected.items()))

    def drop_pending(self) -> None:
        """Forgets what was sent before now."""
        self._socket.setblocking(False)
        try:
            while self._socket.recv(4096):
                pass
        except BlockingIOError:
            pass
        self._socket.settimeout(DEADLINE_SECONDS)
