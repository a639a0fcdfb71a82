"""For all benchmarks: progress on stderr, and an orderly end, also after an error or a signal."""

from __future__ import annotations

import os
import signal
import sys
from pathlib import Path
from typing import Any, Callable, Optional, Protocol, TypeVar

SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
# deploy/deps.sh unpacks etcd, Redis and the other peers there.
UNPACKED = Path(__file__).resolve().parents[1] / "build-tools/bin"


class BenchError(Exception):
    """An error that ends the benchmark with a one-line message."""


class Interrupted(BaseException):
    """Replaces KeyboardInterrupt, after which subprocess.run() doesn't wait for its child."""


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def _on_signal(number: int, _frame: Any) -> None:
    raise Interrupted(signal.Signals(number).name)


def catch_signals() -> None:
    for number in SIGNALS:
        signal.signal(number, _on_signal)


def ignore_signals() -> None:
    """Ignores signals while the benchmark ends its processes."""
    for number in SIGNALS:
        signal.signal(number, signal.SIG_IGN)


class Benchmark(Protocol):
    def run(self) -> None: ...

    def stop(self) -> None: ...


B = TypeVar("B", bound=Benchmark)


def run_to_end(name: str, make: Callable[[], B]) -> B:
    """Returns the benchmark after it has run. Its processes are stopped whatever happens. If it fails, the program ends with exit
    code 1, after a signal with 130."""
    os.environ["PATH"] += f":{UNPACKED}"
    catch_signals()
    bench: Optional[B] = None
    try:
        bench = make()
        bench.run()
        return bench
    except BenchError as error:
        say(f"{name}: {error}")
        sys.exit(1)
    except Interrupted as why:
        say(f"{name}: {why}, ending the nodes")
        sys.exit(130)
    finally:
        ignore_signals()
        if bench is not None:
            bench.stop()
