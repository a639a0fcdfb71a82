"""The measured CPU time and duration of tests, which costs.txt keeps for the scheduler."""

from __future__ import annotations

from pathlib import Path

from spec import Test

FILE = Path(__file__).with_suffix(".txt")
HEADER = "# CPU seconds, elapsed seconds, test. make test-costs rewrites this file from the latest results.\n"
# In the levels of CI, a test that is shorter than this needs no line. Each other test gets one, and is taken to be long until then.
RECORDED_SECONDS = 3
SHORT, LONG = (1.5, 3.0), (150.0, 300.0)
Costs = dict[str, tuple[float, float]]


def read() -> Costs:
    rows = (line.split() for line in FILE.read_text().splitlines() if not line.startswith("#"))
    return {name: (float(cpu_seconds), float(seconds)) for cpu_seconds, seconds, name in rows}


def is_in_ci(test: Test) -> bool:
    return test.level in ("test", "ci")


def cost_of(test: Test, costs: Costs) -> tuple[float, float]:
    """A case that runs with another build costs about what it does with the development build."""
    repeats_ci = test.case.startswith("test_") and not test.name.startswith("e2e/")
    return costs.get(test.name) or costs.get("e2e/" + test.name.partition("/")[2], SHORT if is_in_ci(test) or repeats_ci else LONG)


def worth_recording(tests: list[Test], measured: Costs) -> Costs:
    """The duration of a background test depends on its neighbours, so its CPU time replaces it."""
    costs = {}
    for test in tests:
        if test.name in measured:
            cpu_seconds, seconds = measured[test.name]
            seconds = cpu_seconds if test.background else seconds
            if seconds >= RECORDED_SECONDS or not is_in_ci(test):
                costs[test.name] = cpu_seconds, max(seconds, 1)
    return costs


def write(tests: list[Test], measured: Costs) -> int:
    """Returns the number of lines."""
    costs = worth_recording(tests, read() | measured)
    FILE.write_text(HEADER + "".join(f"{costs[name][0]:6.1f} {costs[name][1]:4.0f} {name}\n" for name in sorted(costs)))
    return len(costs)
