#!/usr/bin/env python3
"""A planted fault is made small: the tape that is left has few decisions, fails by the same checker, and gives the same
run every time. The runs are bounded here; without a bound less is left.

With the argument `interrupted`: a search that a signal ends leaves such a tape too."""

import re
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

# Found within a few seeds each, in different parts of the program. Neither needs a particular frame to be lost or doubled.
MUTANTS = {"leader-counts-undurable": 20, "expire-early": 100}  # and how many decisions may be left

SEEDS = 16
RUNS = 1000


def run(sim: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sim, *arguments], capture_output=True, text=True, check=False)


def smallest(sim: str, mutant: str, directory: str) -> tuple[str, str]:
    """Of the seeds that fail the one whose world has decided least, and what fires there: which seeds fail is chance, and a
    large world takes long. Its tape is left in the directory, under the seed's name, without the decisions about frames if it fails
    without them. Other failures come last: nearly every edit of their tape shifts the frames, so the minimiser can remove little."""
    found = run(sim, "--mutant", mutant, "--seeds", f"1..{SEEDS}", "--jobs", "1", "--check-every", "0")
    seeds: list[tuple[str, str]] = re.findall(r"^seed (\d+): (\w+)", found.stderr, re.M)
    assert seeds, f"{mutant} is not found within {SEEDS} seeds"

    def difficulty(seed: str, checker: str) -> tuple[bool, int, str, str]:
        tape = Path(directory) / seed
        run(sim, "--mutant", mutant, "--seed", seed, "--keep-tape", str(tape))
        whole = tape.read_text()
        lines = [line for line in whole.splitlines(keepends=True) if not line.startswith(("network ", "latency "))]
        tape.write_text("".join(lines))
        fired = re.findall(r"violation: (\w+)", run(sim, "--mutant", mutant, "--tape", str(tape)).stdout)
        if not fired:
            tape.write_text(whole)
        return not fired, len(lines), seed, fired[0] if fired else checker

    return min(difficulty(*one) for one in seeds)[2:]


def interrupted(sim: str) -> None:
    mutant = ("--mutant", "leader-counts-undurable")
    found = run(sim, *mutant, "--seeds", f"1..{SEEDS}", "--stop-at-first", "--check-every", "0")
    seed, checker = re.findall(r"^seed (\d+): (\w+)", found.stderr, re.M)[0]
    for ending in (signal.SIGINT, signal.SIGTERM):
        with tempfile.TemporaryDirectory() as directory:
            tape = Path(directory) / "tape"
            with subprocess.Popen([sim, *mutant, "--seed", seed, "--minimise", str(tape)], text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as search:
                # The whole tape is written before the search begins.
                while not tape.exists() and search.poll() is None:
                    time.sleep(0.002)
                search.send_signal(ending)
                said = search.communicate()[0]
            assert search.returncode == 1 and "interrupted" in said, (search.returncode, said)
            left = int(re.findall(r"(\d+) decisions of \d+ are left", said)[0])
            assert len(re.findall(r" \d+ \d+$", tape.read_text(), re.M)) == left, said
            assert f"violation: {checker}" in run(sim, *mutant, "--tape", str(tape)).stdout
            print(f"{ending.name}: a tape with {left} decisions is left, and fails in the same way")


def main() -> int:
    sim = sys.argv[1]
    if sys.argv[2:] == ["interrupted"]:
        interrupted(sim)
        return 0
    wrong = 0
    for mutant, decisions_max in MUTANTS.items():
        with tempfile.TemporaryDirectory() as directory:
            seed, checker = smallest(sim, mutant, directory)
            tape = str(Path(directory) / "tape")
            made = run(sim, "--mutant", mutant, "--tape", str(Path(directory) / seed), "--minimise", tape, "--runs", str(RUNS))
            left, before, runs = (int(n) for n in re.findall(
                r"(\d+) decisions of (\d+) are left after (\d+) runs", made.stdout)[0])
            again = [run(sim, "--mutant", mutant, "--tape", tape) for _ in range(2)]
            hashes = {re.findall(r"trace hash (\d+)", one.stdout)[0] for one in again}
            fires = all(f"violation: {checker}" in one.stdout for one in again)
            good = left < decisions_max and fires and len(hashes) == 1
            wrong += not good
            print(f"{mutant}: seed {seed}, {before} decisions, {left} are left after {runs} runs"
                  f"{'' if good else ' WRONG: ' + made.stdout + again[0].stdout}", flush=True)
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
