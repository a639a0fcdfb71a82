#!/usr/bin/env python3
"""Builds what the tests of these levels need, runs them with ctest, and lists what passed, failed and didn't run. Each result is
stored at once, so that a run can be stopped and continued. Exit code 1 if a chosen test failed or didn't run."""

from __future__ import annotations

import argparse
import hashlib
import json
import os
import re
import subprocess
import sys
import textwrap
import time
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
LEVELS = ("test", "ci", "full")
# Tests that compute run first. Tests that wait for real processes then have the machine to themselves.
TESTS_PER_PROCESSOR = {"computes": 1, "waits": 3}
TIMEOUT_SECONDS = 1800
RESULT_LINE = re.compile(r" *\d+/\d+ Test +#\d+: (\S+) [ .*]*(\w+).* ([\d.]+) sec$")
STATES = {"Passed": "passed", "Skipped": "skipped"}


@dataclass
class Test:
    number: int
    name: str
    command: list[str]
    labels: list[str]

    def values(self, kind: str) -> list[str]:
        return [label.removeprefix(f"{kind}:") for label in self.labels if label.startswith(f"{kind}:")]


def list_tests(root: Path, directory: Path) -> list[Test]:
    """Configures the suite in `directory`."""
    subprocess.run(["cmake", "-G", "Ninja", "-S", root / "tests/suite", "-B", directory], check=True, stdout=subprocess.DEVNULL)
    listed = json.loads(subprocess.check_output(["ctest", "--show-only=json-v1"], cwd=directory))["tests"]
    return [Test(number, test["name"], test.get("command", []),
                 next((one["value"] for one in test["properties"] if one["name"] == "LABELS"), []))
            for number, test in enumerate(listed, 1)]


def digest_of_sources(root: Path) -> str:
    listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=root, capture_output=True,
                            check=False)
    if listed.returncode != 0:
        return f"unknown at {time.time()}"
    digest = hashlib.sha256(os.environ.get("PATRONUSD", "").encode())
    for name in sorted(listed.stdout.split(b"\0")):
        if (path := root / os.fsdecode(name)).is_file():
            digest.update(name + hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()


class Results:
    """The latest result of each test, with the sources that it ran on."""

    def __init__(self, path: Path, sources: str, keeps_outdated: bool) -> None:
        self._path = path
        self._sources = sources
        self._keeps_outdated = keeps_outdated
        self._all = json.loads(path.read_text()) if path.exists() else {}

    def is_outdated(self, name: str) -> bool:
        return name in self._all and self._all[name]["sources"] != self._sources

    def state(self, name: str) -> str:
        counts = name in self._all and (self._keeps_outdated or not self.is_outdated(name))
        return self._all[name]["state"] if counts else "not run"

    def record(self, name: str, state: str, seconds: float) -> None:
        self._all[name] = {"state": state, "seconds": seconds, "sources": self._sources}
        self._save()

    def forget(self, tests: list[Test]) -> None:
        for test in tests:
            self._all.pop(test.name, None)
        self._save()

    def _save(self) -> None:
        draft = self._path.with_suffix(".new")
        draft.write_text(json.dumps(self._all, indent=1))
        draft.replace(self._path)


class Runner:
    def __init__(self, root: Path, directory: Path, results: Results) -> None:
        self._root = root
        self._directory = directory
        self._results = results
        self._is_built: dict[str, bool] = {}
        self.reasons = ""  # of the failures, for the end of the output

    def run(self, tests: list[Test]) -> None:
        ready = [test for test in tests if all(self._build(target) for target in test.values("make"))]
        processors = int(os.environ.get("JOBS") or len(os.sched_getaffinity(0)))
        for phase, share in TESTS_PER_PROCESSOR.items():
            if chosen := [test for test in ready if phase in test.values("phase")]:
                self._ctest(chosen, share * processors)

    def _build(self, target: str) -> bool:
        if target not in self._is_built:
            began = time.monotonic()
            self._is_built[target] = subprocess.run(["make", "--no-print-directory", target], cwd=self._root, check=False).returncode == 0
            print(f"make {target} took {time.monotonic() - began:.0f} s", flush=True)
            if not self._is_built[target]:
                self.reasons += f"\nmake {target} failed, so the tests that need it didn't run.\n"
        return self._is_built[target]

    def _ctest(self, tests: list[Test], jobs: int) -> None:
        names = {test.name for test in tests}
        command = ["ctest", "-I", "0,0,0," + ",".join(str(test.number) for test in tests), "-j", str(jobs), "--output-on-failure",
                   "--no-label-summary", "--timeout", str(TIMEOUT_SECONDS)]
        # Some tests call make, and must not inherit options such as FRESH=1. A progress bar would replace the lines that are read here.
        hidden = ("MAKEFLAGS", "MAKELEVEL", "FRESH", "CTEST_PROGRESS_OUTPUT")
        environment = {name: value for name, value in os.environ.items() if name not in hidden}
        with subprocess.Popen(command, cwd=self._directory, env=environment, stdout=subprocess.PIPE, text=True, errors="replace") as ctest:
            for line in ctest.stdout:
                if (result := RESULT_LINE.match(line)) and result[1] in names:
                    self._results.record(result[1], STATES.get(result[2], "failed"), float(result[3]))
                print(line, end="", flush=True)
        if ctest.returncode > 0:
            log = self._directory / "Testing/Temporary/LastTest.log"
            self.reasons += subprocess.check_output([sys.executable, HERE.parent / "failures.py", log], text=True)


def print_summary(tests: list[Test], results: Results, lists_passed: bool) -> None:
    passed, failed, skipped, unreached = ([test.name for test in tests if results.state(test.name) == state]
                                          for state in ("passed", "failed", "skipped", "not run"))
    outdated = [name for name in passed if results.is_outdated(name)]
    lists = {"Passed": [name for name in passed if name not in outdated and lists_passed],
             "Passed before the sources changed": outdated,
             "Failed": failed,
             "Skipped, wholly or in part, for lack of a program or of root": skipped,
             "Not run": unreached}
    for title, names in lists.items():
        if names:
            print(f"{title} ({len(names)}):\n" + textwrap.indent(textwrap.fill(" ".join(names), 120), "  "))
    print(f"{len(passed)} passed, {len(failed)} failed, {len(skipped) + len(unreached)} skipped")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("levels", nargs="+", choices=LEVELS)
    parser.add_argument("--only", default="", metavar="REGEX", help="run the tests whose name or reason matches")
    parser.add_argument("--resume", action="store_true", help="leave out the tests that have passed on these sources")
    parser.add_argument("--keep", action="store_true", help="also count the results from before a change of the sources")
    parser.add_argument("--root", type=Path, default=HERE.parents[1], help="the checkout (this one)")
    arguments = parser.parse_args()
    try:
        only = re.compile(arguments.only)
    except re.error as error:
        parser.error(f"'{arguments.only}' is not a regular expression: {error}")
    directory = arguments.root / "build/suite"
    tests = [test for test in list_tests(arguments.root, directory) if set(test.values("level")) & set(arguments.levels)]
    chosen = [test for test in tests if any(only.search(word) for word in (test.name, *test.values("needs")))]
    if not chosen:
        parser.error(f"no test matches '{arguments.only}'; ctest --test-dir build/suite -N lists the names")

    results = Results(directory / "results.json", digest_of_sources(arguments.root), arguments.keep)
    due = [test for test in chosen if not arguments.resume or results.state(test.name) != "passed"]
    if len(due) < len(chosen):
        print(f"{len(chosen) - len(due)} of {len(chosen)} tests have passed already; FRESH=1 runs them again.", flush=True)
    results.forget(due)
    runner = Runner(arguments.root, directory, results)
    try:
        for level in LEVELS:
            of_level = [test for test in due if level in test.values("level")]
            # One reason at a time, so that the first results don't wait for all builds.
            for reason in dict.fromkeys(tuple(test.values("needs")) for test in of_level):
                runner.run([test for test in of_level if tuple(test.values("needs")) == reason])
    except KeyboardInterrupt:
        print("\nThe run was interrupted.")
    print(runner.reasons)
    is_full = "full" in arguments.levels
    print_summary(tests if is_full else chosen, results, lists_passed=is_full)
    # make test must work for a contributor without root.
    accepted = ("passed",) if is_full or os.environ.get("CI") == "true" else ("passed", "skipped")
    return 0 if all(results.state(test.name) in accepted for test in chosen) else 1


if __name__ == "__main__":
    sys.exit(main())
