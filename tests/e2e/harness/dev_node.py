"""patronusd --dev, as a user starts it: in a directory and with a home of its own, and without any setting."""

from __future__ import annotations

import os
import re
import signal
import subprocess
from pathlib import Path
from typing import Any, Mapping, Optional, Sequence

from client import Client
from cluster import binary
from confirmation import confirmed
from waiting import DEADLINE_SECONDS, wait_for


class User:
    """Runs the programs of one directory. `process` has further arguments for subprocess, such as the user."""

    def __init__(self, home: Path, programs: Optional[Path] = None, **process: Any) -> None:
        self.home = home
        self.temporary = home / "tmp"
        self.temporary.mkdir(exist_ok=True)
        self.temporary.chmod(0o777)
        self.programs = programs or binary().parent
        self.environment = {"HOME": str(home), "TMPDIR": str(self.temporary), "PATH": "/nowhere"}
        self.process = {"cwd": home, "stdin": subprocess.DEVNULL, **process}

    def run(self, program: str, *arguments: str, **environment: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([str(self.programs / program), *confirmed(arguments)], env={**self.environment, **environment},
                              capture_output=True, text=True, timeout=DEADLINE_SECONDS, check=False, **self.process)

    def ctl(self, *arguments: str, **environment: str) -> str:
        done = self.run("patronusctl", *arguments, **environment)
        assert done.returncode == 0, f"patronusctl {arguments}: {done.stderr}"
        return done.stdout


class DevNode:
    """Started by the constructor, and ended when the `with` block is left."""

    started = 0

    def __init__(self, user: User, arguments: Sequence[str] = (), environment: Optional[Mapping[str, str]] = None) -> None:
        DevNode.started += 1
        self.output = user.home / f"output-{DevNode.started}"
        with self.output.open("wb") as output:
            self.process = subprocess.Popen([str(user.programs / "patronusd"), "--dev", *arguments], stdout=output, stderr=output,
                                            env={**user.environment, **(environment or {})}, start_new_session=True, **user.process)

    def __enter__(self) -> DevNode:
        try:
            wait_for("the welcome", self._has_welcomed)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        if self.process.poll() is None:
            self.stop()

    def _has_welcomed(self) -> bool:
        assert self.process.poll() is None, f"it has ended: {self.text()}"
        return "Ctrl-C" in self.text()

    def text(self) -> str:
        return self.output.read_text()

    def printed(self, name: str) -> str:
        found = re.search(rf"^  {name} +(.*)$", self.text(), re.MULTILINE)
        assert found, f"{name} is not in: {self.text()}"
        return found[1]

    def port(self, name: str = "dashboard") -> int:
        return int(self.printed(name).rsplit(":", 1)[1])

    def client(self) -> Client:
        return Client(self.port(), None)

    def child(self) -> int:
        return int(subprocess.run(["pgrep", "-P", str(self.process.pid)], capture_output=True, check=True).stdout)

    def stop(self) -> int:
        """Ctrl-C, which a terminal sends to the whole process group."""
        os.killpg(self.process.pid, signal.SIGINT)
        return self.process.wait(DEADLINE_SECONDS)


def takes_a_write(user: User) -> None:
    with DevNode(user) as node:
        user.ctl("state", "put", "demo", "greeting", "hello")
        assert user.ctl("state", "get", "demo", "greeting") == "hello"
        assert node.stop() == 0, node.text()
