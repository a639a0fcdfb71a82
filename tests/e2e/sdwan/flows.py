"""Real traffic between hosts behind the routers, and a capture of what the uplinks carry."""

from __future__ import annotations

import collections
import socket
import threading
import time
from typing import Callable

from site_network import Namespace, Site
from waiting import wait_for

ETH_P_ALL = 3
CHUNK = bytes(range(256)) * 32  # several full segments, so that the path's MTU matters
SECRET = b"private text"


class Threads:
    def __init__(self, sockets: list[socket.socket], *steps: Callable[[], None]) -> None:
        self.errors: list[str] = []
        self._sockets = sockets
        self._stopping = threading.Event()
        for one in sockets:
            one.settimeout(0.05)
        self._threads = [threading.Thread(target=self._repeat, args=(step,), daemon=True) for step in steps]
        for thread in self._threads:
            thread.start()

    def _repeat(self, step: Callable[[], None]) -> None:
        while not self._stopping.is_set():
            try:
                step()
            except TimeoutError:
                continue
            except OSError as error:
                self.errors.append(f"{step.__name__}: {error}")
                return

    def close(self) -> None:
        self._stopping.set()
        for thread in self._threads:
            thread.join()
        for one in self._sockets:
            one.close()


class Download(Threads):
    """One TCP connection, whose bytes are checked."""

    def __init__(self, client: Site, server: Site) -> None:
        self.received = self._sent = 0
        self._client = client.host.socket(socket.SOCK_STREAM)
        self._client.settimeout(20)
        with server.host.socket(socket.SOCK_STREAM) as listener:
            listener.bind((server.host_address, 0))
            listener.listen()
            self._client.connect(listener.getsockname())
            self._server = listener.accept()[0]
        super().__init__([self._client, self._server], self._send, self._read)

    def _send(self) -> None:
        self._stopping.wait(0.05)
        self._sent += self._server.send(CHUNK[self._sent % 256:])

    def _read(self) -> None:
        data = self._client.recv(len(CHUNK) - 256)
        if not data or not CHUNK.startswith(data, self.received % 256):
            raise OSError(f"the bytes from {self.received} on are wrong")
        self.received += len(data)

    def wait_progress(self) -> None:
        before = self.received
        wait_for("the download to go on", lambda: self.errors or self.received > before + 4 * len(CHUNK), 60)
        assert not self.errors, self.errors


class Echoes(Threads):
    """Datagrams to an address that one or more hosts have. Each replies with its name."""

    def __init__(self, client: Site, address: str, servers: dict[str, Namespace]) -> None:
        self.replies: list[tuple[float, str]] = []
        self._client = client.host.socket(socket.SOCK_DGRAM)
        self._address = (address, 9)
        self._servers = {name: host.socket(socket.SOCK_DGRAM) for name, host in servers.items()}
        for server in self._servers.values():
            server.bind(self._address)
        steps = [lambda name=name: self._servers[name].sendto(name.encode(), self._servers[name].recvfrom(100)[1]) for name in servers]
        super().__init__([self._client, *self._servers.values()], self._send, self._read, *steps)

    def _send(self) -> None:
        self._stopping.wait(0.05)
        self._client.sendto(SECRET, self._address)

    def _read(self) -> None:
        name = self._client.recv(100).decode()
        self.replies.append((time.monotonic(), name))

    def wait_replies(self, name: str, since: float | None = None) -> float:
        """Until twenty more have come from this server. Returns the longest pause since the given time."""
        began = time.monotonic()
        wait_for(f"replies from {name}", lambda: self.errors or sum(at > began and by == name for at, by in self.replies) >= 20, 60)
        assert not self.errors, self.errors
        times = [since or began] + [at for at, _ in self.replies if at > (since or began)]
        return max(later - earlier for earlier, later in zip(times, times[1:]))


class Capture(Threads):
    """All packets on the providers' ends of the lines, before any is dropped there."""

    def __init__(self) -> None:
        self.bytes: collections.Counter[str] = collections.Counter()  # of IPv4, by port
        self.leaks: list[str] = []
        self._wire = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_ALL))
        super().__init__([self._wire], self._watch)

    def _watch(self) -> None:
        packet, (port, protocol, *_) = self._wire.recvfrom(65536)
        if not port.startswith("port") or protocol != 0x0800:
            return
        self.bytes[port] += len(packet)
        if 10 in (packet[12], packet[16]) or SECRET in packet:
            self.leaks.append(f"{port}: {socket.inet_ntoa(packet[12:16])} > {socket.inet_ntoa(packet[16:20])}")
