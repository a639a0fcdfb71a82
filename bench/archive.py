#!/usr/bin/python3 -B
"""What the archive costs three nodes under writes, and how a large state is archived and restored. The target is a directory,
unless --target names another; its keys are taken from the environment. Exit code: 0 if it could be measured, else 1."""

from __future__ import annotations

import argparse
import json
import os
import random
import shutil
import subprocess
import sys
import threading
import time
from pathlib import Path
from statistics import median
from typing import Any, Callable

from interruption import BenchError, run_to_end, say
from load_generator import run_load
from machine import describe_machine
from patronus import ROOT, Patronus, find_binary
from systems import TICKS_PER_SECOND, Node, loopback_places

MIB = 2**20
LARGE_VALUE_BYTES = 500_000
LARGE_SECONDS_MAX = 1_800
SMALL_WRITES = 100


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--cases", default="cost,large", help="cost, large, or both (cost,large)")
    parser.add_argument("--target", help="a URL as for patronusctl backup set")
    parser.add_argument("--rounds", type=int, default=7, help="with and without the archive, in turn (7)")
    parser.add_argument("--seconds", type=float, default=8, help="of each (8)")
    parser.add_argument("--mebibytes", type=int, default=3072, help="of the large state (3072)")
    parser.add_argument("-o", dest="output", choices=("table", "json"), default="table", help="table (default) or json")
    arguments = parser.parse_args()
    if not set(arguments.cases.split(",")) <= {"cost", "large"} or min(arguments.rounds, arguments.seconds, arguments.mebibytes) < 1:
        parser.error("--cases takes cost and large; the numbers must be at least 1")
    return arguments


def large_value(number: int) -> bytes:
    """Random bytes, so that compression doesn't shrink the archive."""
    return random.Random(number).randbytes(LARGE_VALUE_BYTES)


def archive_threads_seconds(node: Node) -> float:
    assert node.process is not None
    stats = [path.read_text() for path in Path(f"/proc/{node.process.pid}/task").glob("*/stat")]
    fields = [stat.rpartition(") ")[2].split() for stat in stats if "(archive)" in stat]
    return sum(int(one[11]) + int(one[12]) for one in fields) / TICKS_PER_SECOND


def allocated_mib(node: Node) -> float:
    """Without the pages of mapped files, which the kernel takes back when it needs them."""
    assert node.process is not None
    lines = Path(f"/proc/{node.process.pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("RssAnon:")) / 1024


class Archive:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.node_binary = find_binary("patronusd", "PATRONUSD")
        self.ctl_binary = find_binary("patronusctl", "PATRONUSCTL")
        self.load_binary = find_binary("patronus-load", "PATRONUS_LOAD", "run `make bench-archive`")
        self.directory = ROOT / "build" / f"archive-run-{os.getpid()}"
        self.files = self.directory / "target"
        self.target: str = arguments.target or self.files.as_uri()
        self.cluster = Patronus(self.node_binary, self.directory / "cost")
        self.result: dict[str, Any] = {}

    def run(self) -> None:
        self.directory.mkdir(parents=True, exist_ok=True)
        self.result["about"] = describe_machine(self.directory)
        cases: dict[str, Callable[[], dict[str, float]]] = {"cost": self.cost, "large": self.large}
        for case in self.arguments.cases.split(","):
            self.result[case] = cases[case]()
            self.cluster.stop()

    def ctl(self, *arguments: str) -> Any:
        self.cluster.renew_login()
        settings = {"PATRONUS_TOKEN": self.cluster.token, "TMPDIR": str(self.directory),
                    "PATRONUS_CLUSTER_SECRET": self.cluster.nodes[0].environment["PATRONUS_CLUSTER_SECRET"]}
        done = subprocess.run([self.ctl_binary, "--endpoint", f"http://{self.cluster.addresses[0]}", "--yes", "-o", "json", *arguments],
                              env=os.environ | settings, capture_output=True, text=True, timeout=LARGE_SECONDS_MAX, check=False)
        if done.returncode != 0:
            raise BenchError(f"patronusctl {' '.join(arguments)}: {done.stdout}{done.stderr}")
        return json.loads(done.stdout.splitlines()[0])

    def load(self, *options: str) -> int:
        report = run_load(self.load_binary, "patronus-write", self.cluster, self.cluster.addresses, list(options), LARGE_SECONDS_MAX)
        if report["errors"]:
            raise BenchError(f"writes have failed: {report['errors_by_status']}")
        return int(report["total_requests"])

    def cpu_for_a_write(self) -> tuple[float, float]:
        """Of all nodes in microseconds, and the share of the archive's threads."""
        nodes = self.cluster.nodes
        before, threads_before = sum(self.cluster.cpu_seconds()), sum(map(archive_threads_seconds, nodes))
        writes = self.load("--clients", "64", "--keys", "10000", "--value-size", "256", "--warmup", "0",
                           "--seconds", str(self.arguments.seconds))
        seconds = sum(self.cluster.cpu_seconds()) - before
        return 1e6 * seconds / writes, (sum(map(archive_threads_seconds, nodes)) - threads_before) / seconds

    def cost(self) -> dict[str, float]:
        self.cluster.start()
        self.cpu_for_a_write()  # fills the keys
        rounds = []
        for number in range(self.arguments.rounds):
            without, _ = self.cpu_for_a_write()
            self.ctl("backup", "set", self.target)
            archiving, share = self.cpu_for_a_write()
            self.ctl("backup", "unset")
            rounds.append((archiving / without, share))
            say(f"{number + 1}/{self.arguments.rounds} CPU for a write: {without:.1f} us, and {archiving:.1f} us with the archive")
        ratios = [ratio for ratio, _ in rounds]
        return {"cpu_ratio": median(ratios), "cpu_ratio_min": min(ratios), "cpu_ratio_max": max(ratios),
                "share_of_archive_threads": median(share for _, share in rounds)}

    def target_bytes(self) -> int:
        return sum(path.stat().st_size for path in self.files.rglob("*") if path.is_file())

    def ask_large_key(self, method: str, number: int, value: bytes | None = None) -> bytes:
        self.cluster.renew_login()
        answer = self.cluster.ask(self.cluster.addresses[0], method, f"/api/v1/state/large/{number}", value,
                                  self.cluster.header_fields(), 60)
        if answer is None or answer.status not in (200, 201):
            raise BenchError(f"{method} of the large key {number}: {answer}")
        return answer.body

    def has_base(self) -> bool:
        answer = self.cluster.ask(self.cluster.addresses[0], "GET", "/api/v1/backup/status", headers=self.cluster.header_fields())
        return answer is not None and any(one["revision"] for one in answer.json()["archives"])

    def large(self) -> dict[str, float]:
        """One node, so that the state is in memory once."""
        shutil.rmtree(self.files, ignore_errors=True)
        self.cluster = Patronus(self.node_binary, self.directory / "large", places=loopback_places(1))
        self.cluster.start()
        node = self.cluster.nodes[0]
        self.ctl("config", "set", "quota_bytes", f"{self.arguments.mebibytes + 512}MiB")
        keys = self.arguments.mebibytes * MIB // LARGE_VALUE_BYTES + 1
        say(f"writing {keys} keys")
        for number in range(keys):
            self.ask_large_key("PUT", number, large_value(number))
        samples = [allocated_mib(node)]
        setting = threading.Thread(target=self.ctl, args=("backup", "set", self.target))
        began = time.monotonic()
        setting.start()
        say("archiving them")

        def is_archived() -> bool:
            samples.append(allocated_mib(node))
            return self.has_base()

        self.cluster.wait_for("a base", is_archived, LARGE_SECONDS_MAX)
        figures = {"large_keys": keys, "base_seconds": time.monotonic() - began,
                   "node_mib_before": samples[0], "node_mib_most": max(samples)}
        setting.join()
        before = self.target_bytes()
        self.load("--clients", "1", "--keys", str(SMALL_WRITES), "--value-size", "256", "--each-key-once")
        self.ctl("backup", "now")
        if not self.arguments.target:
            figures |= {"base_mib": before / MIB, "bytes_for_100_small_writes": self.target_bytes() - before}
        cluster_id = self.ctl("status")["cluster_id"]
        node.kill()
        data = self.directory / "large" / node.name
        shutil.rmtree(data)
        say("restoring them")
        began = time.monotonic()
        restored = self.ctl("backup", "restore", "--from", self.target, "--cluster", cluster_id, "--data-dir", str(data))
        figures |= {"restore_seconds": time.monotonic() - began, "keys_restored": restored["keys"]}
        node.start()
        self.cluster.wait_for("the restored node", lambda: self.cluster.is_ready(self.cluster.addresses[0]), LARGE_SECONDS_MAX)
        self.cluster.log_in()
        for number in range(keys):
            if self.ask_large_key("GET", number) != large_value(number):
                raise BenchError(f"the large key {number} has another value after the restore")
        return figures

    def stop(self) -> None:
        self.cluster.stop()
        shutil.rmtree(self.directory, ignore_errors=True)


def main() -> int:
    arguments = parse_arguments()
    result = run_to_end("archive", lambda: Archive(arguments)).result
    if arguments.output == "json":
        print(json.dumps(result, indent=1))
        return 0
    for case in arguments.cases.split(","):
        print(f"{case}, {result['about']['cpus']} CPUs:")
        for name, value in result[case].items():
            print(f"  {name.replace('_', ' '):32}" + (f"{value:>14,.3f}" if isinstance(value, float) else f"{value:>10,}"))
    return 0


if __name__ == "__main__":
    sys.exit(main())
