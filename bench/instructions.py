#!/usr/bin/env python3
"""Counts the instructions that a node's event loop executes for a small request, with valgrind's callgrind. Unlike times, these
counts show a difference of one percent. Exit code: 0, or 1 if they could not be measured."""
# flake8: noqa: E402

from __future__ import annotations

import sys

sys.dont_write_bytecode = True  # Write no __pycache__ into the checkout.

import argparse
import re
import subprocess
import tempfile
from pathlib import Path
from typing import Callable

from interruption import BenchError
from sharing.clients import API, SharedCluster, as_protobuf, command

ROUNDS = 3
REQUESTS = 512  # in a round
PIPELINE = 64
VALUE = b"v" * 100


def cases_of(cluster: SharedCluster) -> dict[str, tuple[int, Callable[[str], object]]]:
    """Each case is a number of requests, and a function that makes them for a key."""
    token = cluster.application("app")
    redis, http, grpc = cluster.redis(token), cluster.http(token), cluster.grpc(token)

    def alone(*words: object) -> None:
        redis.socket.sendall(command(*words))
        if redis.socket.recv(4096).startswith(b"-"):
            raise BenchError(f"{words[0]} has failed")

    return {
        "Redis SET": (1, lambda key: alone("SET", key, VALUE)),
        "Redis GET": (1, lambda key: alone("GET", key)),
        "Redis SET in a pipeline": (PIPELINE, lambda key: redis.send(command("SET", key, VALUE) * PIPELINE)),
        "Redis GET in a pipeline": (PIPELINE, lambda key: redis.send(command("GET", key) * PIPELINE)),
        "Redis GET and TTL in a pipeline": (2 * PIPELINE, lambda key: redis.send((command("GET", key) + command("TTL", key)) * PIPELINE)),
        "HTTP PUT": (1, lambda key: http.do("PUT", f"{API}/state/app/{key}", VALUE)),
        "HTTP GET": (1, lambda key: http.do("GET", f"{API}/state/app/{key}")),
        "gRPC Put": (1, lambda key: grpc.do("/etcdserverpb.KV/Put", as_protobuf({"1 key": key, "2 value": VALUE}))),
        "gRPC Range": (1, lambda key: grpc.do("/etcdserverpb.KV/Range", as_protobuf({"1 key": key})))}


def instructions_since_last(pid: int, directory: Path) -> int:
    """Of the first thread, which is the event loop."""
    subprocess.run(["callgrind_control", "--dump", str(pid)], check=True, capture_output=True, timeout=60)
    count = int(re.findall(r"^(?:summary|totals): (\d+)", next(directory.glob("counts.*-01")).read_text(), re.MULTILINE)[0])
    for dump in directory.glob("counts.*"):
        dump.unlink()
    return count


def measure(binary: str, directory: Path) -> dict[str, int]:
    cluster = SharedCluster(binary, directory, 1)
    node = cluster.nodes[0]
    node.command = ["valgrind", "--tool=callgrind", "--separate-threads=yes", "--instr-atstart=no",
                    f"--callgrind-out-file={directory}/counts", binary]
    try:
        cluster.start()
        assert node.process is not None
        cases = cases_of(cluster)
        subprocess.run(["callgrind_control", "--instr=on", str(node.process.pid)], check=True, capture_output=True, timeout=60)
        results = {}
        for name, (at_once, ask) in cases.items():
            counts = []
            calls = max(REQUESTS // at_once, 64)
            for _ in range(1 + ROUNDS):
                for number in range(calls):
                    ask(f"key{number}")
                counts.append(instructions_since_last(node.process.pid, directory) // (calls * at_once))
            # The first round warms up, and timers and checkpoints only ever add to a round.
            results[name] = min(counts[1:])
        return results
    finally:
        cluster.stop()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binaries", nargs="+", metavar="PATRONUSD", help="each is compared with the first")
    results = []
    try:
        for binary in parser.parse_args().binaries:
            with tempfile.TemporaryDirectory(prefix="patronus-instructions-") as directory:
                results.append(measure(binary, Path(directory)))
    except (BenchError, OSError, subprocess.SubprocessError) as error:
        print(f"instructions.py: {error}", file=sys.stderr)
        return 1
    for name, first in results[0].items():
        print(f"{name:32}{first:8}" + "".join(f"{other[name]:8} {other[name] / first - 1:+.1%}" for other in results[1:]))
    return 0


if __name__ == "__main__":
    sys.exit(main())
