"""What all sweeps measure, and how it is shown."""

from __future__ import annotations

import time
from dataclasses import dataclass
from pathlib import Path
from statistics import geometric_mean

from queues.servers import read_of_process
from report import text_table
from systems import Node

BUSY_NANOSECONDS = 400_000


@dataclass
class Row:
    name: str
    ours: float  # microseconds
    other: float  # the peer's, or ours with a tenth of the data

    @property
    def ratio(self) -> float:
        return self.ours / self.other


def cpu_nanoseconds(node: Node) -> int:
    """Of all its threads, and of its processes for scripts."""
    assert node.process is not None
    time.sleep(0.001)  # The kernel adds the time up when a thread sleeps.
    threads = list(Path(f"/proc/{node.process.pid}/task").iterdir())
    children = [Path("/proc", pid) for thread in threads for pid in read_of_process(thread / "children").split()]
    return sum(int(number) for home in threads + children for number in read_of_process(home / "schedstat").split()[:1])


def wait_for_rest(node: Node) -> int:
    """Until it has written the checkpoint that earlier commands have caused. Returns its CPU time."""
    last = cpu_nanoseconds(node)
    while (now := cpu_nanoseconds(node)) - last > BUSY_NANOSECONDS:
        last = now
        time.sleep(0.01)
    return now


def render(title: str, other: str, rows: list[Row]) -> str:
    lines = [[title, "us", other, "ratio"]]
    lines += [[row.name, f"{row.ours:,.1f}", f"{row.other:,.1f}", f"{row.ratio:.1f}"] for row in sorted(rows, key=lambda one: one.ratio)]
    lines.append([f"geometric mean of {len(rows)}", "", "", f"{geometric_mean(row.ratio for row in rows):.2f}"])
    return "\n".join(text_table(lines))
