"""Gives nodes a wrong wall clock."""

from __future__ import annotations

import sys
from pathlib import Path

from cluster import Cluster, Node

FAKETIME = Path("/usr/lib") / f"{sys.implementation._multiarch}/faketime/libfaketimeMT.so.1"  # type: ignore[attr-defined]


class WallClock:
    """The wall clock of the nodes that use it. Their monotonic clocks stay right."""

    def __init__(self, cluster: Cluster) -> None:
        assert FAKETIME.exists(), f"{FAKETIME} is missing: deploy/deps.sh test e2e"
        self.file = cluster.directory / "wall-clock"
        self.set("+0")

    def set(self, offset: str) -> None:
        fresh = self.file.with_suffix(".new")
        fresh.write_text(offset + "\n")
        fresh.rename(self.file)

    def give_to(self, node: Node) -> None:
        # jemalloc asks for the time before libfaketime is ready, so this node uses the C library's allocator.
        libraries = f"{FAKETIME}:libstdc++.so.6:libc.so.6"
        node.environment |= {"LD_PRELOAD": libraries, "FAKETIME_TIMESTAMP_FILE": str(self.file), "FAKETIME_NO_CACHE": "1",
                             "FAKETIME_DONT_FAKE_MONOTONIC": "1", "NO_FAKE_STAT": "1",
                             "ASAN_OPTIONS": "verify_asan_link_order=0"}
