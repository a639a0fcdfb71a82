"""CPU time of a node's event loop over the work that it counts. A request with a high ratio takes more than its share."""

from __future__ import annotations

import re
import statistics
import time
from pathlib import Path
from typing import Any, Callable

from interruption import BenchError, say
from sharing.clients import SharedCluster
from sharing.work_of_etcd import EtcdCases
from sharing.work_of_redis import RedisCases
from sharing.work_of_routes import RouteCases

SUBJECTS: list[Any] = [RedisCases, EtcdCases, RouteCases]
# Below the budget of a turn, the time is mostly that of waking an idle node, which requests share when there are many.
JUDGED_FROM_MS = 3
# A case that seems to be above this many nanoseconds for a step is repeated, since other work may have come between.
DOUBTFUL_RATIO = 100
FACTOR_MAX = 5


class Meter:
    def __init__(self, cluster: SharedCluster) -> None:
        process = cluster.nodes[0].process
        assert process is not None
        self.schedule = Path(f"/proc/{process.pid}/schedstat")
        self.cluster = cluster

    def nanoseconds(self) -> int:
        return int(self.schedule.read_text().split()[0])

    def work(self) -> int:
        return int(float(self.cluster.http("").do("GET", "/metrics").split(b"\npatronus_work_total ")[1].split(maxsplit=1)[0]))

    def wait_for_rest(self) -> None:
        for _ in range(100):
            before = self.nanoseconds()
            time.sleep(0.025)
            if self.nanoseconds() - before < 1_000_000:
                return

    def measure(self, request: Callable[[], object]) -> dict[str, Any]:
        self.wait_for_rest()
        first, second, before = self.work(), self.work(), self.work()
        began = self.nanoseconds()
        request()
        time.sleep(0.002)  # The kernel adds the time up when the thread sleeps.
        took = self.nanoseconds() - began
        work = max(1, self.work() - before - min(second - first, before - second))
        return {"cpu_ms": took / 1e6, "work": work, "ratio": took / work, "error": ""}


def measure_ratios(new_cluster: Callable[[int], SharedCluster], pattern: str) -> list[dict[str, Any]]:
    rows = []
    for subject in SUBJECTS:
        names = [name for name in subject.names() if re.search(pattern, name)]
        if not names:
            continue
        cluster = new_cluster(1)
        cases, meter = subject(cluster), Meter(cluster)
        for number, name in enumerate(names):
            if number % 25 == 0:
                say(f"  {number} of {len(names)}: {name}")
            try:
                row = meter.measure(cases.prepare(name))
                for _ in range(2):
                    if row["cpu_ms"] >= JUDGED_FROM_MS and row["ratio"] > DOUBTFUL_RATIO:
                        row = min(row, meter.measure(cases.prepare(name)), key=lambda one: float(one["ratio"]))
            except (BenchError, OSError) as error:
                cluster.check()
                row = {"cpu_ms": 0, "work": 0, "ratio": 0, "error": str(error)}
            rows.append({"name": name} | row)
    return rows


def print_ratios(rows: list[dict[str, Any]]) -> None:
    if not rows:
        return
    judged = [row for row in rows if row["cpu_ms"] >= JUDGED_FROM_MS]
    median = statistics.median(row["ratio"] for row in judged or rows)
    print(f"{'request':52}   CPU ms       work  ns a step  over the median")
    for row in sorted(rows, key=lambda one: (one in judged, one["ratio"])):
        verdict = row["error"] or (f"{row['ratio'] / median:.1f}" if row in judged else "too small to tell")
        print(f"{row['name']:52} {row['cpu_ms']:8.1f} {row['work']:10} {row['ratio']:10.0f}  {verdict}")
    print(f"{len(judged)} of {len(rows)} requests take {JUDGED_FROM_MS} ms or more. Their median is {median:.0f} ns a step, "
          f"and {sum(row['ratio'] > FACTOR_MAX * median for row in judged)} are above {FACTOR_MAX} times that.")
