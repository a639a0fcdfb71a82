"""Three nodes of patronus-floor, which only send and sync what a request needs."""

from __future__ import annotations

from pathlib import Path
from typing import Optional, Sequence

from systems import NODES, Cluster, Node, free_ports

# The options of each way to write the log. The first is that of patronusd.
WAYS = {"floor": [], "floor_direct": ["--direct"], "floor_loop": ["--sync-by", "loop"],
        "floor_uring": ["--sync-by", "uring"], "floor_uring_direct": ["--sync-by", "uring", "--direct"]}


class Floor(Cluster):
    """The first node leads. Each port serves HTTP and the Redis protocol."""

    name = "floor"

    def __init__(self, binary: str, directory: Path, options: Sequence[str] = ()) -> None:
        super().__init__()
        ports = free_ports(2 * NODES - 1)
        for i, port in enumerate(ports[:NODES]):
            command = [binary, "--id", str(i), "--port", str(port), "--follower-ports", *map(str, ports[NODES:]),
                       "--dir", str(directory), *options]
            self.nodes.append(Node(f"floor{i}", command, {}, directory / f"floor{i}.log"))
            self.addresses.append(f"127.0.0.1:{port}")

    def is_ready(self, address: str) -> bool:
        return self.ask(address, "GET", "/") is not None

    def find_leader(self) -> Optional[str]:
        return self.addresses[0]
