#!/usr/bin/python3 -B
"""What many applications cost a node when each has a Redis connection to each of three nodes: the time to report
their activity and its metrics. Exit code: 0 if every request succeeded, 1 otherwise."""

from __future__ import annotations

import argparse
import json
import os
import resource
import shutil
import statistics
import time

from interruption import BenchError, run_to_end, say
from patronus import ROOT, find_binary
from sharing.clients import API, SharedCluster
from systems import NODES

REQUESTS = 21


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--applications", type=int, default=1000, help="how many there are (%(default)s)")
    parser.add_argument("-o", dest="output", choices=("table", "json"), default="table", help="table (default) or json")
    arguments = parser.parse_args()
    if arguments.applications < 1:
        parser.error("--applications must be at least 1")
    return arguments


class Applications:
    def __init__(self, count: int) -> None:
        self.count = count
        self.directory = ROOT / "build" / f"applications-run-{os.getpid()}"
        self.cluster = SharedCluster(find_binary("patronusd", "PATRONUSD"), self.directory, NODES)
        self.figures: dict[str, float] = {}

    def run(self) -> None:
        self.cluster.start()
        say(f"adding {self.count:,} applications")
        tokens = [self.cluster.admin("POST", "/applications", {"name": f"app{number}", "redis": True})["token"]
                  for number in range(self.count)]
        say("connecting each of them to each node")
        clients = [self.cluster.redis(token, node) for token in tokens for node in range(NODES)]
        for client in clients:
            client.do("INCR", "visits")
        self.measure(API + "/activity")
        self.measure("/metrics")

    def measure(self, path: str) -> None:
        client = self.cluster.http(self.cluster.token)
        seconds = []
        for _ in range(REQUESTS):
            began = time.monotonic()
            answer = client.ask("GET", path)
            seconds.append(time.monotonic() - began)
            if answer.status != 200:
                raise BenchError(f"GET {path} was answered with {answer.status}")
            time.sleep(0.2)
        self.figures[f"ms for {path}, median"] = 1000 * statistics.median(seconds)
        self.figures[f"KiB of {path}"] = len(answer.body) / 1024

    def stop(self) -> None:
        self.cluster.stop()
        shutil.rmtree(self.directory, ignore_errors=True)


def main() -> None:
    arguments = parse_arguments()
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    figures = run_to_end("applications", lambda: Applications(arguments.applications)).figures
    if arguments.output == "json":
        print(json.dumps(figures, indent=1))
    else:
        print("\n".join(f"{name:36}{figure:8.1f}" for name, figure in figures.items()))


if __name__ == "__main__":
    main()
