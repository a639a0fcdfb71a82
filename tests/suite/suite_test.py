#!/usr/bin/env python3
"""Every test is in the suite, at the level that its needs allow, and run.py continues where it stopped."""

import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from run import HERE, LEVELS, list_tests

ROOT = HERE.parents[1]
# Why a test may be left to make test-full. The time that it takes is no reason.
REASONS = {"packages", "containers", "thread-sanitizer", "arm64", "earlier-releases", "conda-forge", "all-mutants", "soak", "fuzzing"}


class Levels(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        with tempfile.TemporaryDirectory(prefix="patronus-suite-") as directory:
            cls.tests = list_tests(ROOT, Path(directory))

    def test_each_test_has_one_level_and_one_phase(self):
        for test in self.tests:
            self.assertIn(test.values("level"), [[level] for level in LEVELS], test.name)
            self.assertIn(test.values("phase"), (["computes"], ["waits"]), test.name)

    def test_each_test_of_the_last_level_names_its_reason(self):
        last = [test for test in self.tests if test.values("level") == ["full"]]
        for test in last:
            self.assertIn(test.values("needs"), [[reason] for reason in sorted(REASONS)], test.name)
        self.assertEqual({test.values("needs")[0] for test in last}, REASONS)

    def test_a_soak_repeats_a_script_of_a_lower_level(self):
        lower = {word for test in self.tests if test.values("level") != ["full"] for word in test.command}
        for test in self.tests:
            if test.values("needs") == ["soak"]:
                self.assertEqual({word for word in test.command if word.endswith(".py")} - lower, set(), test.name)

    def test_no_two_end_to_end_modules_have_one_name(self):
        names = [path.name for path in ROOT.glob("tests/e2e/*/*.py")]
        self.assertCountEqual(names, set(names))

    def test_each_case_of_each_script_is_run(self):
        for pattern in ("test_*.py", "full_*.py", "*_test.py"):
            for path in (ROOT / "tests").rglob(pattern):
                filters = [word for test in self.tests if str(path) in test.command
                           for word in re.findall(r" -k (\S+)", " ".join(test.command)) or [""]]
                self.assertTrue(filters or "__main__" not in path.read_text(), f"{path} is not in the suite")
                for case in re.findall(r"^    def (test_\w+)", path.read_text(), re.MULTILINE):
                    self.assertTrue(any(word in case for word in filters), f"nothing runs {case} of {path}")


# Each test notes that it ran, and then does what the file of its name in build/ says.
SMALL_SUITE = """cmake_minimum_required(VERSION 3.25)
project(small LANGUAGES NONE)
enable_testing()
foreach(LEVEL test ci full)
  add_test(NAME of_${LEVEL} COMMAND sh -c "echo ${LEVEL} >> ../ran; . ../${LEVEL}")
  set_tests_properties(of_${LEVEL} PROPERTIES LABELS "level:${LEVEL};phase:waits;make:for-${LEVEL}" SKIP_RETURN_CODE 77)
endforeach()
"""


class Continuing(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="patronus-suite-")))
        subprocess.run(["git", "init", "-q"], cwd=self.root, check=True)
        self.write("tests/suite/CMakeLists.txt", SMALL_SUITE)
        self.write(".gitignore", "build\n")
        self.write("Makefile", "for-test for-ci for-full:\n\ttest ! -e build/broken-$@\n")
        for level in LEVELS:
            self.write(f"build/{level}", "true")

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def run_suite(self, *options, runs, code=0):
        self.write("build/ran", "")
        done = subprocess.run(["sh", "-c", 'RUNNER=$$ exec env --default-signal=INT "$@"', "sh", sys.executable, HERE / "run.py", *LEVELS,
                               "--root", self.root, *options], capture_output=True, text=True, check=False, env={**os.environ, "CI": ""})
        self.assertEqual(((self.root / "build/ran").read_text().split(), done.returncode), (runs.split(), code), done.stdout + done.stderr)
        return done.stdout

    def test_only_what_has_not_passed_runs_again(self):
        self.write("build/ci", "false")
        self.write("build/broken-for-full", "")
        self.assertIn("Passed (1):\n  of_test\nFailed (1):\n  of_ci\nNot run (1):\n  of_full\n", self.run_suite(runs="test ci", code=1))
        self.write("build/ci", "true")
        (self.root / "build/broken-for-full").unlink()
        self.assertIn("3 passed, 0 failed", self.run_suite("--resume", runs="ci full"))
        self.run_suite(runs="test ci full")

    def test_an_interrupted_run_lists_the_rest_and_continues(self):
        self.write("build/ci", "kill -INT $RUNNER; kill -KILL $PPID")
        self.assertIn("Not run (2):\n  of_ci of_full\n", self.run_suite(runs="test ci", code=1))
        self.write("build/ci", "true")
        self.run_suite("--resume", runs="ci full")

    def test_results_of_other_sources_count_only_on_request(self):
        self.run_suite("--only", "of_ci", runs="ci")
        self.write("new.cpp", "")
        self.assertIn("Passed before the sources changed (1):\n  of_ci\n", self.run_suite("--resume", "--keep", runs="test full"))
        self.run_suite("--resume", runs="ci")

    def test_a_skipped_test_has_not_passed(self):
        self.write("build/full", "exit 77")
        self.assertIn("2 passed, 0 failed, 1 skipped", self.run_suite(runs="test ci full", code=1))

    def test_a_selection_of_nothing_is_refused(self):
        self.run_suite("--only", "misspelt", runs="", code=2)


if __name__ == "__main__":
    unittest.main()
