"""Waiting for conditions: the tests never sleep for a fixed time and hope."""

from __future__ import annotations

import time
from typing import Callable, Optional, TypeVar

from client import Unreachable

T = TypeVar("T")

POLL_SECONDS = 0.02
# A long wait polls less often, since each look takes processor time from the other tests.
POLL_SECONDS_MAX = 0.2
# After this time a test takes it that something will never happen, also with a sanitizer or on a loaded machine. It is
# shorter than the longest election timeout, so that a test can show that something doesn't wait for that timeout.
DEADLINE_SECONDS = 50.0


def wait_for(what: str, condition: Callable[[], Optional[T]], seconds: float = DEADLINE_SECONDS) -> T:
    """Polls until the condition gives something true, and returns that; a node that does not answer is not yet."""
    began = time.monotonic()
    while True:
        last: object
        try:
            seen = condition()
            if seen:
                return seen
            last = seen
        except Unreachable as error:
            last = error
        if time.monotonic() > began + seconds:
            raise AssertionError(f"waited {time.monotonic() - began:.1f} s for {what}; last seen: {last!r}")
        time.sleep(min(POLL_SECONDS + (time.monotonic() - began) / 20, POLL_SECONDS_MAX))


def holds_for(what: str, condition: Callable[[], bool], seconds: float) -> int:
    """Polls for some time that something stays true; returns how often it was seen. For what must never happen
    there is no condition to wait for: too short a time could only miss a fault, never invent one."""
    end = time.monotonic() + seconds
    seen = 0
    while time.monotonic() < end:
        if not condition():
            raise AssertionError(f"{what}: did not hold after {seconds - (end - time.monotonic()):.2f} s")
        seen += 1
        time.sleep(min(max(POLL_SECONDS, seconds / 200), POLL_SECONDS_MAX))
    return seen
