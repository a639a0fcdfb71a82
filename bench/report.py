"""Formats the results of the runs as text."""

from __future__ import annotations

from statistics import median
from typing import Any, Iterable, Optional

Run = dict[str, Any]
LABELS = {"patronus": "patronus, all nodes", "patronus-leader": "patronus, leader only",
          "patronus-grpc": "patronus gRPC, all", "before": "before, all nodes",
          "etcd-json": "etcd JSON, all nodes", "etcd-grpc": "etcd gRPC, all nodes", "floor": "floor, all nodes",
          "floor_direct": "floor, direct writes", "floor_loop": "floor, sync on loop", "floor_uring": "floor, io_uring",
          "floor_uring_direct": "floor, io_uring direct"}
COLUMNS = tuple(LABELS)
REDIS_COLUMNS = {"redis": "redis, appendfsync always", "patronus-leader": "patronus, leader",
                 "patronus-follower": "patronus, a follower", "floor": "floor, leader"}
TITLES = {"write": "Durable write", "insert": "Durable write of new keys", "read": "Linearizable read"}
PERCENTILES = ("p50", "p90", "p99", "p99_9", "max")


def chosen(runs: Iterable[Run], op: str, clients: int, column: str) -> list[Run]:
    return [run for run in runs if (run["op"], run["clients"], run["column"]) == (op, clients, column)]


def summarise(runs: list[Run]) -> Optional[dict[str, float]]:
    """The median of each figure over all rounds; errors are added up."""
    if not runs:
        return None
    result = {name: median(run["latency_us"][name] for run in runs) for name in PERCENTILES}
    result["rps"] = median(run["requests_per_s"] for run in runs)
    result["cpu"] = median(run["cpu_us_per_request"] for run in runs)
    result["load"] = median(run["load_cpu_share"] for run in runs)
    result["steal"] = median(run["steal_share"] for run in runs)
    result["errors"] = sum(run["errors"] for run in runs)
    result["objections"] = sum(len(run["objections"]) for run in runs)
    return result


def ratio(a: Optional[float], b: Optional[float]) -> str:
    return f"{a / b:.2f}" if a and b else "-"


def text_table(rows: list[list[str]]) -> list[str]:
    widths = [max(len(row[i]) for row in rows) for i in range(len(rows[0]))]
    return ["  " + row[0].ljust(widths[0]) + "".join("  " + cell.rjust(width) for cell, width in
                                                      zip(row[1:], widths[1:])) for row in rows]


def cell_table(runs: list[Run], op: str, clients: int) -> list[str]:
    rows = [["", "requests/s", "p50 us", "p90", "p99", "p99.9", "max", "CPU us/req", "load CPU", "steal", "errors"]]
    summaries = {column: summarise(chosen(runs, op, clients, column)) for column in COLUMNS}
    for column, summary in summaries.items():
        if summary is None:
            continue
        rows.append([LABELS[column], f"{summary['rps']:,.0f}"] + [f"{summary[name]:,.0f}" for name in PERCENTILES] +
                    [f"{summary['cpu']:,.0f}", f"{summary['load']:.0%}", f"{summary['steal']:.0%}",
                     f"{summary['errors']:,.0f}"])
    lines = text_table(rows)
    for own, column in (("patronus", "etcd-json"), ("patronus", "etcd-grpc"), ("patronus-grpc", "etcd-grpc")):
        ours, theirs = summaries[own], summaries[column]
        if ours and theirs:
            lines.append(f"  {LABELS[own].split(',')[0]} / {LABELS[column].split(',')[0]}: requests/s x "
                         f"{ratio(ours['rps'], theirs['rps'])}, p50 x {ratio(ours['p50'], theirs['p50'])}, "
                         f"p99 x {ratio(ours['p99'], theirs['p99'])}, CPU per request x "
                         f"{ratio(ours['cpu'], theirs['cpu'])}")
    return lines


def redis_medians(runs: list[Run], command: str) -> dict[str, dict[str, float]]:
    result = {}
    for column in REDIS_COLUMNS:
        rows = [run for run in runs if (run["command"], run["column"]) == (command, column)]
        if rows:
            result[column] = {name: median(run[name] for run in rows) for name in
                              ("requests_per_s", "p50_us", "p95_us", "p99_us", "max_us", "cpu_us_per_request")}
    return result


def redis_lines(runs: list[Run]) -> list[str]:
    """What redis-benchmark says. One Redis writes to one disk, Patronus to those of a majority."""
    lines = []
    for command in ("SET", "GET"):
        medians = redis_medians(runs, command)
        if not medians:
            continue
        rows = [["", "requests/s", "p50 us", "p95", "p99", "max", "CPU us/req"]]
        rows += [[REDIS_COLUMNS[column]] + [f"{figure:,.0f}" for figure in figures.values()]
                 for column, figures in medians.items()]
        lines += ["", f"redis-benchmark {command}, 64 clients"] + text_table(rows)
    return lines


def one_client_lines(runs: list[Run], disk: list[dict[str, float]], at_once: list[dict[str, float]]) -> list[str]:
    if not disk:
        return []
    floor = median(one["p50_us"] for one in disk)
    tail = median(one["p99_us"] for one in disk)
    three = median(one["p50_us"] for one in at_once)
    low, high = min(one["p50_us"] for one in disk), max(one["p50_us"] for one in disk)
    lines = ["", f"The machine's own fdatasync of 400 bytes appended: p50 {floor:,.0f} us, p99 {tail:,.0f} us "
                 f"(median of {len(disk)}; p50 from {low:,.0f} to {high:,.0f})",
             f"Three at once, as three nodes on one disk: p50 {three:,.0f} us"]
    for column in COLUMNS:
        summary = summarise(chosen(runs, "write", 1, column))
        if summary:
            lines.append(f"  one client's write, p50 over that: {LABELS[column]:<22} x {summary['p50'] / three:.2f}")
    return lines


def memory_lines(memory: dict[str, dict[str, list[float]]]) -> list[str]:
    rows = [["MB resident per node", "at rest", "after the load"]]
    for system, figures in memory.items():
        rows.append([system] + [" / ".join(f"{mb:.1f}" for mb in figures.get(when, [])) for when in
                                ("at_rest", "after_load")])
    return [""] + text_table(rows)


def idle_lines(runs: list[Run]) -> list[str]:
    lines = []
    for system in ("patronus", "etcd"):
        shares = [run["idle_cpu_share"][system] for run in runs if system in run["idle_cpu_share"]]
        if shares:
            lines.append(f"  {system} while another was under load: {median(shares):.1%} of one core (three nodes)")
    return ["", "Taken by the system that was not under measure, median over the runs:"] + lines if lines else []


def render(result: dict[str, Any]) -> str:
    runs, disk, memory = result["runs"], result["disk"], result["memory"]
    about = result["about"]
    lines = [f"Three nodes each on one machine: {about['cpus']} CPUs, {about['kernel']}, "
             f"data on {about['filesystem']}; etcd {about.get('etcd_version', 'absent')}",
             f"{about['keys']:,} keys, values of 256 bytes, {about['seconds']:g} s a run, median of {about['rounds']} "
             f"rounds. CPU us/req: of all three nodes together;",
             "load CPU: the share of one core that the load generator took on the same machine.",
             "steal: the share of one core that the host withheld from this machine. Its pauses show in the tail."]
    if len(about["systems"]) > 1:
        lines.append("All clusters run all the time and one at a time is loaded, in turn for every line.")
    if any(system.startswith("floor") for system in about["systems"]):
        lines.append("floor: three nodes that only send and sync what a request needs; they keep no state and check nothing.")
    for op in about["ops"]:
        for clients in sorted({run["clients"] for run in runs if run["op"] == op}):
            lines += ["", f"{TITLES[op]}, {clients} client{'s' if clients > 1 else ''}"]
            lines += cell_table(runs, op, clients)
    lines += redis_lines(result["redis"]) + one_client_lines(runs, disk, result["disk_at_once"])
    lines += memory_lines(memory) + idle_lines(runs)
    if result["notes"]:
        lines += ["", "Notes:"] + ["  " + note for note in result["notes"]]
    return "\n".join(lines)
