"""The real HAProxy in front of nodes that are played."""

from __future__ import annotations

import shutil
import tempfile
from pathlib import Path
from typing import Mapping, Optional, Sequence

from case import Case
from certificates import Authority
from client import Answer
from fake_node import FakeNode
from haproxy import SERVER_COOKIE, FrontClient, HAProxy
from ports import Ports

NAMES = ("dashboard1", "dashboard2", "dashboard3")


class PlayedCase(Case):
    names: Sequence[str] = NAMES

    def setUp(self) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="patronus-e2e-"))
        self.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)
        self.ports = Ports()
        self.addCleanup(self.ports.release)
        self.authority = Authority(self.directory / "tls")
        for name in self.names:
            self.authority.issue(name)
        self.nodes: list[FakeNode] = []

    def play(self, front: Optional[Mapping[str, str]] = None, shows: Optional[Mapping[str, str]] = None,
             played: Optional[int] = None) -> HAProxy:
        """Starts the nodes, or the first ones alone, and HAProxy; `shows` exchanges certificates."""
        names = self.names[:played]
        for name in names:
            self.nodes.append(FakeNode(name, self.ports.take(), self.authority, (shows or {}).get(name)))
            self.addCleanup(self.nodes[-1].close)
        self.front = HAProxy(self.authority, [node.address for node in self.nodes], self.ports, settings=front)
        self.addCleanup(self.front.close)
        self.front.start()
        self.front.wait_states({name: "UP" for name in names if name not in (shows or {})})
        return self.front

    def sticking_to(self, node: FakeNode) -> FrontClient:
        client = self.front.client()
        client.cookies[SERVER_COOKIE] = node.name
        return client

    def headers_told(self, answer: Answer) -> dict[str, list[str]]:
        told: dict[str, list[str]] = {}
        for name, value in self.assert_status(answer, 200).json()["headers"]:
            told.setdefault(name.lower(), []).append(value)
        return told
