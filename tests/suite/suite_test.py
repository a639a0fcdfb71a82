#!/usr/bin/env python3
"""Every test is in the suite, at the level that its needs allow, and run.py continues where it stopped."""

import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import costs
from catalogue import BUILDS, UNSANITIZED_FILES, Group, add_finds, add_hunt, all_tests, unit_files
from run import builds_for
from scheduler import BUILD_NICENESS, Scheduler
from scripts import SCRIPTS
from spec import HUNT, LEVELS, ROOT, Test, build

# Why a test may be left to make test-full. The time that it takes is no reason.
REASONS = {"packages", "containers", "thread-sanitizer", "arm64", "earlier-releases", "conda-forge", "all-mutants", "more-input",
           "fuzzing"}
# Prints the cases that unittest itself finds in the modules.
LIST_CASES = """import sys, unittest
for module in sys.argv[1:]:
    print(*(case.id() for cases in unittest.defaultTestLoader.loadTestsFromName(module) for case in cases))
"""


class Catalogue(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.tests = all_tests()

    def test_names_are_unique(self):
        names = [test.name for test in self.tests]
        self.assertCountEqual(names, set(names))

    def test_each_test_of_the_last_level_names_its_reason(self):
        self.assertEqual({(test.level, test.reason) for test in self.tests},
                         {("test", ""), ("ci", ""), (HUNT, ""), *(("full", reason) for reason in REASONS)})

    def test_more_input_goes_to_a_script_of_a_lower_level(self):
        lower = {word for test in self.tests if test.level in ("test", "ci") for word in test.command}
        for test in self.tests:
            if test.reason == "more-input":
                self.assertEqual({word for word in test.command if word.endswith(".py")} - lower, set(), test.name)

    def test_properties_have_fixed_seeds(self):
        for test in self.tests:
            if test.command[-1].startswith("--gtest_filter"):
                self.assertIn("seed=", test.env["RC_PARAMS"], test.name)

    def test_the_seed_of_a_hunt_changes_only_the_hunt(self):
        with mock.patch.dict(os.environ, HUNT_SEED="7777"):
            changed = {other.name for test, other in zip(self.tests, all_tests()) if test != other}
        self.assertEqual(changed, {test.name for test in self.tests if test.level == HUNT and not re.match("hunt/(fuzz|soak)", test.name)})

    def test_a_find_repeats_what_the_hunt_ran(self):
        hunt, found = Group([], HUNT), Group([], "full")
        add_hunt(hunt, 77)
        add_finds(found, "# none\nstaging_test 77  # why\n\nstorm 77\nlong 78\n")
        for test in found.tests[:2]:
            self.assertIn((test.command, test.env), [(other.command, other.env) for other in hunt.tests])
        self.assertEqual(found.tests[2].command[1:], ["--seeds", "78..78", "--jobs", "1", "--long"])

    def test_both_kinds_of_make_test_run_the_same_cases_once(self):
        plain, sanitized = ([(Path(test.command[0]).name, test.command[1], test.env["RC_PARAMS"]) for test in self.tests
                             if test.level in ("test", "ci") and "--gtest_filter" in test.command[-1] and test.asan in (None, asan)]
                            for asan in (False, True))
        self.assertCountEqual(sanitized, plain)
        self.assertEqual(len(set(sanitized)), len(unit_files()) + 1)
        self.assertLessEqual(set(UNSANITIZED_FILES), {file.name for file in unit_files()})

    def test_ci_compiles_the_unit_tests_only_with_the_sanitizers(self):
        tests = [test for test in self.tests if test.level in ("test", "ci") and test.asan is not False]
        self.assertEqual({"build-asan", "build-tests"} & {one.name for one in builds_for(tests, BUILDS)}, {"build-asan"})

    def test_each_needed_build_is_a_target_and_follows_those_that_it_needs(self):
        names = [one.name for one in BUILDS]
        self.assertLessEqual({target for test in self.tests for target in test.make}, set(names))
        self.assertLessEqual(set(names), set(re.findall(r"^([\w-]+):", (ROOT / "Makefile").read_text(), re.MULTILINE)))
        for place, one in enumerate(BUILDS):
            self.assertLessEqual(set(one.make), set(names[:place]), one.name)

    def test_no_two_end_to_end_modules_have_one_name(self):
        names = [path.name for path in ROOT.glob("tests/e2e/*/*.py")]
        self.assertCountEqual(names, set(names))

    def test_each_script_is_run(self):
        words = {word for test in self.tests for word in test.command}
        for pattern in ("test_*.py", "full_*.py", "*_test.py"):
            for path in (ROOT / "tests").rglob(pattern):
                self.assertTrue(str(path) in words or "__main__" not in path.read_text(), f"{path} is not in the suite")

    def test_each_case_that_unittest_finds_is_run(self):
        with tempfile.NamedTemporaryFile("w", suffix=".py") as script:
            print(LIST_CASES, file=script, flush=True)
            modules = [name for name in SCRIPTS if name.startswith(("test_", "full_"))]
            cases = subprocess.check_output([ROOT / "tests/e2e/run.py", script.name, *modules], text=True).split()
        self.assertGreater(len(cases), len(modules))
        parts = {(f"{Path(test.command[-2]).stem}.{test.command[-1]}", test.level == "full") for test in self.tests if ":" in test.name}
        self.assertEqual([case for case in cases
                          if not {(name, case.startswith("full_")) for name in (case, case.rpartition(".")[0])} & parts], [])

    def test_a_change_outdates_only_the_tests_that_depend_on_it(self):
        samples = {"unit/quorum_test", "sim/swarm", "e2e/failover", "e2e/procedures", "e2e/pages", "fuzz/json"}
        end_to_end = {name for name in samples if name.startswith("e2e/")}
        for file, expected in {"core/raft/log.cpp": samples, "CMakePresets.json": samples, "bench/cluster.py": set(),
                               "io/programs/patronusctl/main.cpp": end_to_end, "tests/e2e/harness/ports.py": end_to_end,
                               "deploy/haproxy/haproxy.cfg": end_to_end, "tests/e2e/web/pages_case.py": {"e2e/pages"},
                               "tests/core/raft/quorum_test.cpp": {"unit/quorum_test"}, "fuzz/json_fuzz.cpp": {"fuzz/json"},
                               "deploy/docs/guides/upgrade.md": {"e2e/procedures"}}.items():
            self.assertTrue((ROOT / file).exists(), file)
            self.assertEqual({test.name.split(":")[0] for test in self.tests if re.match(test.inputs, file)} & samples, expected, file)


class Scheduling(unittest.TestCase):
    scheduler = Scheduler(2, {"light": (3, 10), "heavy": (12, 10), "huge": (30, 10)}, Path(), Path())
    light, heavy, huge = (Test(name, [], "ci") for name in ("light", "heavy", "huge"))

    def test_measured_loads_must_fit_the_machine(self):
        self.assertTrue(self.scheduler.may_start(self.light, [self.light] * 4))
        self.assertTrue(self.scheduler.may_start(self.heavy, [self.light]))
        self.assertFalse(self.scheduler.may_start(self.heavy, [self.light] * 2))
        self.assertTrue(self.scheduler.may_start(self.huge, []))

    def test_each_core_has_one_background_test_beside_the_others(self):
        background = Test("heavy", [], "ci", background=True)
        self.assertTrue(self.scheduler.may_start(background, [self.huge, background]))
        self.assertFalse(self.scheduler.may_start(background, [background] * 2))
        self.assertTrue(self.scheduler.may_start(self.huge, [background] * 2))

    def test_exclusions(self):
        alone, locked = Test("light", [], "ci", alone=True), Test("light", [], "ci", lock="ports")
        case = Test("light", [], "ci", case="test_failover.Failover")
        for test, running in ((alone, self.light), (self.light, alone), (locked, locked), (case, case), (build("one"), build("other"))):
            self.assertFalse(self.scheduler.may_start(test, [running]))

    def test_a_build_waits_for_no_test_and_holds_up_none_with_timeouts(self):
        background = Test("heavy", [], "ci", background=True)
        self.assertTrue(self.scheduler.may_start(build("one"), [self.huge, background, background]))
        self.assertTrue(self.scheduler.may_start(self.huge, [build("one"), background]))
        self.assertFalse(self.scheduler.may_start(background, [build("one"), background]))

    def test_a_build_with_timeouts_gets_the_next_free_place(self):
        training, background = build("train", lock="", background=False, min_load=1), Test("heavy", [], "ci", background=True)
        self.assertEqual(self.scheduler.startable([training, self.light, background], [self.heavy]), [background])
        self.assertEqual(self.scheduler.startable([training, self.light], [self.light]), [training, self.light])


class Costs(unittest.TestCase):
    def test_an_unknown_test_outside_ci_counts_as_long(self):
        self.assertEqual([costs.cost_of(Test("new/one", [], level), {}) for level in (*LEVELS, HUNT)], [costs.SHORT] * 2 + [costs.LONG] * 2)

    def test_a_case_with_another_build_costs_what_it_does_in_ci(self):
        again = Test("release/tls:Https", [], "full", case="test_tls.Https")
        self.assertEqual([costs.cost_of(again, known) for known in ({"e2e/tls:Https": (1, 9)}, {})], [(1, 9), costs.SHORT])

    def test_only_short_tests_of_ci_get_no_line(self):
        tests = [Test("short", [], "ci"), Test("long", [], "ci"), Test("full", [], "full"), Test("starved", [], "full", background=True)]
        with tempfile.NamedTemporaryFile() as file, mock.patch.object(costs, "FILE", Path(file.name)):
            costs.write(tests, {"short": (0.1, 0.2), "long": (1, 9), "full": (0.1, 0.2), "deleted": (5, 5)})
            costs.write(tests, {"starved": (20, 900)})
            self.assertEqual(costs.read(), {"long": (1, 9), "full": (0.1, 1), "starved": (20, 20)})


# Each test notes that it ran, and then does what the file of its name in build/ says.
SMALL_SUITE = """import os, pathlib, sys, run, spec
os.environ["RUNNER"] = str(os.getpid())
tests = [spec.Test(f"of_{level}", ["sh", "-c", f"echo {level} >> ../ran; . ../{level}"], level, make=(f"for-{level}",),
                   inputs=f"Makefile|{level}") for level in spec.LEVELS]
builds = [spec.build("for-test"), spec.build("for-ci"), spec.build("first", "for-ci"), spec.build("for-full", "first")]
sys.exit(run.main(pathlib.Path(sys.argv.pop(1)), builds, tests))
"""
UNTIL = "timeout 300 sh -c 'until {}; do sleep 0.02; done'"


class Continuing(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="patronus-suite-")))
        subprocess.run(["git", "init", "-q"], cwd=self.root, check=True)
        self.write(".gitignore", "build\n")
        self.write("Makefile", "for-test for-ci first for-full:\n\techo $@ >> build/built; [ ! -e build/$@ ] || . build/$@\n")
        for level in LEVELS:
            self.write(f"build/{level}", "true")

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def run_suite(self, *options, runs, code=0):
        self.write("build/ran", "")
        self.write("build/built", "")
        done = subprocess.run(["env", "--default-signal=INT", sys.executable, "-c", SMALL_SUITE, self.root, *LEVELS, *options],
                              cwd=Path(__file__).parent, capture_output=True, text=True, env={**os.environ, "CI": "", "JOBS": "2"})
        self.assertEqual((sorted(self.words_in("ran")), done.returncode), (sorted(runs.split()), code), done.stdout + done.stderr)
        return done.stdout

    def words_in(self, name):
        return (self.root / "build" / name).read_text().split()

    def test_builds_and_tests_of_all_levels_overlap(self):
        self.write("build/test", UNTIL.format("grep -q full ../ran"))
        self.write("build/for-full", UNTIL.format("grep -q ci build/ran"))
        self.run_suite(runs="test ci full")
        self.assertEqual(self.words_in("built"), ["for-test", "for-ci", "first", "for-full"])

    def test_a_build_has_a_lower_priority_than_a_test(self):
        self.write("build/for-ci", "nice > build/niceness")
        self.write("build/ci", "nice >> ../niceness")
        self.run_suite("--only", "of_ci", runs="ci")
        self.assertEqual(list(map(int, self.words_in("niceness"))), [min(os.nice(0) + BUILD_NICENESS, 19), os.nice(0)])

    def test_only_needed_builds_run_and_none_after_a_failed_one(self):
        self.write("build/first", "echo no such header; false")
        self.assertIn("no such header", self.run_suite("--only", "of_full", runs="", code=1))
        self.assertEqual(self.words_in("built"), ["for-ci", "first"])

    def test_only_what_has_not_passed_runs_again(self):
        self.write("build/ci", "false")
        self.write("build/for-full", "false")
        self.assertIn("Passed (1):\n  of_test\nFailed (1):\n  of_ci\nNot run (1):\n  of_full\n", self.run_suite(runs="test ci", code=1))
        self.write("build/ci", "true")
        (self.root / "build/for-full").unlink()
        self.assertIn("3 passed, 0 failed", self.run_suite("--resume", runs="ci full"))
        self.run_suite(runs="test ci full")

    def test_an_interrupted_run_lists_the_rest_and_continues(self):
        self.write("build/ci", UNTIL.format("grep -q of_test results.json") + "; kill -INT $RUNNER; exec tail -f /dev/null")
        self.write("build/first", "exec tail -f /dev/null")
        self.assertIn("Not run (2):\n  of_ci of_full\n", self.run_suite(runs="test ci", code=1))
        self.write("build/ci", "true")
        self.write("build/first", "true")
        self.run_suite("--resume", runs="ci full")

    def test_results_of_other_inputs_count_only_on_request(self):
        self.run_suite("--only", "of_ci", runs="ci")
        self.write("ci.cpp", "")
        self.assertIn("Passed before their inputs changed (1):\n  of_ci\n", self.run_suite("--resume", "--keep", runs="test full"))
        self.run_suite("--resume", runs="ci")

    def test_a_result_outlasts_a_change_of_other_files(self):
        self.run_suite(runs="test ci full")
        self.write("full.cpp", "")
        self.run_suite("--resume", runs="full")

    def test_a_skipped_test_has_not_passed(self):
        for level, skip in zip(LEVELS, ("exit 77", "echo 'OK (skipped=1)'", "echo '[  SKIPPED ] 1 test'")):
            self.write(f"build/{level}", skip)
        self.assertIn("0 passed, 0 failed, 3 skipped", self.run_suite(runs="test ci full", code=1))

    def test_a_crash_and_an_empty_filter_fail(self):
        self.write("build/test", "kill -KILL $$")
        self.write("build/ci", "echo '[==========] 0 tests from 0 test suites ran.'")
        self.assertIn("1 passed, 2 failed", self.run_suite(runs="test ci full", code=1))

    def test_a_test_that_times_out_fails_whatever_its_exit_code(self):
        self.write("build/ci", "trap 'exit 0' TERM; kill -ALRM $PPID; while :; do :; done")
        self.assertIn("ERROR: timed out", self.run_suite(runs="test ci full", code=1))

    def test_a_selection_of_nothing_is_refused(self):
        self.run_suite("--only", "misspelt", runs="", code=2)


if __name__ == "__main__":
    unittest.main()
