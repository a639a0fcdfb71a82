"""deploy/example: the application counts while nodes are killed. Every request that succeeded counts once, and nobody is logged out."""

from __future__ import annotations

import threading
import urllib.error
import urllib.request
from pathlib import Path

from case import Case, main
from cluster import ROOT
from offsite import Program, beside_packages, installed
from ports import Ports
from redis_cluster import RedisCluster
from waiting import wait_for


class Server:
    """One of the application's servers."""

    def __init__(self, port: int, app: Path, settings: dict[str, str], log: Path) -> None:
        self.url = f"http://127.0.0.1:{port}"
        self.program = Program(["node", str(app)], {**settings, "PORT": str(port)}, log)

    def is_ready(self) -> bool:
        assert self.program.alive(), self.program.log.read_text()
        return self.url in self.program.log.read_text()

    def ask(self, method: str, path: str, cookie: str) -> tuple[int, str]:
        request = urllib.request.Request(self.url + path, method=method, headers={"Cookie": cookie})
        try:
            with urllib.request.urlopen(request, timeout=60) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def log_in(self, name: str) -> str:
        class Stay(urllib.request.HTTPRedirectHandler):
            def redirect_request(self, *_: object) -> None:  # type: ignore[override]
                return None

        try:
            urllib.request.build_opener(Stay).open(f"{self.url}/login", f"name={name}".encode(), timeout=30)
        except urllib.error.HTTPError as answer:
            assert answer.code == 303, answer
            return str(answer.headers["Set-Cookie"]).split(";")[0]
        raise AssertionError("the login did not lead back to the page")


class Example(Case):
    def test_survives_kills(self) -> None:
        ports = Ports()
        self.addCleanup(ports.release)
        home = installed("example", ROOT / "deploy")
        with RedisCluster(ports).start() as cluster:
            assert cluster.authority is not None
            token = cluster.token(["redis", "example"])
            settings = {"TOKEN": token, "REDIS_URL": cluster.url(token), "SECRET": "for tests alone",
                        "URL": cluster.balancer.url, "NODE_EXTRA_CA_CERTS": str(cluster.authority.certificate)}
            app = beside_packages(ROOT / "deploy/example/app.js", home, cluster.directory)
            servers = [Server(ports.take(), app, settings, cluster.directory / f"app{number}.log") for number in range(3)]
            for server in servers:
                self.addCleanup(server.program.kill)
                wait_for("the application", server.is_ready)
            self._count(cluster, servers)

    def _count(self, cluster: RedisCluster, servers: list[Server]) -> None:
        cookies = [servers[0].log_in(name) for name in ("ada", "grace", "edsger")]
        counted = [0, 0, 0]
        refused: list[tuple[int, str]] = []
        ends = threading.Event()

        def click(number: int) -> None:
            while not ends.is_set():
                # Any server knows the session.
                status, text = servers[(number + counted[number]) % 3].ask("POST", "/count", cookies[number])
                if status == 200:
                    counted[number] += 1
                else:
                    refused.append((status, text))

        threads = [threading.Thread(target=click, args=(number,)) for number in range(3)]
        for thread in threads:
            thread.start()
        try:
            for _ in range(2):
                self._wait_for_clicks(counted)
                victim = cluster.leader()
                victim.kill()
                self._wait_for_clicks(counted)
                victim.start()
                cluster.wait_ready([victim])
        finally:
            ends.set()
            for thread in threads:
                thread.join(90)
        self.assertNotIn(401, [status for status, _ in refused], "a user was logged out")
        self.assertEqual(servers[0].ask("GET", "/count", cookies[1]), (200, str(sum(counted))))
        self.saw(f"{sum(counted)} clicks counted once each while two leaders were killed; {len(refused)} requests failed and did not count")

    @staticmethod
    def _wait_for_clicks(counted: list[int]) -> None:
        """Each user counts again."""
        before = list(counted)
        wait_for("every user to count", lambda: all(now > old + 3 for now, old in zip(counted, before)))


if __name__ == "__main__":
    main()
