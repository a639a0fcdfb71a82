"""A node that has shut its door still serves whoever had come in before: those who connect just before know nothing of
it, and a write that is cut off is one of which nobody knows whether it was done."""

from __future__ import annotations

import signal
import socket
import ssl
import time
from typing import Callable

from case import Case, main
from cluster import Cluster, Node
from waiting import wait_for

FIRST_REQUEST_SECONDS = 0.9  # a little less than the node waits
REQUEST = b"GET /health HTTP/1.1\r\nHost: x\r\n\r\n"


def door_is_shut(node: Node) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", node.port)) != 0


def read_to_end(stream: socket.socket) -> bytes:
    return b"".join(iter(lambda: stream.recv(65536), b""))


def ask_in_time(cluster: Cluster, node: Node, ask: Callable[[], bytes]) -> bytes:
    """The node waits a second for a connection's first request. On a busy machine `ask` may be late: then again."""
    for _ in range(3):
        began = time.monotonic()
        try:
            answer = ask()
        except OSError:
            answer = b""
        if answer or time.monotonic() - began < FIRST_REQUEST_SECONDS:
            break
        node.wait_ended()
        node.start()
        cluster.wait_ready([node])
    return answer


class Drain(Case):
    def test_connected_before_the_door_was_shut(self) -> None:
        with Cluster().start() as cluster:
            node = cluster.followers()[0]

            def ask() -> bytes:
                with socket.create_connection(("127.0.0.1", node.port), 10) as stream:
                    node.signal(signal.SIGTERM)
                    wait_for("the door to be shut", lambda: door_is_shut(node))
                    stream.sendall(REQUEST)
                    return read_to_end(stream)

            self.check(node, ask_in_time(cluster, node, ask))
            self.saw("its first request is answered, with Connection: close")

    @staticmethod
    def has_shaken_hands(tls: ssl.SSLObject) -> bool:
        try:
            tls.do_handshake()
        except ssl.SSLWantReadError:
            return False
        return True

    def test_shaking_hands_when_the_door_was_shut(self) -> None:
        with Cluster(tls=True).start() as cluster:
            node = cluster.followers()[0]
            context = node.context
            assert context is not None

            def ask() -> bytes:
                incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
                tls = context.wrap_bio(incoming, outgoing, server_hostname="127.0.0.1")
                with socket.create_connection(("127.0.0.1", node.port), 10) as stream:
                    # The node may ask for another key first, and its flight come in pieces.
                    while not self.has_shaken_hands(tls):
                        stream.sendall(outgoing.read())
                        incoming.write(stream.recv(65536))
                    # The node waits for the end of the handshake, which is not sent yet.
                    node.signal(signal.SIGTERM)
                    wait_for("the door to be shut", lambda: door_is_shut(node))
                    tls.write(REQUEST)
                    stream.sendall(outgoing.read())
                    incoming.write(read_to_end(stream))
                answer = b""
                try:
                    while part := tls.read(65536):
                        answer += part
                except ssl.SSLError:
                    pass  # Nothing more is there.
                return answer

            self.check(node, ask_in_time(cluster, node, ask))
            self.saw("the handshake is finished and the request answered")

    def check(self, node: Node, answer: bytes) -> None:
        self.assertTrue(answer.startswith(b"HTTP/1.1 200 "), answer)
        self.assertIn(b"connection: close\r\n", answer.lower())
        self.assertIn(b'"status":"draining"', answer)
        self.assertEqual(node.wait_ended(), 0)


if __name__ == "__main__":
    main()
