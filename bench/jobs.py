#!/usr/bin/env python3
"""Job queues with their real clients, on Patronus, on one Redis that syncs each write, and on Redis with replicas and Sentinel."""

from __future__ import annotations

import argparse
import functools
import json
import os
import re
import shutil
import subprocess
import sys
from statistics import median, quantiles
from typing import Any

from interruption import BenchError, run_to_end, say
from patronus import ROOT, from_harness
from queues.servers import SERVERS, Server, read_of_process
from report import ratio, text_table
from systems import end_with_parent

PROGRAMS = ROOT / "bench/queues"
PHASES = {"bullmq": ("add", "work", "bulk", "latency"), "sidekiq": ("add", "work", "latency")}
BULK_JOBS = 5_000
LATENCY_JOBS = 200
SIDEKIQ_THREADS = 32
PHASE_SECONDS_MAX = 600


def names_among(known: list[str], text: str) -> list[str]:
    names = [name.strip().lower() for name in text.split(",")]
    if not set(names) <= set(known):
        raise argparse.ArgumentTypeError(f"choose among {', '.join(known)}")
    return names


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    for option, known in (("--systems", list(SERVERS)), ("--libraries", list(PHASES))):
        parser.add_argument(option, type=functools.partial(names_among, known), default=known, help=f"some of {','.join(known)}")
    parser.add_argument("--jobs", type=int, default=4_000, help="that are added and worked in each round (%(default)s)")
    parser.add_argument("--rounds", type=int, default=3, help="the median of so many is shown (%(default)s)")
    parser.add_argument("--failovers", type=int, default=3, help="how often a leader is stopped; 0: never (%(default)s)")
    parser.add_argument("-o", "--output", choices=("text", "json"), default="text")
    return parser.parse_args()


def run_client(library: str, phase: str, jobs: int, connection: dict[str, Any], **variables: str) -> dict[str, Any]:
    """Returns the figures of a client that has found all its jobs."""
    variables |= {"JOBS_CONNECTION": json.dumps(connection), "JOBS_PHASE": phase, "JOBS_COUNT": str(jobs)}
    if library == "bullmq":
        variables["PACKAGES_HOME"] = from_harness("installed('clients')")
        command = ["node", str(PROGRAMS / "bullmq.js"), phase, str(jobs)]
    else:
        command = [*(["ruby"] if phase == "add" else ["sidekiq", "-c", str(SIDEKIQ_THREADS), "-r"]), str(PROGRAMS / "sidekiq_jobs.rb")]
    try:
        done = subprocess.run(command, env=os.environ | variables, capture_output=True, text=True, check=False,
                              timeout=PHASE_SECONDS_MAX, preexec_fn=end_with_parent)
    except (FileNotFoundError, subprocess.TimeoutExpired) as error:
        raise BenchError(f"{library} {phase}: {error}") from error
    if done.returncode != 0:
        raise BenchError(f"{library} {phase} has failed: {(done.stdout + done.stderr)[-2_000:]}")
    figures: dict[str, Any] = json.loads(done.stdout.splitlines()[-1])
    if figures["jobs"] != jobs:
        raise BenchError(f"{library} {phase}: the server has {figures['jobs']} of {jobs} jobs")
    return figures


def script_waits(server: Server) -> dict[str, int]:
    """By process, how often it has waited for the leader."""
    return {home.name: int(count) for home in server.helpers()
            for count in re.findall(r"^voluntary_ctxt_switches:\s+(\d+)", read_of_process(home / "status"), re.MULTILINE)}


class Jobs:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.directory = ROOT / "build" / f"jobs-run-{os.getpid()}"
        self.servers: dict[str, Server] = {}
        self.figures: dict[str, dict[str, list[float]]] = {}  # by title and system, one for each round

    def start(self, system: str) -> Server:
        self.servers[system] = SERVERS[system](self.directory / system)
        self.servers[system].cluster.start()
        return self.servers[system]

    def note(self, title: str, system: str, figure: float) -> None:
        self.figures.setdefault(title, {}).setdefault(system, []).append(figure)
        say(f"{title}, {system}: {figure:,.2f}")

    def run(self) -> None:
        for system in self.arguments.systems:
            self.start(system)
        for _ in range(self.arguments.rounds):
            for library in self.arguments.libraries:
                for system, server in self.servers.items():
                    for phase in PHASES[library]:
                        self.measure(library, phase, system, server)
        self.stop()
        for _ in range(self.arguments.failovers if "bullmq" in self.arguments.libraries else 0):
            for system in self.arguments.systems:
                if system != "redis":
                    self.stop_leader(system)

    def measure(self, library: str, phase: str, system: str, server: Server) -> None:
        if phase != "work":
            server.empty()
        jobs = {"bulk": BULK_JOBS, "latency": LATENCY_JOBS}.get(phase, self.arguments.jobs)
        cpu, waits = server.cpu_seconds(), script_waits(server)
        found = run_client(library, phase, jobs, server.connection())
        if phase == "latency":
            self.note(f"{library}: ms from enqueue to start, median", system, 1e3 * median(found["delays"]))
            self.note(f"{library}: ms from enqueue to start, p99", system, 1e3 * quantiles(found["delays"], n=100)[-1])
            return
        self.note(f"{library} {phase}: jobs per second", system, jobs / found["seconds"])
        self.note(f"{library} {phase}: ms of server CPU per job", system, 1e3 * (server.cpu_seconds() - cpu) / jobs)
        later = script_waits(server)
        # The waits of a process that has ended can't be counted.
        if library == "bullmq" and later and set(waits) <= set(later):
            self.note(f"{library} {phase}: waits of the Lua process per job", system, (sum(later.values()) - sum(waits.values())) / jobs)

    def stop_leader(self, system: str) -> None:
        server = self.start(system)
        leader = server.leader()
        assert leader.process is not None
        try:
            found = run_client("bullmq", "failover", self.arguments.jobs, server.connection(survives=True),
                               JOBS_LEADER_PID=str(leader.process.pid))
        finally:
            leader.process.kill()
        self.note("the leader falls silent: seconds without a new job", system, found["pause"])
        self.note("the leader falls silent: acknowledged jobs lost", system, found["lost"])
        self.stop()

    def stop(self) -> None:
        for server in self.servers.values():
            server.cluster.stop()
        self.servers = {}
        shutil.rmtree(self.directory, ignore_errors=True)

    def render(self) -> str:
        systems = self.arguments.systems
        peers = [system for system in systems if not system.startswith("patronus") and "patronus" in systems]
        rows = [["", *systems, *(f"patronus / {peer}" for peer in peers)]]
        for title, columns in self.figures.items():
            # A single loss matters, so losses are added up.
            own = {system: sum(figures) if title.endswith("lost") else median(figures) for system, figures in columns.items()}
            digits = 0 if title.endswith(("second", "lost")) else 2
            rows.append([title, *(f"{own[system]:,.{digits}f}" if system in own else "-" for system in systems),
                         *(ratio(own.get("patronus"), own.get(peer)) for peer in peers)])
        return "\n".join(text_table(rows))


def main() -> int:
    arguments = parse_arguments()
    bench = run_to_end("jobs", lambda: Jobs(arguments))
    print(json.dumps(bench.figures, indent=1) if arguments.output == "json" else bench.render())
    return 0


if __name__ == "__main__":
    sys.exit(main())
