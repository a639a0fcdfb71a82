"""What the suite knows about a test, and about the builds that tests need."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LEVELS = ("test", "ci", "full")  # of the gate: make test, .ci/run and make test-full
HUNT = "hunt"  # the level of make hunt, which is no part of the gate
HOUR = 3600


@dataclass
class Test:
    name: str
    command: list[str]
    level: str  # the first level that runs it
    reason: str = ""  # why it is left to make test-full; suite_test.py knows the reasons that count
    make: tuple[str, ...] = ()  # the targets that it needs
    env: dict[str, str] = field(default_factory=dict)
    # A regular expression for the names of the files on which its result depends. By default, those are all files.
    inputs: str = ""
    asan: bool | None = None  # of a unit test that two builds have: whether this is the one with the sanitizers
    # It only computes and has no timeouts, so it can run on the CPU time that the other tests leave.
    background: bool = False
    alone: bool = False  # no other test with timeouts may run beside it
    lock: str = ""  # tests with the same lock run one after the other
    case: str = ""  # of an end-to-end test: its script and part
    min_load: float = 0  # in cores, where its measured average is too low
    may_skip: bool = False  # some of its cases need features of the kernel or the network, which nobody can install
    timeout: float = 1800


@dataclass
class Build(Test):
    """Scheduled like a test. Its name is a target of make."""


def build(target: str, *after: str, lock: str = "make", background: bool = True, min_load: float = 0) -> Build:
    """Builds share directories, and each uses all cores. So by default they run one after the other."""
    return Build(target, ["make", "--no-print-directory", target], "", make=after, lock=lock, background=background, min_load=min_load,
                 timeout=4 * HOUR)
