#!/usr/bin/env python3
"""Runs three nodes that were built with the preset node-training under the usual kinds of load, and writes the profile with
which the compiler builds the preset optimised. `make build-optimised` calls it."""

from __future__ import annotations

import sys

sys.dont_write_bytecode = True  # Write no __pycache__ into the checkout.

import argparse
import shutil
import subprocess
import tempfile
from pathlib import Path

import redis_clients
from interruption import BenchError, run_to_end, say
from load_generator import fill, run_load
from patronus import Patronus, find_binary

KEYS = 10_000
# Workload, clients, and further options of patronus-load.
LOADS = (("patronus-write", 64, []), ("patronus-write", 1, []), ("patronus-write", 64, ["--new-keys", str(KEYS)]),
         ("patronus-read", 64, []), ("patronus-read", 1, []))
SECONDS = 3
REDIS_REQUESTS = 40_000


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the patronusd that records a profile")
    parser.add_argument("profile", type=Path, help="the file to write")
    return parser.parse_args()


class Training:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.profile = arguments.profile
        self.load = find_binary("patronus-load", "PATRONUS_LOAD", "run `make build-optimised`")
        self.directory = Path(tempfile.mkdtemp(prefix="training-", dir=self.profile.parent)).resolve()
        self.cluster = Patronus(str(arguments.program.resolve()), self.directory,
                                [redis_clients.SETTING, "PATRONUS_DRAIN_GRACE=0s", "LLVM_PROFILE_FILE={data}-%p.profraw"])

    def run(self) -> None:
        cluster = self.cluster
        cluster.start()
        fill(self.load, "patronus-write", cluster, KEYS, 120)
        for workload, clients, options in LOADS:
            say(f"training: {workload} by {clients} clients")
            run_load(self.load, workload, cluster, cluster.addresses,
                     ["--keys", str(KEYS), "--clients", str(clients), "--seconds", str(SECONDS), *options], 120)
        say("training: Redis clients")
        credentials = ["-a", redis_clients.make_token(cluster)]
        for command in ("SET", "GET"):
            for node in cluster.nodes:
                redis_clients.RedisComparison.benchmark(command, node.environment["PATRONUS_REDIS_ADDR"], credentials,
                                                        REDIS_REQUESTS)
        # What the profile doesn't show is compiled for size, and a start must not become slower.
        say("training: a restart")
        cluster.nodes[0].stop()
        cluster.nodes[0].start()
        cluster.wait_for("the node to be back", cluster.is_settled, 120)
        cluster.stop()
        self.merge(len(cluster.nodes) + 1)

    def merge(self, processes: int) -> None:
        """A node writes its profile when it ends in order."""
        recorded = [str(file) for file in self.directory.glob("*.profraw") if file.stat().st_size > 0]
        if len(recorded) != processes:
            raise BenchError(f"{len(recorded)} of {processes} processes wrote a profile; was the program built with the preset "
                             "node-training?")
        subprocess.run(["llvm-profdata-19", "merge", "-o", str(self.profile), *recorded], check=True)

    def stop(self) -> None:
        self.cluster.stop()
        shutil.rmtree(self.directory, ignore_errors=True)


if __name__ == "__main__":
    run_to_end("train", lambda: Training(parse_arguments()))
