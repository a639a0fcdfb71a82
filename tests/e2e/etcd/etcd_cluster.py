"""Three nodes that serve etcd's gRPC API, HAProxy in front of them, and etcdctl."""

from __future__ import annotations

import base64
import json
import subprocess
from pathlib import Path
from typing import Any, Mapping, Optional, Sequence

from balanced import BalancedCluster
from cluster import clean_environment
from offsite import Program
from operators import Operator
from ports import Ports


class GrpcCluster(BalancedCluster):
    """`etcd_port` is HAProxy's, `node_ports` are those of the nodes."""

    def __init__(self, election_timeout: str = "1s", proxied: bool = False, more_front: Optional[Mapping[str, str]] = None) -> None:
        ports = Ports()
        self.etcd_port = ports.take()
        self.node_ports = [ports.take() for _ in range(3)]
        self._etcd_ports = ports
        front = {f"FRONT_ETCD_NODE{number}": f"127.0.0.1:{port}" for number, port in enumerate(self.node_ports, 1)}
        super().__init__(election_timeout, drain_grace="1s", proxied=proxied,
                         front={"FRONT_ETCD": f"127.0.0.1:{self.etcd_port}", **front, **(more_front or {})})
        for node, port in zip(self.nodes, self.node_ports):
            node.environment["PATRONUS_ETCD_ADDR"] = f"127.0.0.1:{port}"
        self.operator = Operator(self, self.directory)

    def close(self, failed: bool = False) -> None:
        super().close(failed)
        self._etcd_ports.release()

    @property
    def ca(self) -> Path:
        assert self.authority is not None
        return self.authority.certificate

    def ctl(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return self.operator.run(*self.operator.flags(self.running()), *arguments, PATRONUS_TOKEN=str(self.nodes[0].token))

    def add_token(self, name: str) -> dict[str, str]:
        """One with a namespace and a certificate of its own. Has its `id`, `token`, `certificate` and `key`."""
        made = self.ctl("token", "add", name, "--role", "operator", "--etcd", name, "-o", "json")
        files = self.ctl("token", "certificate", name, "--out", str(self.directory / name), "-o", "json")
        assert made.returncode == files.returncode == 0, made.stderr + files.stderr
        return {**json.loads(files.stdout), **json.loads(made.stdout)}

    def fill(self, token: dict[str, str], values: Mapping[bytes, bytes]) -> None:
        """Faster than etcdctl."""
        puts = [{"request_put": {"key": base64.b64encode(key).decode(), "value": base64.b64encode(value).decode()}}
                for key, value in values.items()]
        for first in range(0, len(puts), 128):
            self.by_json(token, "kv/txn", {"success": puts[first:first + 128]})

    def by_json(self, token: dict[str, str], path: str, message: object) -> Any:
        response = self.running()[0].post("/v3/" + path, message, {"Authorization": token["token"]})
        assert response.status == 200, response.text()
        return response.json()

    def etcdctl(self, token: dict[str, str], ports: Optional[Sequence[int]] = None) -> Etcdctl:
        endpoints = ",".join(f"https://127.0.0.1:{port}" for port in ports or [self.etcd_port])
        return Etcdctl(self.directory, "--endpoints", endpoints, "--cacert", str(self.ca),
                       "--cert", token["certificate"], "--key", token["key"])


class Etcdctl:
    def __init__(self, directory: Path, *flags: str) -> None:
        self._directory = directory
        self._command = ["etcdctl", "--command-timeout=50s", "--dial-timeout=20s", *flags]
        self._started = 0

    def run(self, *arguments: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run([*self._command, *arguments], env=clean_environment({}), input=stdin, capture_output=True, text=True,
                              timeout=200, check=False)

    def __call__(self, *arguments: str, stdin: str = "") -> str:
        done = self.run(*arguments, stdin=stdin)
        assert done.returncode == 0, f"etcdctl {' '.join(arguments)}: {done.stdout}{done.stderr}"
        return done.stdout

    def revision(self) -> int:
        return int(json.loads(self("get", "none", "-w", "json"))["header"]["revision"])

    def start(self, *arguments: str) -> Program:
        self._started += 1
        return Program([*self._command, *arguments], {}, self._directory / f"etcdctl-{id(self)}-{self._started}.log")
