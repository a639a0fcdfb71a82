"""Runs tests side by side, the longest first, each of them once, and as soon as the builds that it needs have succeeded.

Tests with real timeouts must not starve, so their measured loads add up to less than the machine has. Builds and background tests use
the remaining CPU time, at a low priority."""

from __future__ import annotations

import os
import re
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Callable

from costs import Costs, cost_of
from spec import Build, Test

# The rest is for peaks, since a load is an average.
LOAD_PER_CORE = 0.8
# A test that mostly waits still computes while its nodes start.
LOAD_MIN = 0.2
# Tests wait for a build, so it gets three times the CPU time of a background test, and still only a twentieth of any other test's.
BUILD_NICENESS, BACKGROUND_NICENESS = 14, 19
SKIP_CODE = 77
# unittest and GoogleTest exit with 0 if they skip cases, and GoogleTest also if its filter matches nothing.
SKIPPED = re.compile(r"^OK \(skipped=\d+\)$|^\[  SKIPPED \]", re.MULTILINE)
RAN_NOTHING = "[==========] 0 tests from"
# Some tests call make, and must not inherit options such as FRESH=1.
HIDDEN = ("MAKEFLAGS", "MAKELEVEL", "FRESH")


@dataclass
class Outcome:
    state: str  # passed, failed or skipped
    seconds: float
    cpu_seconds: float
    log: Path


def state_of(code: int, output: str) -> str:
    if code not in (0, SKIP_CODE) or RAN_NOTHING in output:
        return "failed"
    return "skipped" if code == SKIP_CODE or SKIPPED.search(output) else "passed"


class Scheduler:
    def __init__(self, cores: int, costs: Costs, root: Path, directory: Path) -> None:
        self._root = root
        self._cores = cores
        self._costs = costs
        self._directory = directory

    def may_start(self, test: Test, running: list[Test]) -> bool:
        # The same case with another build may use the same names and ports.
        if any(test.lock and other.lock == test.lock or test.case and other.case == test.case for other in running):
            return False
        together = [test, *(other for other in running if other.background == test.background)]
        if test.background:
            return isinstance(test, Build) or len(together) <= self._cores
        return len(together) == 1 or sum(map(self._load, together)) <= LOAD_PER_CORE * self._cores

    def startable(self, ready: list[Test], running: list[Test]) -> list[Test]:
        chosen: list[Test] = []
        is_reserved = False
        for test in ready:
            if (test.background or not is_reserved) and self.may_start(test, running + chosen):
                chosen.append(test)
            elif isinstance(test, Build) and not test.background:
                is_reserved = True  # or lighter tests would keep taking its place
        return chosen

    def run(self, builds: list[Build], tests: list[Test], announce: Callable[[Test], None],
            report: Callable[[Test, Outcome], None]) -> None:
        """Builds start in the given order. What needs a build that has failed is left out."""
        # Tests that exclude others come first, or they would be left over at the end.
        waiting = [*builds, *sorted(tests, key=lambda test: (not test.alone, not test.lock, -cost_of(test, self._costs)[1]))]
        running: dict[int, tuple[Test, subprocess.Popen[bytes], float]] = {}
        built: set[str] = set()
        try:
            while True:
                ready = [test for test in waiting if built.issuperset(test.make)]
                for test in self.startable(ready, [other for other, _, _ in running.values()]):
                    waiting.remove(test)
                    process = self._start(test)
                    running[process.pid] = test, process, time.monotonic()
                    announce(test)
                if not running:
                    return
                pid, status, usage = os.wait4(-1, 0)
                test, process, began = running.pop(pid)
                process.returncode = os.waitstatus_to_exitcode(status)
                state = state_of(process.returncode, self.log_of(test).read_text(errors="replace"))
                if isinstance(test, Build) and state == "passed":
                    built.add(test.name)
                report(test, Outcome(state, time.monotonic() - began, usage.ru_utime + usage.ru_stime, self.log_of(test)))
        finally:
            for _, process, _ in running.values():
                process.terminate()
            for _, process, _ in running.values():
                process.wait()

    def _load(self, test: Test) -> float:
        cpu_seconds, seconds = cost_of(test, self._costs)
        return self._cores if test.alone else max(cpu_seconds / seconds, test.min_load, LOAD_MIN)

    def log_of(self, test: Test) -> Path:
        return self._directory / "logs" / f"{test.name}.log"

    def _start(self, test: Test) -> subprocess.Popen[bytes]:
        self.log_of(test).parent.mkdir(parents=True, exist_ok=True)
        environment = {name: value for name, value in os.environ.items() if name not in HIDDEN} | test.env
        niceness, directory = (BUILD_NICENESS, self._root) if isinstance(test, Build) else (BACKGROUND_NICENESS, self._directory)
        supervisor = [sys.executable, "-S", Path(__file__).with_name("supervise.py"), str(niceness * test.background), str(test.timeout)]
        with self.log_of(test).open("wb") as log:
            return subprocess.Popen([*supervisor, *test.command], cwd=directory, env=environment, stdin=subprocess.DEVNULL,
                                    stdout=log, stderr=log, start_new_session=True)
