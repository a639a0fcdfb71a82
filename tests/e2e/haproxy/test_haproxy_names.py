"""HAProxy finds the nodes by names that come, go and lead elsewhere, and needs no reload for that."""

from __future__ import annotations

import threading
import time
from typing import Sequence

from case import main
from client import Answer
from fake_node import FakeNode
from haproxy import HAProxy
from name_server import NameServer
from played import NAMES, PlayedCase
from waiting import holds_for, wait_for

SERVICE = "patronus.test"
FOURTH = "delta.patronus.test"
HOLD_SECONDS = 40.0  # HAProxy forgets an address that DNS has not confirmed for 30 s and three more tries, unless told otherwise


class NamesOfNodes(PlayedCase):
    names = ("alpha", "beta.2", "gamma_3", "delta")

    def test_a_node_that_comes_and_moves(self) -> None:
        names = NameServer(self.ports)
        self.addCleanup(names.close)
        port = self.ports.take()
        ids = {f"FRONT_ID{number}": name for number, name in enumerate(self.names, 1)}
        front = self.play({**ids, "FRONT_DNS": names.address, "FRONT_NODE4": f"{FOURTH}:{port}", "FRONT_NODE5": ""}, played=3)
        wait_for("the name to be asked for", lambda: FOURTH in names.asked)
        self.assertEqual(front.states(), {"alpha": "UP", "beta.2": "UP", "gamma_3": "UP", "delta": "MAINT (resolution)"})
        self.assertNotIn("delta", front.log.read_text())
        seconds = []
        for host in ("127.0.0.2", "127.0.0.3"):
            delta = FakeNode("delta", port, self.authority, host=host)
            names.lead(FOURTH, [host])
            began = time.monotonic()
            front.wait_states({"delta": "UP"})
            wait_for("a request there", lambda node=delta: self.front.client().ask("GET", "/x").status == 200 and node.seen)
            seconds.append(time.monotonic() - began)
            names.lead(FOURTH, [])
            delta.close()
            front.wait_states({"delta": "DOWN"})
        self.saw(f"silent while its name leads nowhere; used {' and '.join(f'{one:.1f} s' for one in seconds)} after it did")


class OneNameForAll(PlayedCase):
    def start(self, proven: Sequence[str] = NAMES) -> HAProxy:
        """Three nodes behind one name, which only some certificates prove."""
        self.server = NameServer(self.ports)
        self.addCleanup(self.server.close)
        port = self.ports.take()
        hosts = ["127.0.0.2", "127.0.0.3", "127.0.0.4"]
        for name, host in zip(NAMES, hosts):
            if name in proven:
                self.authority.renew(name, "--name", SERVICE)
            self.nodes.append(FakeNode(name, port, self.authority, host=host))
            self.addCleanup(self.nodes[-1].close)
        self.server.lead(SERVICE, hosts)
        self.front = HAProxy(self.authority, [node.address for node in self.nodes], self.ports, settings={
            "FRONT_NODES_DNS": SERVICE, "FRONT_NODES_PORT": str(port), "FRONT_DNS": self.server.address})
        self.addCleanup(self.front.close)
        self.front.start()
        expected = (3 - len(proven)) * ["DOWN"] + 4 * ["MAINT (resolution)"] + len(proven) * ["UP"]
        wait_for(f"{expected}", lambda: sorted(self.front.states().values()) == expected)
        return self.front

    def test_a_certificate_must_prove_the_name(self) -> None:
        front = self.start(proven=NAMES[:2])
        self.nodes[2].seen.clear()
        answered = {front.client().ask("GET", "/x").json()["node"] for _ in range(20)}
        self.assertEqual(answered, set(NAMES[:2]))
        self.assertEqual(self.nodes[2].seen, [])
        self.saw("a node whose certificate proves only its id gets no requests")

    def test_a_reload_waits_for_dns(self) -> None:
        front = self.start()
        self.server.delay_seconds = 0.3
        answers: list[Answer] = []
        client, stopping = front.client(), threading.Event()

        def ask() -> None:
            while not stopping.is_set():
                answers.append(client.ask("GET", "/x"))

        asking = threading.Thread(target=ask)
        asking.start()
        for _ in range(2):
            front.reload()
            served = len(answers)
            wait_for("more answers", lambda least=served: len(answers) > least + 5)
        stopping.set()
        asking.join()
        self.assertEqual([str(answer) for answer in answers if answer.status != 200], [])
        slowest = max(answer.seconds for answer in answers)
        self.saw(f"{len(answers)} requests answered over two reloads, the slowest in {slowest:.1f} s")

    def test_silent_dns_changes_nothing(self) -> None:
        front = self.start()
        self.server.is_silent = True
        client = front.client()
        asked = holds_for("a node answers", lambda: client.ask("GET", "/x").status == 200, HOLD_SECONDS)
        self.saw(f"{asked} requests answered while DNS was silent for longer than HAProxy's own patience")


if __name__ == "__main__":
    main()
