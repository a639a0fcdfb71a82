"""Carries Ethernet frames between two interfaces with a delay, for kernels without netem."""

from __future__ import annotations

import collections
import contextlib
import select
import socket
import threading
import time
from typing import Iterator

ETH_P_ALL, SOL_PACKET, PACKET_VNET_HDR = 3, 263, 15
FRAME_BYTES_MAX = 1 << 17
IDLE_SECONDS = 0.05


def _plug_into(interface: str) -> socket.socket:
    plug = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
    # Frames on a veth are large and lack their checksums. This header says so.
    plug.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    plug.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 22)
    plug.bind((interface, ETH_P_ALL))
    return plug


@contextlib.contextmanager
def long_cable(one: str, other: str, seconds: float) -> Iterator[None]:
    ended = threading.Event()

    def carry(ends: dict[socket.socket, socket.socket]) -> None:
        under_way: collections.deque[tuple[float, socket.socket, bytes]] = collections.deque()
        while not ended.is_set():
            wait = max(0.0, under_way[0][0] - time.monotonic()) if under_way else IDLE_SECONDS
            for end in select.select(list(ends), [], [], wait)[0]:
                frame, (_, _, direction, _, _) = end.recvfrom(FRAME_BYTES_MAX)
                if direction != socket.PACKET_OUTGOING:
                    under_way.append((time.monotonic() + seconds, ends[end], frame))
            while under_way and under_way[0][0] <= time.monotonic():
                _, end, frame = under_way.popleft()
                end.send(frame)

    with _plug_into(one) as near, _plug_into(other) as far:
        thread = threading.Thread(target=carry, args=({near: far, far: near},))
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()
