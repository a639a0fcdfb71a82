"""HAProxy closes the open connections of those who have lost their access, and no others."""

from __future__ import annotations

import http.client
import os
import resource
import threading
import time
from pathlib import Path
from typing import Mapping

from case import main
from waiting import holds_for, wait_for
from web_applications_case import USER, WebApplicationsCase
from websocket import FINAL, TEXT, WebSocket

HOST = "chat.example.org"
# Longer than login.lua waits between two rechecks.
RECHECK_SECONDS = 11
WEBSOCKETS = int(os.environ.get("OPEN_WEBSOCKETS", "100"))
USERS = 20
MEASURED_FROM = 5000


def is_open(stream: WebSocket) -> bool:
    try:
        stream.send(FINAL | TEXT)
        return "user" in stream.read_message()
    except TimeoutError:
        raise
    except OSError:
        return False


def cpu_seconds(pid: int) -> float:
    return sum(int(task.read_text().split()[0]) for task in Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e9


class Revocation(WebApplicationsCase):
    def join(self, name: str) -> dict[str, str]:
        self.assert_status(self.cluster.nodes[0].post("/api/v1/users", USER | {"email": f"{name}@example.org"}), 201)
        return self.log_in(HOST, f"{name}@example.org")

    def connect(self, cookie: Mapping[str, str], path: str = "/live", source: str = "") -> WebSocket:
        stream = WebSocket(self.client(), path, {"Host": HOST, **cookie}, source)
        self.addCleanup(stream.socket.close)
        return stream

    def follow_events(self, cookie: Mapping[str, str]) -> threading.Thread:
        """The thread ends with the stream."""
        balancer = self.cluster.balancer
        connection = http.client.HTTPSConnection("127.0.0.1", balancer.port, context=balancer.authority.client_context())
        connection.request("GET", "/events", headers={"Host": HOST, **cookie})
        response = connection.getresponse()
        self.assertEqual(response.status, 200)

        def read() -> None:
            try:
                response.read()
            except (OSError, http.client.HTTPException):
                connection.close()

        thread = threading.Thread(target=read, daemon=True)
        thread.start()
        return thread

    def test_only_a_refusal_closes_a_connection(self) -> None:
        with self.cluster.start() as cluster:
            self.ctl(f"app add chat --host {HOST} --upstream {self.first.address}")
            ada, bo, cy = (self.join(name) for name in ("ada", "bo", "cy"))
            first, second, third = (self.connect(cookie) for cookie in (ada, bo, cy))
            events, kept_events = self.follow_events(bo), self.follow_events(cy)

            self.ctl("user disable ada@example.org")
            wait_for("the disabled user's WebSocket to be closed", lambda: not is_open(first))
            down = [cluster.leader()]
            down.append(next(node for node in cluster.nodes if node not in down))
            for node in down:
                node.kill()
            holds_for("the connections without a majority", lambda: is_open(second) and events.is_alive(), RECHECK_SECONDS)
            down[1].start()
            cluster.wait_ready(cluster.running())

            cluster.balancer.reload()
            wait_for("a node in the balancer", lambda: self.open(HOST, headers=cy).status == 200)
            later = self.connect(cy)
            self.ctl("user remove bo@example.org --yes")
            wait_for("the former worker to close the leaver's connections", lambda: not is_open(second) and not events.is_alive())
            self.assertTrue(is_open(third) and is_open(later) and kept_events.is_alive())
            self.ctl("app remove chat --yes")
            wait_for("the application's connections to be closed", lambda: not (is_open(third) or is_open(later) or kept_events.is_alive()))

    def test_many_websockets(self) -> None:
        """Each has a path of its own, so that HAProxy must ask about each."""
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        with self.cluster.start() as cluster:
            self.ctl(f"app add chat --host {HOST} --upstream {self.first.address}")
            cookies = [self.join(f"u{number}") for number in range(USERS)]

            def load() -> tuple[float, float]:
                """Percent of a core that HAProxy and the nodes take, during two rechecks."""
                pids = [cluster.balancer.worker_pid(), *(node.process.pid for node in cluster.nodes)]
                before = [cpu_seconds(pid) for pid in pids]
                time.sleep(20)
                used = [(cpu_seconds(pid) - earlier) * 100 / 20 for pid, earlier in zip(pids, before)]
                return round(used[0], 2), round(sum(used[1:]), 2)

            measures = WEBSOCKETS >= MEASURED_FROM
            idle = load() if measures else None
            # HAProxy limits the connections of one address.
            streams = [self.connect(cookies[number % USERS], f"/live/{number}", f"127.0.0.{1 + number % USERS}")
                       for number in range(WEBSOCKETS)]
            if measures:
                self.saw(f"percent of a core for HAProxy and the nodes: {idle} without connections, {load()} with {WEBSOCKETS}")
            self.ctl("user disable u0@example.org")
            wait_for("one user's connections to be closed", lambda: not any(is_open(one) for one in streams[::USERS]))
            self.assertEqual([number for number, one in enumerate(streams) if not is_open(one)], list(range(0, WEBSOCKETS, USERS)))
            self.ctl("app remove chat --yes")
            began = time.monotonic()
            wait_for("all connections to be closed", lambda: not any(is_open(one) for one in streams))
            self.saw(f"{WEBSOCKETS} WebSockets were closed {time.monotonic() - began:.1f} s after their application was removed")


if __name__ == "__main__":
    main()
