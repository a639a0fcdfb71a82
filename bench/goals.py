"""Compares the results of bench/cluster.py with its goals."""

from __future__ import annotations

from dataclasses import dataclass
from statistics import median
from typing import Any, Callable, Optional

from report import chosen, redis_medians, summarise, text_table

Figure = Callable[[str], Optional[float]]  # of a column; None if it was not measured


@dataclass(frozen=True)
class Goal:
    what: str
    figure: Figure
    limit: float
    is_minimum: bool = False


def over(a: Optional[float], b: Optional[float]) -> Optional[float]:
    return a / b if a and b else None


class Figures:
    def __init__(self, result: dict[str, Any]) -> None:
        self.result = result
        self.syncs = median(one["p50_us"] for one in result["disk_at_once"])

    def of(self, column: str, op: str, name: str, clients: int = 64) -> Optional[float]:
        summary = summarise(chosen(self.result["runs"], op, clients, column))
        return summary[name] if summary else None

    def throughput(self, op: str, peer: str = "etcd-json") -> Figure:
        return lambda column: over(self.of(column, op, "rps"), self.of(peer, op, "rps"))

    def tail(self, op: str) -> Figure:
        both = [p99 for p99 in (self.of(one, op, "p99") for one in ("etcd-json", "etcd-grpc")) if p99]
        return lambda column: over(self.of(column, op, "p99"), min(both, default=None))

    def of_grpc(self, op: str, name: str, peer: str) -> Figure:
        """Of the same client that measures etcd."""
        return lambda column: over(self.of(f"{column}-grpc", op, name), self.of(peer, op, name))

    def cpu(self, op: str) -> Figure:
        return lambda column: self.of(column, op, "cpu")

    def cpu_over_floor(self, op: str) -> Figure:
        return lambda column: over(self.of(column, op, "cpu"), self.of("floor", op, "cpu"))

    def redis_sets(self, column: str) -> Optional[float]:
        sets = {name: one["requests_per_s"] for name, one in redis_medians(self.result["redis"], "SET").items()}
        return over(sets.get("patronus-leader" if column == "patronus" else column), sets.get("redis"))

    def one_client(self, column: str) -> Optional[float]:
        return over(self.of(column, "write", "p50", clients=1), self.syncs)

    def many_clients(self, column: str) -> Optional[float]:
        """No write can be faster than the nodes' syncs, nor than the processors."""
        cpu = self.of(column, "write", "cpu") or 0
        return over(self.of(column, "write", "p50"), max(self.syncs, 64 * cpu / self.result["about"]["cpus"]))

    def memory(self, column: str) -> Optional[float]:
        return max(self.result["memory"][column]["at_rest"]) if column in self.result["memory"] else None


def goals_of(figures: Figures) -> list[Goal]:
    return [Goal("64 clients, writes per second over etcd JSON's", figures.throughput("write"), 10, is_minimum=True),
            Goal("64 clients, writes per second over etcd gRPC's", figures.throughput("write", "etcd-grpc"), 5, is_minimum=True),
            Goal("64 clients, reads per second over etcd JSON's", figures.throughput("read"), 10, is_minimum=True),
            Goal("64 clients, existing keys, p99 over that of etcd's faster interface", figures.tail("write"), 1 / 3),
            Goal("64 clients, new keys, p99 over that of etcd's faster interface", figures.tail("insert"), 1 / 3),
            Goal("64 gRPC clients, writes per second over etcd's", figures.of_grpc("write", "rps", "etcd-grpc"), 4, is_minimum=True),
            Goal("64 gRPC clients, writes per second over ours by HTTP", figures.of_grpc("write", "rps", "patronus"), 0.7, is_minimum=True),
            Goal("64 gRPC clients, reads per second over ours by HTTP", figures.of_grpc("read", "rps", "patronus"), 0.7, is_minimum=True),
            Goal("64 gRPC clients, p99 of writes over etcd's", figures.of_grpc("write", "p99", "etcd-grpc"), 1 / 3),
            Goal("64 gRPC clients, p99 of reads over etcd's", figures.of_grpc("read", "p99", "etcd-grpc"), 1 / 3),
            Goal("redis-benchmark SET per second over Redis's", figures.redis_sets, 0.5, is_minimum=True),
            Goal("one client, p50 of a write over three syncs at once", figures.one_client, 1.5),
            Goal("64 clients, p50 over three syncs at once or the CPU time of 64 writes", figures.many_clients, 1.3),
            Goal("64 clients, us of CPU for a write, all nodes together", figures.cpu("write"), 40),
            Goal("64 clients, us of CPU for a read, all nodes together", figures.cpu("read"), 20),
            Goal("64 clients, CPU for a write over the floor's", figures.cpu_over_floor("write"), 2.2),
            Goal("64 clients, CPU for a read over the floor's", figures.cpu_over_floor("read"), 1.7),
            Goal("MB of a node at rest", figures.memory, 30)]


def render(result: dict[str, Any]) -> str:
    columns = [column for column in ("patronus", "before", "floor") if column in result["memory"]]
    rows = [["", "goal", "", *columns]]
    for goal in goals_of(Figures(result)):
        ours = goal.figure("patronus")
        if ours is None:
            continue
        is_met = ours >= goal.limit if goal.is_minimum else ours <= goal.limit
        rows.append([goal.what, f"at {'least' if goal.is_minimum else 'most'} {goal.limit:.3g}", "met" if is_met else "MISSED",
                     *("-" if value is None else f"{value:.3g}" for value in map(goal.figure, columns))])
    return "\n".join(["", "Goals:"] + text_table(rows)) if len(rows) > 1 else ""
