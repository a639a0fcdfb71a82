"""A Patronus cluster, usually of three nodes: plain HTTP on loopback, or TLS at any addresses."""

from __future__ import annotations

import functools
import json
import os
import secrets
import shutil
import subprocess
import sys
import time
from pathlib import Path
from typing import Optional, Sequence

from interruption import BenchError
from systems import Answer, Cluster, Node, Place, Write, free_ports, loopback_places

# systems has put their folder on the path.
from certificates import Authority as Authority
from founding import node_settings, setup_token_of

ROOT = Path(__file__).resolve().parent.parent
ADMIN_EMAIL = "bench@example.org"
JSON_BODY = {"Content-Type": "application/json"}
WRITTEN = (200, 201, 204)
PASSWORD_SECONDS = 30  # to hash one takes long on purpose, and far longer while the machine is busy


def find_binary(name: str, variable: str, remedy: str = "run `make`") -> str:
    """The program that the environment variable names, or build-release/NAME."""
    path = os.environ.get(variable) or str(ROOT / "build-release" / name)
    found = shutil.which(path)
    if not found:
        raise BenchError(f"{path} is missing: {remedy}, or name another one in {variable}")
    return str(Path(found).resolve())


@functools.cache
def from_harness(call: str) -> str:
    """Installs programs as the end-to-end tests do, whose modules can't be imported beside the benchmarks' own."""
    done = subprocess.run([sys.executable, "-B", "-c", f"import offsite; print(offsite.{call})"], cwd=ROOT / "tests/e2e/harness",
                          stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        raise BenchError(f"the installation has failed: {call}")
    return done.stdout.splitlines()[-1]


class Patronus(Cluster):
    """If nodes require a token, creates an administrator and logs in, unless a login or a header is given."""

    name = "patronus"

    def __init__(self, binary: str, directory: Path, extra_environment: Sequence[str] = (),
                 login: Optional[str] = None, headers: Sequence[str] = (), places: Optional[list[Place]] = None,
                 authority: Optional[Authority] = None) -> None:
        super().__init__()
        self.given_headers = list(headers)
        self.headers = list(headers)
        self.email, _, self.password = login.partition(":") if login else ("", "", "")
        self.token = ""
        self.renew_at = float("inf")
        self.context = authority.client_context() if authority else None
        places = places or loopback_places()
        names = [f"n{i + 1}" for i in range(len(places))]
        inherited = {key: value for key, value in os.environ.items() if not key.startswith("PATRONUS_")}
        peers = {name: place.peer for name, place in zip(names, places)}
        common = {} if authority else {"PATRONUS_CLUSTER_SECRET": secrets.token_hex(32)}
        for name, place in zip(names, places):
            data = directory / name
            if authority:
                authority.issue(name, "--name", place.host)
            environment = (inherited | common | node_settings(name, place.client, peers, data, authority)
                           | self.extra(extra_environment, name, data))
            self.nodes.append(Node(name, [binary], environment, directory / f"{name}.log", place.inside))
            self.addresses.append(place.client)

    @staticmethod
    def extra(settings: Sequence[str], name: str, data: Path) -> dict[str, str]:
        """Parses KEY=VALUE settings and replaces {id}, {data} and {port} (a free port) for each node."""
        result = {}
        for setting in settings:
            key, equals, value = setting.partition("=")
            if not equals:
                raise BenchError(f"--patronus-env {setting}: KEY=VALUE is wanted")
            if "{port}" in value:
                value = value.replace("{port}", str(free_ports(1)[0]))
            result[key] = value.replace("{id}", name).replace("{data}", str(data))
        return result

    def is_ready(self, address: str) -> bool:
        answer = self.ask(address, "GET", "/health/ready")
        return answer is not None and answer.status == 200

    def find_leader(self) -> Optional[str]:
        for address in self.addresses:
            answer = self.ask(address, "GET", "/health/leader")
            if answer is not None and answer.status == 200:
                return address
        return None

    def is_settled(self) -> bool:
        answers = [self.ask(address, "GET", "/health/ready") for address in self.addresses]
        if any(answer is None or answer.status != 200 for answer in answers):
            return False
        seen = {(answer.headers["X-Patronus-Leader"], answer.headers["X-Patronus-Revision"]) for answer in answers
                if answer is not None}
        return len(seen) == 1 and self.find_leader() is not None

    def write_request(self, key: str, value: bytes) -> Write:
        self.renew_login()
        return Write("PUT", f"/api/v1/state/bench/{key}", value, self.header_fields())

    def header_fields(self) -> dict[str, str]:
        return dict(line.split(": ", 1) for line in self.headers) | {"Content-Type": "application/octet-stream"}

    # Accounts.

    def prepare(self) -> None:
        if self.email:
            self.log_in()
        answer = self.first_write()
        if answer is not None and answer.status == 401 and not self.headers:
            self.make_administrator()
            self.log_in()
            answer = self.first_write()
        if answer is not None and answer.status in (401, 403):
            raise BenchError("patronus asks for another token: see --patronus-login, --patronus-header and "
                             "--patronus-env")
        if answer is None or answer.status not in WRITTEN:
            raise BenchError(f"patronus refuses a first write: {answer}")

    def first_write(self) -> Optional[Answer]:
        return self.ask(self.addresses[0], "PUT", "/api/v1/state/bench/first", b"x", self.header_fields())

    def setup_token(self) -> Optional[str]:
        return next(filter(None, map(setup_token_of, self.nodes)), None)

    def make_administrator(self) -> None:
        self.wait_for("a setup token in a node's log", lambda: self.setup_token() is not None, 10)
        self.email, self.password = ADMIN_EMAIL, secrets.token_urlsafe(24)
        body = {"email": self.email, "name": "Benchmark", "password": self.password}
        answer = self.ask(self.addresses[0], "POST", "/api/v1/auth/init-admin", json.dumps(body).encode(),
                          JSON_BODY | {"Authorization": f"Setup {self.setup_token()}"}, PASSWORD_SECONDS)
        if answer is None or answer.status != 201:
            raise BenchError(f"patronus: cannot make an administrator: {answer}")

    def renew_login(self) -> None:
        if time.monotonic() > self.renew_at:
            self.log_in()

    def log_in(self) -> None:
        body = json.dumps({"email": self.email, "password": self.password}).encode()
        answer = self.ask(self.find_leader() or self.addresses[0], "POST", "/api/v1/auth/login", body, JSON_BODY,
                          PASSWORD_SECONDS)
        if answer is None or answer.status != 200:
            raise BenchError(f"patronus: cannot log in as {self.email}: {answer}")
        fields = answer.json()
        self.token = fields["access_token"]
        self.renew_at = time.monotonic() + fields.get("expires_in", 900) / 2
        self.headers = self.given_headers + [f"Authorization: Bearer {self.token}"]
