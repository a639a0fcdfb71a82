"""Three nodes under attack by everything that attacks.py does, while an administrator reads, writes and logs in from
another address, and must be served throughout. For an hour: `make attack SECONDS=3600`."""

from __future__ import annotations

import argparse
import http.client
import json
import subprocess
import sys
import time
from pathlib import Path
from typing import Any, Optional

import peer_frames as peer
from attacks import TOKEN_SECONDS, connect
from client import Answer, Unreachable
from cluster import ADMIN, PASSWORD, Cluster, Node
from processes import end_with_parent
from waiting import DEADLINE_SECONDS, wait_for

FILES_MAX = 1_024  # that a node's process may open, as it is on many machines
# `make attack` has the machine to itself, so it also checks these figures. The test suite doesn't.
REQUEST_SECONDS = 5.0
LOGIN_SECONDS = 10.0
LOGIN_INTERVAL = 3.0
# deploy/docs/reference/accounts.md: ten failures for a user from one address, then one every 30 s. Each other node may answer one more.
GUESSES = 10 + 2
GUESS_SECONDS = 30.0
PROGRESS_SECONDS = 60.0
MEMORY_BYTES_MAX = 1_500_000_000
VALUE_BYTES = 1_000


class Served:
    """The administrator. Everything he asks for has to be answered while the attack goes on."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.requests = 0
        self.logins = 0
        self.longest = 0.0
        self.longest_login = 0.0
        self.reasons: set[str] = set()
        self._next_login = 0.0
        self._kept = [http.client.HTTPConnection("127.0.0.1", node.port, timeout=DEADLINE_SECONDS)
                      for node in cluster.nodes]

    def close(self) -> None:
        for kept in self._kept:
            kept.close()

    def round(self, number: int) -> None:
        """Through each node: a new connection writes and reads, one that is kept is still there."""
        for node, kept in zip(self.cluster.nodes, self._kept):
            value = f"{number}-{node}-".encode() + b"x" * VALUE_BYTES
            self._ask(node, "PUT", f"/api/v1/state/served/{node}", value, 200, 201)
            if self._ask(node, "GET", f"/api/v1/state/served/{node}", None, 200).body != value:
                raise AssertionError(f"{node} has another value than was written")
            self._check_ready(node)
            began = time.monotonic()
            kept.request("GET", "/health/live")
            if kept.getresponse().read() == b"" or kept.sock is None:
                raise AssertionError(f"{node} has closed a connection that is in use")
            self._note(time.monotonic() - began)
        if time.monotonic() > self._next_login:
            self._log_in(self.cluster.nodes[number % len(self.cluster.nodes)])

    def _ask(self, node: Node, method: str, path: str, body: Optional[bytes], *expected: int) -> Answer:
        answer = node.ask(method, path, body)
        if answer.status not in expected:
            raise AssertionError(f"{method} {path} of {node}: {answer}")
        self._note(answer.seconds)
        return answer

    def _note(self, seconds: float) -> None:
        self.requests += 1
        self.longest = max(self.longest, seconds)

    def _check_ready(self, node: Node) -> None:
        components = self._ask(node, "GET", "/health/ready?verbose", None, 200).json()["components"]
        self.reasons |= {str(one["reason"]) for one in components if one["name"] == "clients" and one.get("reason")}

    def _log_in(self, node: Node) -> None:
        answer = node.ask("POST", "/api/v1/auth/login", json.dumps({"email": ADMIN, "password": PASSWORD}).encode(),
                          {"Content-Type": "application/json"}, DEADLINE_SECONDS)
        if answer.status != 200:
            raise AssertionError(f"login at {node}: {answer}")
        for other in self.cluster.nodes:
            other.token = answer.json()["access_token"]
        self.logins += 1
        self.longest_login = max(self.longest_login, answer.seconds)
        self._next_login = time.monotonic() + LOGIN_INTERVAL


class Attackers:
    """attacks.py as a process of its own."""

    def __init__(self, cluster: Cluster, viewer: str, operator: str, removed: peer.Identity) -> None:
        targets = {"ports": [node.port for node in cluster.nodes], "peer_ports": [node.peer_port for node in cluster.nodes],
                   "viewer": viewer, "operator": operator, "victim": ADMIN, "password": PASSWORD,
                   "removed_name": removed.name, "removed_incarnation": removed.incarnation}
        program = [Path(__file__).parents[1] / "run.py", Path(__file__).with_name("attacks.py")]
        self._process = subprocess.Popen([sys.executable, *program, json.dumps(targets)], stdin=subprocess.PIPE,
                                         stdout=subprocess.PIPE, preexec_fn=end_with_parent)

    def __enter__(self) -> Attackers:
        return self

    def __exit__(self, *_error: object) -> None:
        if self._process.poll() is None:
            self._process.kill()
        self._process.communicate()

    def finish(self) -> dict[str, dict[str, int]]:
        output, _ = self._process.communicate(timeout=60)
        seen: dict[str, dict[str, int]] = json.loads(output)
        return seen


def make_user(cluster: Cluster, role: str) -> str:
    email = f"{role}@example.org"
    made = cluster.nodes[0].post("/api/v1/users", {"email": email, "name": role, "password": PASSWORD, "role": role})
    assert made.status == 201, str(made)
    return email


def remove_a_node(cluster: Cluster) -> peer.Identity:
    """Takes a fourth node in and out again; returns as whom it can still speak to the others."""
    node = cluster.new_node("n4")
    node.token = cluster.nodes[0].token
    node.start()
    wait_for(f"{node} to have a vote", node.is_ready)
    with connect(node.peer_port) as connection:
        identity = peer.meet(connection, peer.Identity("n5", 1, (0, 0)))
    assert identity is not None and identity.name == node.name, identity
    assert cluster.nodes[0].ask("DELETE", f"/api/v1/cluster/nodes/{node.name}?allow_rejoin=1").status == 200
    node.wait_ended()
    return identity


def resident_bytes(node: Node) -> int:
    assert node.process is not None
    status = Path(f"/proc/{node.process.pid}/status").read_text()
    return next(int(line.split()[1]) * 1024 for line in status.splitlines() if line.startswith("VmRSS:"))


def audit(cluster: Cluster, action: str) -> list[Any]:
    answer = cluster.nodes[0].ask("GET", f"/api/v1/audit?action={action}&limit=1000")
    assert answer.status == 200, str(answer)
    items: list[Any] = answer.json()["items"]
    return items


def run(seconds: float, checks_durations: bool = False) -> str:
    """Attacks for so long; returns what was seen, in a line. It is an error if the administrator was not served."""
    # Nothing here needs an election, so no noise of the machine shall cause one.
    cluster = Cluster(election_timeout="5s", heartbeat_interval="500ms", settings={"PATRONUS_TRUSTED_PROXIES": "127.0.0.9"})
    for node in cluster.nodes:
        node.files_max = FILES_MAX
    with cluster.start():
        viewer, operator = make_user(cluster, "viewer"), make_user(cluster, "operator")
        assert cluster.nodes[0].put("attack", "large", bytes(1_000_000)).status == 201
        removed = remove_a_node(cluster)
        term = cluster.nodes[0].status()["term"]
        served = Served(cluster)
        with Attackers(cluster, viewer, operator, removed) as attackers:
            began = time.monotonic()
            rounds = 0
            next_word = began + PROGRESS_SECONDS
            while time.monotonic() < began + seconds:
                served.round(rounds)
                if checks_durations:
                    assert served.longest <= REQUEST_SECONDS, f"a request took {served.longest:.1f} s"
                    assert served.longest_login <= LOGIN_SECONDS, f"a login took {served.longest_login:.1f} s"
                if time.monotonic() > next_word:
                    next_word += PROGRESS_SECONDS
                    print(f"  {time.monotonic() - began:.0f} s: {served.requests} requests within {served.longest:.2f} s, "
                          f"{served.logins} logins within {served.longest_login:.2f} s", flush=True)
                rounds += 1
                time.sleep(0.05)
            memory = max(resident_bytes(node) for node in cluster.nodes)
            took = time.monotonic() - began
            seen = attackers.finish()
            served.close()
        # Nothing that attacks calls for an election.
        terms = {node.status()["term"] for node in cluster.nodes}
        assert terms == {term}, f"the term was {term} and is {terms}"
        wait_for("all nodes to be ready", lambda: all(node.is_ready() for node in cluster.nodes))
        check(cluster, served, seen, took, memory)
        return (f"{served.requests} requests served within {served.longest:.2f} s and {served.logins} logins within "
                f"{served.longest_login:.2f} s, in {took:.0f} s under attack; memory {memory // 1_000_000} MB; {seen}")


def check(cluster: Cluster, served: Served, seen: dict[str, dict[str, int]], took: float, memory: int) -> None:
    print(f"  attacks: {seen}", flush=True)
    idle = [name for name, counts in seen.items() if not counts.get("done") and not counts.get("refused")]
    assert not idle, f"{idle} have attacked nobody: {seen}"
    guesses = seen["Guesses"].get("refused", 0)
    assert 0 < guesses <= GUESSES + took / GUESS_SECONDS, f"{guesses} guesses were answered in {took:.0f} s"
    assert memory < MEMORY_BYTES_MAX, f"a node takes {memory} bytes"
    assert any("client connections are in use" in reason for reason in served.reasons), served.reasons
    assert len(audit(cluster, "user.create")) == 3, "what administrators did is still in the audit log"
    # Whoever logs in again ends his former session, and no other request of his leaves a record.
    ended = len(audit(cluster, "session.end"))
    assert ended <= took / TOKEN_SECONDS, f"{ended} records of sessions that ended"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=60.0)
    try:
        print(run(parser.parse_args().seconds, checks_durations=True))
    except Unreachable as error:
        sys.exit(f"an administrator was not served: {error}")


if __name__ == "__main__":
    main()
