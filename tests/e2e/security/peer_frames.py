"""Frames between nodes, as io/node/peers/session.cpp and core/raft/message.h write them, for tests in which
somebody speaks to nodes who is none."""

from __future__ import annotations

import random
import socket
import struct
from dataclasses import dataclass
from typing import Optional

from cluster import ROOT
from releases import cluster_version_of

MAGIC = 0x4E525450
HELLO, MESSAGE = 1, 2
PROTOCOL = cluster_version_of(ROOT)
# The kinds of messages, in their order.
PRE_VOTE, VOTE, APPEND, HEARTBEAT, TIMEOUT_NOW, NOT_MEMBER, DISK_WENT_BACK, MEMBERS = 0, 2, 4, 6, 12, 15, 19, 22


def _table() -> list[int]:
    table = []
    for byte in range(256):
        for _ in range(8):
            byte = byte >> 1 ^ (0x82F63B78 if byte & 1 else 0)
        table.append(byte)
    return table


CRC_TABLE = _table()


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc = crc >> 8 ^ CRC_TABLE[(crc ^ byte) & 0xFF]
    return crc ^ 0xFFFFFFFF


def u32(value: int) -> bytes:
    return struct.pack("<I", value)


def u64(*values: int) -> bytes:
    return struct.pack(f"<{len(values)}Q", *values)


def text(value: bytes) -> bytes:
    return u32(len(value)) + value


def frame(kind: int, payload: bytes) -> bytes:
    guarded = bytes([kind]) + payload
    return u32(len(payload)) + u32(crc32c(guarded)) + guarded


@dataclass
class Identity:
    name: str
    incarnation: int
    cluster: tuple[int, int]


def hello(own: Identity, life: int = 0) -> bytes:
    process = random.getrandbits(63) | 1
    disk = u32(0) + u64(life) + (u32(1) + u64(process) if life else u32(0))
    return frame(HELLO, u32(MAGIC) + struct.pack("<H", PROTOCOL) + text(own.name.encode())
                 + u64(own.incarnation, *own.cluster) + text(b"") * 2 + text(b"0.0") + b"\0" + u64(1, process) + text(b"")
                 + disk + b"\0")


def message(kind: int, cluster: tuple[int, int], term: int, body: bytes) -> bytes:
    return frame(MESSAGE, bytes([kind]) + u64(*cluster, term) + body)


def entry(index: int, term: int, kind: int, payload: bytes) -> bytes:
    return u64(index, term) + bytes([kind]) + u64(0, 0) + text(payload)


def meet(connection: socket.socket, own: Identity, life: int = 0) -> Optional[Identity]:
    """Says hello; nothing if the node refuses. The answer says who it is."""
    connection.sendall(hello(own, life))
    data = b""
    while len(data) < 9 or len(data) < 9 + struct.unpack("<I", data[:4])[0]:
        more = connection.recv(65536)
        if not more:
            return None
        data += more
    size = struct.unpack_from("<I", data, 15)[0]
    name = data[19:19 + size].decode()
    incarnation, first, second = struct.unpack_from("<3Q", data, 19 + size)
    return Identity(name, incarnation, (first, second))
