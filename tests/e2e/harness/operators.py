"""People who operate a cluster with patronusctl."""

from __future__ import annotations

import json
import subprocess
import tempfile
from pathlib import Path
from typing import Any, Optional

from case import Case
from certificates import patronusctl
from cluster import Cluster, Node, clean_environment
from confirmation import confirmed

OK, ERROR, USAGE, DEGRADED, NO_QUORUM, NOT_ALLOWED, CONFLICT = range(7)


def run_at(nodes: list[Node], home: Path, *arguments: str, token: bool = True) -> subprocess.CompletedProcess[str]:
    """patronusctl with these nodes as its endpoints, as their administrator or as nobody."""
    flags = [flag for node in nodes for flag in ("--endpoint", f"http://{node.address}")]
    settings = {"HOME": str(home), **({"PATRONUS_TOKEN": str(nodes[0].token)} if token and nodes else {})}
    return subprocess.run([str(patronusctl()), *confirmed(arguments), *flags], env=clean_environment(settings), capture_output=True,
                          text=True, timeout=200, check=False, stdin=subprocess.DEVNULL)


class Operator:
    """Somebody with a home directory and a shell."""

    def __init__(self, cluster: Cluster, home: Path) -> None:
        self.home = home
        self.cluster = cluster

    @property
    def session(self) -> Path:
        return self.home / "state" / "patronusctl" / "session.json"

    def run(self, *arguments: str, stdin: bytes = b"", **environment: str) -> subprocess.CompletedProcess[str]:
        settings = {"HOME": str(self.home), "XDG_STATE_HOME": str(self.home / "state"), **environment}
        done = subprocess.run([str(patronusctl()), *confirmed(arguments)], env=clean_environment(settings), input=stdin,
                              capture_output=True, timeout=60, check=False, start_new_session=True)
        return subprocess.CompletedProcess(done.args, done.returncode, done.stdout.decode(), done.stderr.decode())

    def flags(self, nodes: Optional[list[Node]] = None) -> list[str]:
        """Where the cluster, or just these nodes of it, is reached."""
        scheme = "https" if self.cluster.authority else "http"
        flags = [flag for node in nodes or self.cluster.nodes for flag in ("--endpoint", f"{scheme}://{node.address}")]
        if self.cluster.authority is not None:
            flags += ["--ca", str(self.cluster.authority.certificate)]
        return flags


class Ctl(Case):
    def operator(self, cluster: Cluster) -> Operator:
        holder = tempfile.TemporaryDirectory(prefix="patronus-e2e-")
        self.addCleanup(holder.cleanup)
        return Operator(cluster, Path(holder.name))

    def ok(self, done: subprocess.CompletedProcess[str], code: int = OK) -> str:
        self.assertEqual(done.returncode, code, f"{done.args[1:]}: {done.stdout}{done.stderr}")
        # Whoever asked for the state is told it, whatever it is.
        if code not in (OK, DEGRADED) and done.args[1] not in ("status", "doctor"):
            self.assertRegex(done.stderr, r"\Apatronusctl: .+\n\Z", "one line that says why")
        return done.stdout

    def shown(self, done: subprocess.CompletedProcess[str], code: int = OK) -> Any:
        return json.loads(self.ok(done, code))
