"""What hostile clients do to a cluster, all at the same time, until standard input ends. Run by attack.py, which says
whom to attack in one JSON argument; prints what came of it.

To add an attack, derive from Attack and name the class in ATTACKS. Attacks on the ports between nodes belong here too:
`self.targets.peer_ports` has those."""

from __future__ import annotations

import json
import random
import resource
import socket
import sys
import threading
import time
from collections import Counter, deque
from dataclasses import dataclass
from typing import Optional

import peer_frames as peer
from raw import RawAnswer, take_answer

# Other addresses than the clients that are to be served (127.0.0.1).
ATTACKER = "127.0.0.66"
GUESSER = "127.0.0.67"
BODY_BYTES = 1_500_000
TOKEN_SECONDS = 600.0


@dataclass
class Targets:
    ports: list[int]  # HTTP, one for each node
    peer_ports: list[int]
    viewer: str  # email addresses; the password is that of all
    operator: str
    victim: str
    password: str
    removed_name: str  # of a node that was removed and keeps its certificate
    removed_incarnation: int


def connect(port: int, address: str = ATTACKER, receive_bytes: Optional[int] = None) -> socket.socket:
    connection = socket.socket()
    try:
        connection.settimeout(5)
        if receive_bytes is not None:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_bytes)
        connection.bind((address, 0))
        connection.connect(("127.0.0.1", port))
        return connection
    except OSError:
        connection.close()
        raise


def request(method: str, path: str, token: str = "", body: bytes = b"", length: Optional[int] = None) -> bytes:
    lines = [f"{method} {path} HTTP/1.1", "Host: x", f"Content-Length: {len(body) if length is None else length}"]
    if body:
        lines.append("Content-Type: application/json")
    if token:
        lines.append(f"Authorization: Bearer {token}")
    return "\r\n".join(lines).encode() + b"\r\n\r\n" + body


def read_answer(connection: socket.socket, seconds: float = 30.0) -> Optional[RawAnswer]:
    """Nothing if the node has closed the connection instead. Not by select(), which takes no large descriptors."""
    connection.settimeout(seconds)
    data = b""
    while (taken := take_answer(data)) is None:
        more = connection.recv(65536)
        if not more:
            return None
        data += more
    return taken[0]


class Attack(threading.Thread):
    """Attacks one node after the other, so often a second."""

    per_second = 50.0

    def __init__(self, targets: Targets) -> None:
        super().__init__(daemon=True)
        self.targets = targets
        self.seen: Counter[str] = Counter()
        self.stopping = threading.Event()

    def run(self) -> None:
        turn = 0
        while not self.stopping.wait(1 / self.per_second):
            port = self.targets.ports[turn % len(self.targets.ports)]
            turn += 1
            try:
                self.attack(port)
                self.seen["done"] += 1
            except (OSError, AssertionError) as error:
                self.seen[type(error).__name__] += 1

    def attack(self, port: int) -> None:
        raise NotImplementedError

    def log_in(self, port: int, email: str) -> str:
        body = json.dumps({"email": email, "password": self.targets.password}).encode()
        with connect(port) as connection:
            connection.sendall(request("POST", "/api/v1/auth/login", body=body))
            answer = read_answer(connection)
        if answer is None or answer.status != 200:
            self.seen["login closed" if answer is None else f"login {answer.status}"] += 1
            return ""
        return str(json.loads(answer.body)["access_token"])


class Holding(Attack):
    """Keeps the latest connections open."""

    held_max = 100

    def __init__(self, targets: Targets) -> None:
        super().__init__(targets)
        self.held: deque[socket.socket] = deque()

    def hold(self, connection: socket.socket) -> None:
        self.held.append(connection)
        if len(self.held) > self.held_max:
            self.held.popleft().close()


class IdleConnections(Holding):
    """Opens connections and says nothing, or not all of a request."""

    held_max = 3_000
    at_once = 8

    def attack(self, port: int) -> None:
        for number in range(self.at_once):
            connection = connect(port)
            self.hold(connection)
            if number % 2:
                connection.sendall(b"GET /health HTTP/1.1\r\nX: ")


class UnfinishedBodies(Holding):
    """Announces large bodies without a token, sends some, and never ends."""

    held_max = 358

    def attack(self, port: int) -> None:
        connection = connect(port)
        self.hold(connection)
        connection.sendall(request("PUT", "/api/v1/state/attack/x", length=BODY_BYTES) + bytes(100_000))


class WithToken(Holding):
    """Is logged in as an operator, again after a while."""

    def __init__(self, targets: Targets) -> None:
        super().__init__(targets)
        self.email = targets.operator
        self.token = ""
        self.expires = 0.0

    def valid_token(self, port: int) -> str:
        if time.monotonic() > self.expires:
            self.token = self.log_in(port, self.email)
            self.expires = time.monotonic() + (TOKEN_SECONDS if self.token else 1)
        return self.token


class UnfinishedBodiesOfAnOperator(WithToken):
    """The same by somebody who may write."""

    per_second = 30.0
    held_max = 200

    def attack(self, port: int) -> None:
        token = self.valid_token(port)
        connection = connect(port)
        self.hold(connection)
        connection.sendall(request("PUT", "/api/v1/state/attack/x", token, length=BODY_BYTES) + bytes(300_000))


class UnreadResponses(WithToken):
    """Asks for large values and reads nothing."""

    per_second = 20.0
    held_max = 150

    def attack(self, port: int) -> None:
        token = self.valid_token(port)
        connection = connect(port, receive_bytes=4_096)
        self.hold(connection)
        connection.sendall(request("GET", "/api/v1/state/attack/large?consistency=stale", token) * 10)


class Logins(Holding):
    """Has the nodes check passwords of users that don't exist, from one address and from many."""

    held_max = 210

    def attack(self, port: int) -> None:
        address = ATTACKER if random.random() < 0.5 else f"127.0.1.{random.randrange(1, 250)}"
        connection = connect(port, address)
        self.hold(connection)
        body = json.dumps({"email": f"{random.random()}@example.org", "password": "whatever it may be"}).encode()
        connection.sendall(request("POST", "/api/v1/auth/login", body=body))


class Guesses(Attack):
    """Guesses the administrator's password at all nodes at once. `refused` counts the answers that say whether a guess
    was right."""

    per_second = 2.0

    def attack(self, _port: int) -> None:
        body = json.dumps({"email": self.targets.victim, "password": f"guess {random.random()}"}).encode()
        guesses = []
        try:
            for port in self.targets.ports * 8:
                guesses.append(connect(port, GUESSER))
                guesses[-1].sendall(request("POST", "/api/v1/auth/login", body=body))
            for connection in guesses:
                answer = read_answer(connection)
                self.seen["closed" if answer is None else "refused" if answer.status == 401 else str(answer.status)] += 1
        finally:
            for connection in guesses:
                connection.close()


class SessionEnds(WithToken):
    """Ends all other sessions again and again, though there are none."""

    per_second = 100.0

    def __init__(self, targets: Targets) -> None:
        super().__init__(targets)
        self.email = targets.viewer

    def attack(self, port: int) -> None:
        token = self.valid_token(port)
        with connect(port) as connection:
            connection.sendall(request("DELETE", "/api/v1/auth/sessions?others=1", token))
            answer = read_answer(connection)
            self.seen["closed" if answer is None else str(answer.status)] += 1


class RemovedNode(Attack):
    """Was a member, and still speaks to the nodes: it leads and asks for votes in any term, sends commands that nobody
    knows, and says that others were removed or have an old disk."""

    per_second = 20.0

    def __init__(self, targets: Targets) -> None:
        super().__init__(targets)
        self.turn = 0
        self.members: dict[str, int] = {}

    def attack(self, _port: int) -> None:
        self.turn += 1
        port = self.targets.peer_ports[self.turn % len(self.targets.peer_ports)]
        own = peer.Identity(self.targets.removed_name, self.targets.removed_incarnation, (0, 0))
        with connect(port) as connection:
            met = peer.meet(connection, own, life=random.choice([0, 1_000_000]))
            if met is None:
                raise OSError("refused")
            self.members[met.name] = met.incarnation
            for _ in range(10):
                connection.sendall(self.frame(met.cluster))

    def frame(self, cluster: tuple[int, int]) -> bytes:
        term = random.choice([random.randrange(1, 100), 1 << 40, (1 << 61) + random.getrandbits(30)])
        far = 1 << 61
        index = random.randrange(1, 10_000)
        listed = b"".join(peer.text(name.encode()) + peer.u64(incarnation) for name, incarnation in self.members.items())
        kind, body = random.choice([
            (peer.PRE_VOTE, peer.u64(term + 1, far, term)),
            (peer.VOTE, peer.u64(far, term) + b"\1"),
            (peer.APPEND, peer.u64(index, random.randrange(1, 5), far) + peer.u32(1)
             + peer.entry(index + 1, term, 3, b"\x7f unknown")),
            (peer.HEARTBEAT, peer.u64(1, far, far, 0, 0, 0, 0) + peer.u32(0)),
            (peer.TIMEOUT_NOW, b"\1"),
            (peer.NOT_MEMBER, peer.u64(far) + b"\1"),
            (peer.DISK_WENT_BACK, b""),
            (peer.MEMBERS, peer.u64(far) + peer.u32(len(self.members)) + listed),
        ])
        return peer.message(kind, cluster, term, body)


ATTACKS: list[type[Attack]] = [IdleConnections, UnfinishedBodies, UnfinishedBodiesOfAnOperator, UnreadResponses, Logins,
                               Guesses, SessionEnds, RemovedNode]


def main() -> None:
    _soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    targets = Targets(**json.loads(sys.argv[1]))
    attacks = [kind(targets) for kind in ATTACKS]
    for attack in attacks:
        attack.start()
    sys.stdin.read()
    for attack in attacks:
        attack.stopping.set()
    print(json.dumps({type(attack).__name__: dict(attack.seen) for attack in attacks}), flush=True)


if __name__ == "__main__":
    main()
