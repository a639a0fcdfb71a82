"""A command under `patronusctl lock run` runs as it does without, and never without the lock."""

from __future__ import annotations

import contextlib
import json
import os
import pty
import select
import shlex
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any, Iterator

from case import SharedClusterCase, main
from certificates import patronusctl
from cluster import clean_environment
from operators import CONFLICT
from waiting import wait_for

# All that a program inherits.
DESCRIBE = """
import json, os, resource, sys
status = dict(line.split(":", 1) for line in open("/proc/self/status"))
print(json.dumps([sys.argv[1:], [status[name] for name in ("Umask", "SigBlk", "SigIgn")], sorted(os.listdir("/proc/self/fd")),
                  resource.getrlimit(resource.RLIMIT_CORE), os.getpgrp(), os.getsid(0)]))
"""
COUNT_SIGNALS = """
import signal
wanted = {signal.SIGINT, signal.SIGUSR1, signal.SIGWINCH, signal.SIGRTMIN}
signal.pthread_sigmask(signal.SIG_BLOCK, wanted)
print("runs", flush=True)
while (number := signal.sigwait(wanted)) != signal.SIGWINCH:
    print(int(number), flush=True)
"""


def state_of(pid: int) -> str:
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0]
    except (FileNotFoundError, ProcessLookupError):
        return "Z"


class LockRun(SharedClusterCase):
    def setUp(self) -> None:
        home = tempfile.TemporaryDirectory(prefix="patronus-e2e-")
        self.addCleanup(home.cleanup)
        self.node = self.cluster.nodes[0]
        self.name = self._testMethodName[5:30]
        self.settings = clean_environment({"HOME": home.name, "PATRONUS_TOKEN": str(self.node.token), "PS1": "$ ", "TERM": "dumb"})
        self.locked = [str(patronusctl()), "lock", "run", f"jobs/{self.name}", "--endpoint", f"http://{self.node.address}",
                       "--ttl", "5s", "--"]

    @contextlib.contextmanager
    def running(self, *command: str) -> Iterator[Any]:
        with subprocess.Popen([*self.locked, *command], env=self.settings, text=True, stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, process_group=0) as run:
            try:
                yield run
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(run.pid, signal.SIGKILL)

    def holder(self) -> Any:
        return next((one for one in self.node.ask("GET", "/api/v1/locks/jobs").json()["items"] if one["name"] == self.name), None)

    def test_the_command_inherits_everything(self) -> None:
        def prepare() -> None:
            os.umask(0o027)
            signal.signal(signal.SIGHUP, signal.SIG_IGN)
            signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGUSR2})
            os.close(0)

        arguments = ["[0-9]", '["a","b"]', "[]", "", "{}", "%%", "++", "--", "--ttl=", "a,b", " x "]
        with open(os.devnull) as extra:
            plain, locked = (json.loads(subprocess.run(
                [*before, sys.executable, "-c", DESCRIBE, *arguments], env=self.settings, capture_output=True, check=True,
                pass_fds=[extra.fileno()], preexec_fn=prepare).stdout) for before in ([], self.locked))
        self.assertEqual(locked, plain)

    def test_it_ends_as_the_command_does(self) -> None:
        for command, code in ((["sh", "-c", "exit 42"], 42), (["sh", "-c", "kill -INT $$"], -signal.SIGINT),
                              (["/no/such/program"], 127), (["/etc/passwd"], 126)):
            done = subprocess.run([*self.locked, *command], env=self.settings, capture_output=True, check=False)
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertIsNone(self.holder())

    def test_a_signal_arrives_once(self) -> None:
        with self.running(sys.executable, "-c", COUNT_SIGNALS) as run:
            self.assertEqual(run.stdout.readline(), "runs\n")
            # The kernel merges no real-time signals, so a second one would show.
            for send in (os.kill, os.killpg):
                for number in (signal.SIGINT, signal.SIGUSR1, signal.SIGRTMIN):
                    send(run.pid, number)
                    self.assertEqual(run.stdout.readline(), f"{number}\n")
            run.send_signal(signal.SIGWINCH)
            self.assertEqual(run.communicate(timeout=30), ("", ""))

    def test_a_stopped_job_keeps_its_lock(self) -> None:
        with self.running("sh", "-c", "echo $$; read line; echo $line") as run:
            job = int(run.stdout.readline())
            os.killpg(run.pid, signal.SIGTSTP)
            wait_for("both to stop", lambda: state_of(job) == state_of(run.pid) == "T")
            refused = self.node.post(f"/api/v1/locks/jobs/{self.name}", {"ttl_seconds": 60, "wait_seconds": 6})
            self.assertEqual(self.assert_problem(refused, 409)["code"], "lock_held")
            os.killpg(run.pid, signal.SIGCONT)
            self.assertEqual(run.communicate("goes on\n", timeout=30), ("goes on\n", ""))

    def test_nothing_outlives_the_lock(self) -> None:
        """Also what has left the process group, as timeout does."""
        script = "timeout 1000 sh -c 'trap \"\" TERM; echo $$; exec sleep 1000' & wait"
        for end in ("kill", "release"):
            with self.running("sh", "-c", script) as run:
                job = int(run.stdout.readline())
                if end == "kill":
                    run.kill()
                else:
                    self.node.ask("DELETE", f"/api/v1/locks/jobs/{self.name}?fencing_token={self.holder()['fencing_token']}")
                    self.assertEqual(run.wait(30), CONFLICT)
                wait_for("the job to end", lambda job=job: state_of(job) == "Z")
                wait_for("the lock to be free", lambda: self.holder() is None)

    def test_at_a_terminal(self) -> None:
        """A prompt on /dev/tty in a pipeline, Ctrl-Z, and fg."""
        shell, terminal = pty.fork()
        if shell == 0:
            os.execvpe("bash", ["bash", "--norc", "--noediting", "-i"], self.settings)
        self.addCleanup(os.waitpid, shell, 0)
        self.addCleanup(os.close, terminal)
        seen = bytearray()

        def expect(typed: str, text: str) -> None:
            seen.clear()
            os.write(terminal, typed.encode())

            def shows() -> bool:
                if select.select([terminal], [], [], 0.1)[0]:
                    seen.extend(os.read(terminal, 4096))
                return text.encode() in seen
            wait_for(f"the terminal to show {text!r}", shows)

        job = ["sh", "-c", "echo asks-$((1+1)) >/dev/tty; read word </dev/tty; echo got-$word"]
        expect(shlex.join([*self.locked, *job]) + " </dev/null | cat\n", "asks-2")
        expect("\x1a", "Stopped")
        expect("echo free-$((2+2))\n", "free-4")
        expect("fg\nyes\n", "got-yes")


if __name__ == "__main__":
    main()
