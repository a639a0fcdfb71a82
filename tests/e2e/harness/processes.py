"""A server's process with its log. Tests and benchmarks start their nodes with this."""

from __future__ import annotations

import contextlib
import ctypes
import os
import resource
import signal
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Callable, ContextManager, Mapping, Optional, Sequence

from waiting import DEADLINE_SECONDS

PR_SET_PDEATHSIG = 1
TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")
_LIBC = ctypes.CDLL(None)  # Loaded before any fork: the child of a process with threads may not load anything.
# The kernel kills a process when the thread that started it ends (end_with_parent). This thread lasts as long as the program.
_STARTER = ThreadPoolExecutor(1)


def end_with_parent() -> None:
    """Runs in the child: it must not outlive its test or benchmark, even one that is killed."""
    _LIBC.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


class Process:
    def __init__(self, name: str, log: Path) -> None:
        self.name = name
        self.log = log
        self.files_max: Optional[int] = None  # that it may have open
        self.inside: Callable[[], ContextManager[None]] = contextlib.nullcontext  # the network namespace in which it starts
        self.process: Optional[subprocess.Popen[bytes]] = None
        self.paused = False
        log.parent.mkdir(parents=True, exist_ok=True)

    def __repr__(self) -> str:
        return self.name

    def spawn(self, command: Sequence[str], environment: Mapping[str, str], directory: Optional[Path] = None) -> None:
        assert not self.alive(), f"{self.name} runs already"
        if threading.current_thread() is threading.main_thread():
            self._spawn(command, environment, directory)
        else:
            _STARTER.submit(self._spawn, command, environment, directory).result()

    def _spawn(self, command: Sequence[str], environment: Mapping[str, str], directory: Optional[Path]) -> None:
        with self.log.open("ab") as log, self.inside():
            # In its own session, so that Ctrl-C reaches only this program, which then ends its processes.
            self.process = subprocess.Popen(command, env=environment, stdout=log, stderr=log, stdin=subprocess.DEVNULL, cwd=directory,
                                            start_new_session=True, preexec_fn=self._before_it_runs)

    def _before_it_runs(self) -> None:
        end_with_parent()
        if self.files_max is not None:
            resource.setrlimit(resource.RLIMIT_NOFILE, (self.files_max, self.files_max))

    def alive(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def signal(self, number: signal.Signals) -> None:
        assert self.process is not None and self.alive(), f"{self.name} does not run"
        self.process.send_signal(number)

    def kill(self) -> None:
        """kill -9. Returns as soon as the kernel has closed its files and sockets."""
        self.signal(signal.SIGKILL)
        self.wait_ended(None)

    def terminate(self) -> int:
        """SIGTERM, as a service manager does; returns the exit code."""
        self.signal(signal.SIGTERM)
        return self.wait_ended()

    def wait_ended(self, seconds: Optional[float] = DEADLINE_SECONDS) -> int:
        assert self.process is not None
        try:
            return self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"{self.name} has not ended within {seconds:.0f} s") from None
        finally:
            self.paused = False

    def pause(self) -> None:
        """SIGSTOP: the process and its connections stay, nothing moves."""
        self.signal(signal.SIGSTOP)
        self.paused = True

    def resume(self) -> None:
        self.signal(signal.SIGCONT)
        self.paused = False

    def log_lines(self) -> list[str]:
        return self.log.read_text(errors="replace").splitlines() if self.log.exists() else []

    def _proc(self, name: str) -> str:
        assert self.process is not None
        return Path(f"/proc/{self.process.pid}/{name}").read_text()

    def rss_mb(self) -> float:
        return int(self._proc("statm").split()[1]) * resource.getpagesize() / 2**20

    def cpu_seconds(self) -> float:
        fields = self._proc("stat").rpartition(")")[2].split()  # The program's name may contain spaces.
        return (int(fields[11]) + int(fields[12])) / TICKS_PER_SECOND
