#!/usr/bin/env python3
"""Commands for collections, and a script, beside one Redis that syncs each write; and the memory of large collections."""

from __future__ import annotations

import argparse
import csv
import json
import os
import shutil
import subprocess
import sys
import time
from statistics import median
from typing import Callable

from interruption import BenchError, run_to_end, say
from memory import command, memory_mb, pipe
from patronus import ROOT, Patronus, find_binary
from redis_clients import CLIENTS, KEYS, SETTING, VALUE_BYTES, Redis, find_programs, make_token
from report import text_table
from systems import Cluster, end_with_parent

VALUE = "v" * VALUE_BYTES
# A fixed window, as the usual libraries count it.
LIMITER = ("redis.call('set', KEYS[1], 0, 'EX', ARGV[2], 'NX') local used = redis.call('incrby', KEYS[1], ARGV[1]) "
           "return {used, redis.call('pttl', KEYS[1])}")
COMMANDS = {"SET": ["SET", "key:__rand_int__", VALUE], "GET": ["GET", "key:__rand_int__"],
            "HSET": ["HSET", "hash", "field:__rand_int__", VALUE], "LPUSH": ["LPUSH", "list", VALUE],
            "ZADD": ["ZADD", "zset", "__rand_int__", "member:__rand_int__"], "script": ["EVALSHA", "{sha}", "1", "limit", "1", "60"]}
GOALS = {"SET": 0.6, "GET": 0.86, "HSET": 0.6, "LPUSH": 0.6, "ZADD": 0.6, "script": 0.25, "SET, pipelines of 16": 0.5,
         "HSET, pipelines of 16": 0.35, "LPUSH, pipelines of 16": 0.35, "ZADD, pipelines of 16": 0.35}
PIPELINES = (1, 16)
ELEMENT = b"v" * 64
ADDERS: dict[str, Callable[[int], list[bytes]]] = {
    "HSET": lambda n: [b"field:%010d" % n, ELEMENT], "SADD": lambda n: [b"member:%09d" % n], "RPUSH": lambda n: [ELEMENT],
    "ZADD": lambda n: [b"%d" % (n * 7_919 % 1_000_003), b"member:%09d" % n], "XADD": lambda n: [b"*", b"f", ELEMENT]}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--commands", default=",".join(COMMANDS), help="some of %(default)s")
    parser.add_argument("--seconds", type=float, default=2, help="of a run (%(default)s)")
    parser.add_argument("--rounds", type=int, default=3, help="the median of so many is shown; 0: none (%(default)s)")
    parser.add_argument("--elements", type=int, default=1_000_000, help="of each collection; 0: none (%(default)s)")
    parser.add_argument("--rest", type=float, default=45, help="seconds until the memory is measured (%(default)s)")
    parser.add_argument("-o", "--output", choices=("text", "json"), default="text")
    return parser.parse_args()


class Target:
    """A system, and the ports among which the clients are divided."""

    def __init__(self, addresses: list[str], password: str = "") -> None:
        self.addresses = addresses
        self.password = password

    def options(self, address: str) -> list[str]:
        return ["-p", address.rpartition(":")[2], *(["-a", self.password] if self.password else [])]

    def ask(self, *words: str) -> str:
        line = ["redis-cli", "--no-auth-warning", *self.options(self.addresses[0]), *words]
        return subprocess.run(line, capture_output=True, text=True, check=True).stdout.strip()

    def rate(self, words: list[str], count: int, pipeline: int) -> float:
        """All requests over the time of the slowest program. Any error reply ends redis-benchmark."""
        parts = len(self.addresses)
        programs = [subprocess.Popen(["redis-benchmark", *self.options(address), "-n", str(count // parts), "-r", str(KEYS),
                                      "-c", str((CLIENTS + part) // parts), "-P", str(pipeline), "--csv", *words],
                                     stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, preexec_fn=end_with_parent)
                    for part, address in enumerate(self.addresses)]
        rates = []
        for program in programs:
            output = program.communicate(timeout=120)[0]
            rows = list(csv.DictReader(line for line in output.splitlines() if line.startswith('"')))
            if program.returncode != 0 or len(rows) != 1:
                raise BenchError(f"redis-benchmark {words[0]}: {output.strip()}")
            rates.append(float(rows[0]["rps"]))
        return min(rates) * parts


class RedisCommands:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.directory = ROOT / "build" / f"redis-run-{os.getpid()}"
        self.clusters: list[Cluster] = []
        self.rates: dict[str, dict[str, list[float]]] = {}
        self.megabytes: dict[str, dict[str, float]] = {}

    def start(self, name: str) -> dict[str, Target]:
        self.stop()
        ours = Patronus(find_binary("patronusd", "PATRONUSD"), self.directory / name, [SETTING])
        redis = Redis(find_programs(), self.directory / "redis")
        self.clusters = [redis, ours]
        for cluster in self.clusters:
            cluster.start()
        token = make_token(ours)
        ports = {address: ours.node_at(address).environment["PATRONUS_REDIS_ADDR"] for address in ours.addresses}
        return {"redis": Target(redis.addresses), "leader": Target([ports[ours.leader()]], token),
                "all nodes": Target(list(ports.values()), token)}

    def run(self) -> None:
        if self.arguments.rounds > 0:
            self.measure_rates()
        for adder in ADDERS if self.arguments.elements > 0 else ():
            self.measure_memory(adder)

    def measure_rates(self) -> None:
        targets = self.start("rates")
        cases = [(name, pipeline) for pipeline in PIPELINES for name in self.arguments.commands.split(",")]
        for round_number in range(self.arguments.rounds):
            for name, pipeline in cases:
                title = name + ("" if pipeline == 1 else f", pipelines of {pipeline}")
                for column, target in targets.items():
                    words = [word.replace("{sha}", target.ask("SCRIPT", "LOAD", LIMITER)) for word in COMMANDS[name]]
                    earlier = self.rates.setdefault(title, {}).setdefault(column, [])
                    expected = earlier[-1] if earlier else target.rate(words, 3_072 * pipeline, pipeline)
                    earlier.append(target.rate(words, int(expected * self.arguments.seconds), pipeline))
                    target.ask("UNLINK", "list")
                    say(f"round {round_number + 1}: {title}, {column}: {earlier[-1]:,.0f}/s")

    def measure_memory(self, adder: str) -> None:
        targets = self.start(adder)
        each = 1 if adder == "XADD" else 100
        commands = self.directory / "commands"
        with commands.open("wb") as file:
            file.writelines(command(adder.encode(), b"large", *(word for n in range(first, first + each) for word in ADDERS[adder](n)))
                            for first in range(0, self.arguments.elements, each))
        for target in (targets["redis"], targets["leader"]):
            pipe(target.addresses[0], target.password, commands)
        say(f"{adder}: {self.arguments.elements:,} elements are written; waiting for a checkpoint")
        time.sleep(self.arguments.rest)
        self.megabytes[adder] = {cluster.name: memory_mb(cluster, "RssAnon") for cluster in self.clusters}

    def stop(self) -> None:
        for cluster in self.clusters:
            cluster.stop()
        shutil.rmtree(self.directory, ignore_errors=True)

    def render(self) -> str:
        rates = [["64 clients, per second", "Redis", "leader", "ratio", "all nodes", "ratio", "goal"]]
        for title, columns in self.rates.items():
            redis, *ours = (median(figures) for figures in columns.values())
            rates.append([title, f"{redis:,.0f}", *(cell for rate in ours for cell in (f"{rate:,.0f}", f"{rate / redis:.2f}")),
                          str(GOALS.get(title, ""))])
        memory = [[f"anonymous MB with {self.arguments.elements:,} elements", "Redis", "a node", "ratio"]]
        memory += [[adder, f"{mb['redis']:.0f}", f"{mb['patronus']:.0f}", f"{mb['patronus'] / mb['redis']:.2f}"]
                   for adder, mb in self.megabytes.items()]
        return "\n\n".join("\n".join(text_table(rows)) for rows in (rates, memory) if len(rows) > 1)


def main() -> int:
    arguments = parse_arguments()
    bench = run_to_end("redis", lambda: RedisCommands(arguments))
    print(json.dumps({"rates": bench.rates, "megabytes": bench.megabytes}, indent=1) if arguments.output == "json" else bench.render())
    return 0


if __name__ == "__main__":
    sys.exit(main())
