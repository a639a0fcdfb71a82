"""What a node uses of its machine, and whether that levels off: the last third of the samples is compared with the middle third."""

from __future__ import annotations

import contextlib
import re
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median
from typing import Callable, Iterable, Optional, Sequence

from cluster import Node
from prometheus import metric

MIB = 2**20


@dataclass
class Gauge:
    name: str
    read: Callable[[], float]
    growth_max: Optional[float]  # None: it is only shown, since it grows for longer than any run
    summary: Callable[[Sequence[float]], float] = median
    samples: list[float] = field(default_factory=list)

    def thirds(self) -> list[float]:
        count = len(self.samples)
        return [self.summary(self.samples[count * third // 3:count * (third + 1) // 3]) for third in range(3)]

    def grows(self) -> bool:
        _, middle, last = self.thirds()
        return self.growth_max is not None and last - middle > self.growth_max


def processes(node: Node) -> list[Path]:
    """Its own, and those that run its scripts."""
    assert node.process is not None and node.alive(), f"{node} has ended"
    own = Path(f"/proc/{node.process.pid}")
    return [own, *(Path("/proc", pid) for children in own.glob("task/*/children") for pid in children.read_text().split())]


def total(paths: Iterable[Path], amount: Callable[[Path], float]) -> float:
    """Files and processes may vanish while they are counted."""
    result = 0.0
    for path in paths:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            result += amount(path)
    return result


def memory(process: Path) -> float:
    """Without the pages of mapped files, which the kernel takes back when it likes."""
    return sum(map(int, re.findall(r"(?:RssAnon|RssShmem|VmSwap):\s+(\d+) kB", (process / "status").read_text()))) / 1024


def disk(paths: Iterable[Path]) -> float:
    return total(paths, lambda path: path.stat().st_blocks * 512 / MIB)


def gauges_of(node: Node, archive: Path) -> list[Gauge]:
    """Audit records, events and changes of the leader can't reach their limits in an hour, but take only some kilobytes."""
    def log() -> set[Path]:
        return set(node.data.glob("wal-*"))

    def measurements() -> set[Path]:
        return set(node.data.glob("history.db*"))

    def store() -> set[Path]:
        return set(node.data.glob("image.mdb*"))

    def other_files() -> set[Path]:
        return set(node.data.parent.rglob("*")) - log() - store() - measurements() - {node.log}

    return [
        # Clients move from node to node with each fault, and a process for scripts (4 MiB) comes and goes with them. A leak raises
        # the lowest figure too.
        Gauge("memory, MiB", lambda: total(processes(node), memory), 2, min),
        Gauge("descriptors", lambda: total(processes(node), lambda process: len(list((process / "fd").iterdir()))), 4, min),
        Gauge("threads", lambda: total(processes(node), lambda process: len(list((process / "task").iterdir()))), 1, min),
        # It grows and shrinks by segments of 16 MiB.
        Gauge("log, MiB", lambda: disk(log()), 17),
        # The file keeps its largest size. An estimate decides when its runs are folded (io/storage/README.md), and a fold that comes
        # one checkpoint later than all before it adds 6 MiB. Without folds, the file would grow by 12 MiB a minute.
        Gauge("checkpoint store, MiB", lambda: disk(store()), 8),
        # The log of dashboard.db grows by 2.5 MiB an hour, up to 16 MiB.
        Gauge("other files, MiB", lambda: disk(other_files()), 2),
        Gauge("stored responses, MiB", lambda: metric(node, "patronus_idempotency_bytes") / MIB, 1),
        Gauge("history.db (30 days), MiB", lambda: disk(measurements()), None),
        Gauge("archive (a day), MiB", lambda: disk(archive.rglob("*")), None)]


def table(gauges: Sequence[Gauge]) -> str:
    lines = [f"{'':26}{'first third':>12}{'middle':>9}{'last':>9}{'highest':>9}{'growth':>9}{'allowed':>9}"]
    for gauge in gauges:
        first, middle, last = gauge.thirds()
        allowed = "-" if gauge.growth_max is None else gauge.growth_max
        lines.append(f"{gauge.name:26}{first:12.1f}{middle:9.1f}{last:9.1f}{max(gauge.samples):9.1f}{last - middle:+9.1f}{allowed:>9}")
    return "\n".join(lines)
