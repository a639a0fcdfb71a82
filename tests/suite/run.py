#!/usr/bin/env python3
"""Runs the tests of these levels and the builds that they need, and lists what passed, failed, was skipped and didn't run. Each result
is stored at once, so that a run can be stopped and continued. Exit code 1 if a chosen test failed or didn't run."""

from __future__ import annotations

import argparse
import os
import re
import sys
import textwrap
from pathlib import Path

import costs
from catalogue import BUILDS, all_tests
from failures import LINES_EACH, reasons
from results import Results
from scheduler import Outcome, Scheduler
from spec import HUNT, LEVELS, ROOT, Build, Test


def builds_for(tests: list[Test], builds: list[Build]) -> list[Build]:
    """Each of the builds comes after those that it needs."""
    targets = {target for test in tests for target in test.make}
    for build in reversed(builds):
        if build.name in targets:
            targets.update(build.make)
    return [build for build in builds if build.name in targets]


class Runner:
    def __init__(self, root: Path, directory: Path, results: Results, known: costs.Costs) -> None:
        self._root = root
        self._results = results
        self._scheduler = Scheduler(int(os.environ.get("JOBS") or len(os.sched_getaffinity(0))), known, root, directory)
        self._done = self._total = 0
        self.reasons = ""  # of failures and skips, for the end of the output

    def run(self, builds: list[Build], tests: list[Test]) -> None:
        self._total = len(tests)
        self._scheduler.run(builds_for(tests, builds), tests, self._announce, self._report)

    def _announce(self, test: Test) -> None:
        if isinstance(test, Build):
            print(f"make {test.name} has started; its output is in {self._scheduler.log_of(test).relative_to(self._root)}", flush=True)

    def _report(self, test: Test, outcome: Outcome) -> None:
        times = f"{outcome.seconds:.1f} s, CPU {outcome.cpu_seconds:.1f} s"
        if isinstance(test, Build):
            verdict = "is done" if outcome.state == "passed" else "failed, so the tests that need it don't run"
            print(f"make {test.name} {verdict} ({times})", flush=True)
        else:
            self._results.record(test, outcome)
            self._done += 1
            print(f"[{self._done}/{self._total}] {outcome.state} {test.name} ({times})", flush=True)
        if outcome.state != "passed":
            output = outcome.log.read_text(errors="replace")
            if outcome.state == "failed":
                print(output, flush=True)
            self.reasons += f"\n{test.name} {outcome.state}; its output is in {outcome.log.relative_to(self._root)}\n"
            self.reasons += "".join(f"  {line[:400]}\n" for line in reasons(output)[:LINES_EACH])


def print_summary(tests: list[Test], results: Results, lists_passed: bool) -> None:
    passed, failed, skipped, unreached = ([test for test in tests if results.state(test) == state]
                                          for state in ("passed", "failed", "skipped", "not run"))
    lists = {"Passed": [test for test in passed if lists_passed and not results.is_outdated(test)],
             "Passed before their inputs changed": [test for test in passed if results.is_outdated(test)],
             "Failed": failed,
             "Skipped, wholly or in part, for something that this machine lacks": skipped,
             "Not run": unreached}
    for title, listed in lists.items():
        if listed:
            # A script's name stands for all of its cases.
            partial = {name.split(":")[0] for name in {test.name for test in tests} - {test.name for test in listed}}
            names = dict.fromkeys(test.name if (script := test.name.split(":")[0]) in partial else script for test in listed)
            print(f"{title} ({len(listed)}):\n" + textwrap.indent(textwrap.fill(" ".join(names), 120, break_long_words=False), "  "))
    print(f"{len(passed)} passed, {len(failed)} failed, {len(skipped) + len(unreached)} skipped")


def main(root: Path, builds: list[Build], catalogue: list[Test]) -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("levels", nargs="+", choices=(*LEVELS, HUNT))
    parser.add_argument("--asan", action="store_true", help="take the unit tests with the sanitizers; the level full has both kinds")
    parser.add_argument("--only", default="", metavar="REGEX", help="run the tests whose name or reason matches")
    parser.add_argument("--resume", action="store_true", help="leave out the tests that have passed on the same inputs")
    parser.add_argument("--keep", action="store_true", help="also count the results whose inputs have changed")
    parser.add_argument("--list", action="store_true", help="only print the names of the chosen tests")
    parser.add_argument("--record-costs", action="store_true", help="only write the times of the latest results to costs.txt")
    arguments = parser.parse_args()
    try:
        only = re.compile(arguments.only)
    except re.error as error:
        parser.error(f"'{arguments.only}' is not a regular expression: {error}")
    is_full = "full" in arguments.levels
    tests = [test for test in catalogue if test.level in arguments.levels and (is_full or test.asan in (None, arguments.asan))]
    chosen = [test for test in tests if only.search(test.name) or (test.reason and only.search(test.reason))]
    if not chosen:
        parser.error(f"no test matches '{arguments.only}'; tests/suite/run.py {' '.join(arguments.levels)} --list prints the names")
    if arguments.list:
        print("\n".join(test.name for test in chosen))
        return 0

    directory = root / "build/suite"
    directory.mkdir(parents=True, exist_ok=True)
    results = Results(root, directory / "results.json", arguments.keep)
    if arguments.record_costs:
        print(f"Recorded the costs of {costs.write(catalogue, results.costs())} tests in tests/suite/costs.txt")
        return 0
    due = [test for test in chosen if not arguments.resume or results.state(test) != "passed"]
    if len(due) < len(chosen):
        print(f"{len(chosen) - len(due)} of {len(chosen)} tests have passed already; FRESH=1 runs them again.", flush=True)
    recorded = costs.read()
    # Where costs.txt has no line, this checkout's latest run may know better than a guess.
    runner = Runner(root, directory, results, costs.worth_recording(due, results.costs()) | recorded)
    results.forget(due)
    try:
        runner.run(builds, due)
    except KeyboardInterrupt:
        print("\nThe run was interrupted.")
    print(runner.reasons)
    if unrecorded := [test for test in due if results.state(test) == "passed" and not costs.is_in_ci(test) and test.name not in recorded]:
        print(f"tests/suite/costs.txt lacks {len(unrecorded)} of these tests; make test-costs records them.")
    print_summary(tests if is_full else chosen, results, lists_passed=is_full)
    # make test must work for a contributor without root.
    is_strict = is_full or os.environ.get("CI") == "true"
    unpassed = [test for test in chosen if results.state(test) != "passed"]
    return 0 if all(results.state(test) == "skipped" and (test.may_skip or not is_strict) for test in unpassed) else 1


if __name__ == "__main__":
    sys.exit(main(ROOT, BUILDS, all_tests()))
