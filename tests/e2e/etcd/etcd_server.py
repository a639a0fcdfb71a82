"""The real etcd, to compare with."""

from __future__ import annotations

import shutil
import tempfile
from pathlib import Path
from typing import Optional

from client import Client
from offsite import Program
from ports import Ports
from waiting import wait_for


class EtcdCluster:
    """Members that keep their data in a directory of their own."""

    def __init__(self, size: int = 1, *flags: str) -> None:
        self._flags = flags
        self._ports = Ports()
        self.directory = Path(tempfile.mkdtemp(prefix="patronus-etcd-"))
        self.members = [Client(self._ports.take()) for _ in range(size)]
        self._peers = [self._ports.take() for _ in range(size)]
        self.programs: list[Program] = []

    def start_member(self, number: int) -> Program:
        initial = ",".join(f"e{other}=http://127.0.0.1:{port}" for other, port in enumerate(self._peers))
        client_url, peer_url = f"http://127.0.0.1:{self.members[number].port}", f"http://127.0.0.1:{self._peers[number]}"
        return Program(
            ["etcd", "--name", f"e{number}", "--data-dir", str(self.directory / f"e{number}"), "--listen-client-urls", client_url,
             "--advertise-client-urls", client_url, "--listen-peer-urls", peer_url, "--initial-advertise-peer-urls", peer_url,
             "--initial-cluster", initial, *self._flags], {}, self.directory / f"e{number}.log")

    def __enter__(self) -> EtcdCluster:
        self.programs = [self.start_member(number) for number in range(len(self.members))]
        try:
            for member in self.members:
                wait_for("etcd to serve", lambda one=member: one.ask("GET", "/health", timeout=2).status == 200)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: Optional[object]) -> None:
        for program in self.programs:
            program.kill()
        self._ports.release()
        shutil.rmtree(self.directory, ignore_errors=True)

    def leader(self) -> Program:
        """The process of the member that leads."""
        for member, program in zip(self.members, self.programs):
            if program.alive():
                status = member.post("/v3/maintenance/status", {}).json()
                if status.get("leader") == status["header"]["member_id"]:
                    return program
        raise AssertionError("no member leads")
