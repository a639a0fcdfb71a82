#!/usr/bin/env python3
"""Each shipped scenario holds for many seeds, and fails without the protection that it shows. The manual lists the statements
that the program knows, its example holds, and the options for single runs work with a scenario.
The arguments are the simulator, and the number of seeds for which each scenario must hold."""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

FOLDER = Path(__file__).resolve().parents[2] / "sim" / "scenarios"
MUTANT_SEEDS = "1..200"

# For each file, a mutant and a part of the violation that it causes.
MUTANTS = {
    "clone-exits": ("trust-callers", "expect copy is down"),
    "clone-majority": ("trust-callers", "durable before commit"),
    "database-corruption": ("ignore-incarnation", "is wrongly told"),
    "event-history": None,
    "leader-failure": ("no-random-timeout", "expect one of rest leads"),
    "network-partition": ("vouch-for-ever", "responds 200"),
    "raft-figure-8": ("commit-old-term", "expect no node has x = 1 for"),
    "renumbering": ("trust-callers", "expect copy is down"),
    "rollback-detected": ("trust-old-disk", "has set the disk aside"),
    "rollback-loses-writes": ("ignore-log-reports", "expect all report a contradiction"),
    "rollback-recovered": ("forget-commit", "has given up committed entries"),
    "rollback-with-witness": None,  # no single mutant lets a node with a shorter log win here
    "split-brain": ("no-check-quorum", "does not lead"),
    "total-failure": ("bootstrap-with-majority", "expect no node leads"),
}


def run(status: int, *arguments: object) -> str:
    done = subprocess.run([sys.argv[1], *map(str, arguments)], capture_output=True, text=True, check=False)
    said = done.stdout + done.stderr
    assert done.returncode == status, f"{arguments}: exit code {done.returncode}, not {status}\n{said[-2000:]}"
    return said


def shipped_files(count: int) -> None:
    assert sorted(one.stem for one in FOLDER.glob("*.scenario")) == sorted(MUTANTS)
    for name, mutant in MUTANTS.items():
        scenario = ("--scenario", FOLDER / f"{name}.scenario")
        assert f"{count} seeds, 0 violations" in run(0, *scenario, "--seeds", f"1..{count}", "--jobs", 2)
        if mutant:
            said = run(1, *scenario, "--seeds", MUTANT_SEEDS, "--mutant", mutant[0], "--stop-at-first")
            assert mutant[1] in said, said
        print(f"{name} holds" + (f", and fails with {mutant[0]}" if mutant else ""), flush=True)


def manual(directory: Path) -> None:
    text = (FOLDER / "README.md").read_text()
    assert run(0, "--statements").strip() in text, "paste the output of --statements into the manual"
    assert all(f"({name}.scenario)" in text for name in MUTANTS)
    example = directory / "example.scenario"
    example.write_text(re.findall(r"```text\n(.*?)```", text, re.S)[0])
    said = run(0, "--scenario", example)
    assert "line 2   write greeting" in said and "all expectations hold (2)" in said, said
    run(0, "--scenario", example, "--seeds", "1..20")


def single_runs(directory: Path) -> None:
    file = directory / "wrong.scenario"
    file.write_text("crash n1\nexpect n1 is ready within 1s\n")
    violation = f"{file}:2: expect n1 is ready within 1s: still not so after 1s; n1 is down"
    assert violation in run(1, "--scenario", file, "--seeds", "3..4", "--keep-failures", directory)
    assert violation in run(1, "--scenario", file, "--tape", directory / "seed-3.tape", "--html", directory / "page",
                            "--trace", directory / "trace")
    assert violation in (directory / "page").read_text() and "is killed" in (directory / "trace").read_text()
    assert "\n0 decisions of" in run(1, "--scenario", file, "--minimise", directory / "tape")
    assert violation in run(1, "--scenario", file, "--tape", directory / "tape")

    file.write_text("\ncarsh n1\n")
    assert f'{file}:2: no statement begins with "carsh"; did you mean "crash"?' in run(2, "--scenario", file)
    file.write_text("#" * 65_537)
    assert "at most 65536 bytes" in run(2, "--scenario", file)
    assert "No such file" in run(2, "--scenario", directory / "missing")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        manual(Path(scratch))
        single_runs(Path(scratch))
    shipped_files(int(sys.argv[2]))
