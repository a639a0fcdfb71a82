"""A DNS server of a test's own: what a name leads to changes when the test says so."""

from __future__ import annotations

import socket
import struct
import threading
import time
from typing import Sequence

from ports import Ports

TYPE_A, TYPE_NS, TYPE_SOA, TYPE_TXT, CLASS_IN = 1, 2, 6, 16, 1
NO_ERROR, NAME_ERROR = 0, 3
IS_ANSWER, RECURSES = 0x8400, 0x0080
POINTER_TO_QUESTION = 0xC00C  # RFC 1035 section 4.1.4


class NameServer:
    """Answers with the addresses of `lead`, and that there is no such name for all others. Only IPv4."""

    def __init__(self, place: Ports | str) -> None:
        self._addresses: dict[str, list[str]] = {}
        self._records: dict[tuple[str, int], bytes] = {}  # of other types
        self.asked: set[str] = set()
        self.delay_seconds = 0.0
        self.is_silent = False
        self.ignored: set[str] = set()  # names that get no answer
        self._socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.address = place if isinstance(place, str) else f"127.0.0.1:{place.take()}"
        host, port = self.address.split(":")
        self._socket.bind((host, int(port)))
        self._thread = threading.Thread(target=self._serve, daemon=True)
        self._thread.start()

    def lead(self, name: str, addresses: Sequence[str]) -> None:
        """No addresses: the name does not exist."""
        self._addresses[name] = list(addresses)

    def host_zone(self, zone: str) -> None:
        """Names itself as the zone's server. It must listen on port 53."""
        server = b"".join(bytes([len(label)]) + label.encode() for label in f"ns.{zone}.".split("."))
        self.lead(f"ns.{zone}", [self.address.split(":")[0]])
        self._records[zone, TYPE_NS] = server
        self._records[zone, TYPE_SOA] = server + server + struct.pack("!5I", 1, 1, 1, 1, 1)

    def set_text(self, name: str, text: str) -> None:
        self._records[name, TYPE_TXT] = bytes([len(text)]) + text.encode()

    def close(self) -> None:
        self._socket.sendto(b"", self._socket.getsockname())  # ends the thread
        self._thread.join()
        self._socket.close()

    def _serve(self) -> None:
        while True:
            query, client = self._socket.recvfrom(512)
            if not query:
                return
            time.sleep(self.delay_seconds)
            if not self.is_silent and self._question(query)[0] not in self.ignored:
                self._socket.sendto(self._answer(query), client)

    @staticmethod
    def _question(query: bytes) -> tuple[str, int]:
        """The name, and where the question ends."""
        labels, end = [], 12
        while query[end]:
            labels.append(query[end + 1:end + 1 + query[end]].decode())
            end += 1 + query[end]
        return ".".join(labels), end + 5

    def _answer(self, query: bytes) -> bytes:
        name, end = self._question(query)
        self.asked.add(name)
        found = self._addresses.get(name, [])
        kind = struct.unpack("!H", query[end - 4:end - 2])[0]
        records = [socket.inet_aton(address) for address in found if kind == TYPE_A]
        records += [self._records[name, kind]] if (name, kind) in self._records else []
        exists = found or any(name == other for other, _ in list(self._records))
        head = query[:2] + struct.pack("!5H", IS_ANSWER | RECURSES | (NO_ERROR if exists else NAME_ERROR), 1, len(records), 0, 0)
        return head + query[12:end] + b"".join(
            struct.pack("!3HIH", POINTER_TO_QUESTION, kind, CLASS_IN, 1, len(data)) + data for data in records)
