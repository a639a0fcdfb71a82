"""The real HAProxy serves and protects the applications that patronusctl adds, and is never restarted."""

from __future__ import annotations

import base64
import contextlib
import hashlib
import json
import os
import shlex
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Mapping, Optional
from urllib.parse import unquote

from balanced import BalancedCluster
from case import Case, main
from certificates import run_ctl
from client import Answer, Client
from name_server import NameServer
from ports import Ports
from waiting import wait_for
from websocket import FINAL, TEXT, Refused, WebSocket

USER = {"email": "member@example.org", "name": "Zoë 李", "role": "member", "password": "nine slow green herons"}
APPLICATIONS = int(os.environ.get("WEB_APPLICATIONS", "20"))
WEBSOCKET_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"


class Handler(BaseHTTPRequestHandler):
    """Answers with the server's port and the request. A WebSocket is told its user."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_arguments: Any) -> None:
        pass

    def handle(self) -> None:
        # HAProxy ends idle connections with a reset.
        with contextlib.suppress(ConnectionResetError):
            super().handle()

    def do_GET(self) -> None:
        if self.headers["Upgrade"]:
            return self.greet()
        size = len(self.rfile.read(int(self.headers["Content-Length"] or 0)))
        headers = {name.lower(): value.encode("latin-1").decode() for name, value in self.headers.items()}
        told = json.dumps({"port": self.connection.getsockname()[1], "size": size, "headers": headers}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(told)))
        self.end_headers()
        self.wfile.write(told)

    do_POST = do_GET

    def greet(self) -> None:
        self.send_response(101)
        self.send_header("Connection", "Upgrade")
        self.send_header("Upgrade", "websocket")
        digest = hashlib.sha1((self.headers["Sec-WebSocket-Key"] + WEBSOCKET_GUID).encode()).digest()
        self.send_header("Sec-WebSocket-Accept", base64.b64encode(digest).decode())
        self.end_headers()
        self.rfile.read(6)  # an empty frame
        told = json.dumps({"user": self.headers["Remote-User"]}).encode()
        self.wfile.write(bytes([FINAL | TEXT, len(told)]) + told)
        self.close_connection = True


class Upstream(ThreadingHTTPServer):
    """An application's server, which keeps its connections open."""

    def __init__(self, port: int) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.port = port
        self.address = f"127.0.0.1:{port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class WebApplications(Case):
    def setUp(self) -> None:
        self.ports = Ports()
        self.addCleanup(self.ports.release)
        self.names = NameServer(self.ports)
        self.addCleanup(self.names.close)
        self.first, self.second = self.upstream(), self.upstream()
        self.cluster = BalancedCluster(front={"FRONT_DNS": self.names.address})

    def upstream(self, port: int = 0) -> Upstream:
        upstream = Upstream(port or self.ports.take())
        self.addCleanup(upstream.close)
        return upstream

    def ctl(self, line: str, code: int = 0) -> str:
        """What it prints, or after a failure its error."""
        balancer = self.cluster.balancer
        done = run_ctl(*shlex.split(line), "--endpoint", balancer.url, "--ca", str(balancer.authority.certificate),
                       environment={"PATRONUS_TOKEN": str(balancer.token), "HOME": str(balancer.directory)})
        self.assertEqual(done.returncode, code, f"{line}: {done.stdout}{done.stderr}")
        return done.stdout if code == 0 else done.stderr

    def client(self) -> Client:
        return Client(self.cluster.balancer.port, self.cluster.balancer.authority.client_context())

    def open(self, host: str, path: str = "/", headers: Optional[Mapping[str, str]] = None, body: Optional[bytes] = None) -> Answer:
        return self.client().ask("POST" if body else "GET", path, body, {"Host": host, **(headers or {})})

    def log_in(self, host: str) -> dict[str, str]:
        """Does what a browser and the dashboard's page do. Returns the header with the application's cookie."""
        begun = self.open(host, headers={"Accept": "text/html"})
        self.assertEqual(begun.status, 302, begun)
        login, _, rest = begun.headers["location"].partition("/#/return/")
        self.assertEqual(login, self.cluster.balancer.url)
        challenge, _, url = rest.partition("/")
        dashboard = self.client()
        session = dashboard.post("/api/v1/auth/login", {"email": USER["email"], "password": USER["password"]})
        dashboard.token = session.json()["access_token"]
        code = dashboard.post("/api/v1/auth/login-codes", {"challenge": challenge, "url": unquote(url)}).json()["location"]
        back = self.open(host, code.removeprefix(f"https://{host}"), {"Cookie": begun.cookies[0].partition(";")[0]})
        return {"Cookie": self.assert_status(back, 302).cookies[0].partition(";")[0]}

    def test_one_command_adds_an_application(self) -> None:
        with self.cluster.start() as cluster:
            self.user_id = self.assert_status(cluster.nodes[0].post("/api/v1/users", USER), 201).json()["id"]
            self.ctl(f"app add wiki --host wiki.example.org --group staff --upstream {self.first.address}")
            self.assertEqual(self.open("wiki.example.org").status, 401)
            cookie = self.log_in("wiki.example.org")
            self.check_login(cookie)
            self.check_rules(cookie)
            self.check_destinations(cookie)
            self.check_several_upstreams()
            self.check_many_applications()
            cluster.balancer.reload()
            cluster.leader().kill()
            wait_for("the application to answer", lambda: self.open("wiki.example.org", headers=cookie).status == 200)
            wait_for("the logout", lambda: "You are logged out" in self.open("wiki.example.org", "/_patronus/logout", cookie).text())
            wait_for("the session to end", lambda: self.open("wiki.example.org", headers=cookie).status == 401)
            self.ctl("app remove wiki --yes")
            wait_for("the dashboard at its host", lambda: self.open("wiki.example.org", "/health").status == 200)

    def check_login(self, cookie: dict[str, str]) -> None:
        self.assertEqual(self.open("wiki.example.org", headers=cookie).status, 403)
        self.ctl(f"group add staff {USER['email']}")
        wait_for("the group to count", lambda: self.open("wiki.example.org", headers=cookie).status == 200)
        told = self.assert_status(self.open("wiki.example.org", "/metrics", cookie, b"x" * 100_000), 200).json()
        self.assertEqual(told["size"], 100_000)
        self.assertEqual((told["headers"]["remote-name"], told["headers"]["host"]), (USER["name"], "wiki.example.org"))
        self.assertNotIn("cookie", told["headers"])
        with WebSocket(self.client(), "/live", {"Host": "wiki.example.org", **cookie}) as stream:
            stream.send(FINAL | TEXT)
            self.assertEqual(stream.read_message(), {"user": self.user_id})
        with self.assertRaisesRegex(Refused, "^401"):
            WebSocket(self.client(), "/live", {"Host": "wiki.example.org"})

    def check_rules(self, cookie: dict[str, str]) -> None:
        self.ctl("app rule add wiki --path static/ --public")
        self.ctl("app rule add wiki --path /admin --role operator --group a --group b")
        self.assertEqual([(rule["path"], rule["public"], rule["role"], rule["groups"])
                          for rule in json.loads(self.ctl("app rule list wiki -o json"))["items"]],
                         [("/", False, "member", ["staff"]), ("/admin", False, "operator", ["a", "b"]), ("/static", True, "member", [])])
        self.assertIn("only wiki.example.org", self.ctl("app rule add wiki --host shop.example.org --path /a", 1))
        self.assertIn("is a pattern", self.ctl("app rule add wiki --path /a*", 2))
        wait_for("the rule to count", lambda: self.open("wiki.example.org", "/ADMIN", cookie).status == 403)
        forged = {"Remote-User": "root", "Remote_User": "root", "Remote-Groups": "root", "X-Original-URL": "/root"}
        self.assertNotIn("root", self.assert_status(self.open("wiki.example.org", "/static/a.css", forged), 200).text())
        self.ctl("app rule remove wiki --path /admin")
        wait_for("the rule to be gone", lambda: self.open("wiki.example.org", "/admin", cookie).status == 200)

    def check_destinations(self, cookie: dict[str, str]) -> None:
        """A client neither chooses nor learns where its request goes."""
        wish = {"X-Patronus-Upstreams": self.second.address, "X-Patronus-Ask-Upstreams": "1", "X-Forwarded-Host": "other.example.org"}
        self.assertEqual(self.open("wiki.example.org", headers=cookie | wish).json()["port"], self.first.port)
        asked = self.open("dashboard.example.org", "/api/v1/auth/check",
                          {**wish, "X-Forwarded-Host": "wiki.example.org", "X-Forwarded-Uri": "/static"})
        self.assertNotIn("x-patronus-upstreams", self.assert_status(asked, 200).headers)
        self.assertEqual(self.open("wiki.example.org:1", headers=cookie).status, 403)

    def check_several_upstreams(self) -> None:
        late = self.ports.take()
        self.names.lead("shop2.internal", ["127.0.0.1"])
        self.ctl(f"app add shop --host shop.example.org --upstream 127.0.0.1:{late} --upstream shop2.internal:{self.second.port} "
                 "--upstream missing.internal:80")
        self.ctl("app rule add shop --path / --public")

        def port(headers: Optional[Mapping[str, str]] = None) -> int:
            return int(self.assert_status(self.open("shop.example.org", headers=headers), 200).json()["port"])

        wait_for("the rule to count", lambda: all(self.open("shop.example.org").status != 401 for _ in range(6)))
        self.assertEqual({port() for _ in range(20)}, {self.second.port})
        started = self.upstream(late)
        wait_for("the upstream that has started to get requests", lambda: port() == late)
        wait_for("a browser to stay with one", lambda: len({port({"Cookie": "__Host-patronus_app=a"}) for _ in range(20)}) == 1)
        started.close()
        wait_for("the upstream that has ended to be passed over",
                 lambda: all(f'"port": {self.second.port},' in self.open("shop.example.org").text() for _ in range(20)))

    def check_many_applications(self) -> None:
        upstreams = [(self.first, self.second)[number % 2] for number in range(APPLICATIONS)]
        for number, upstream in enumerate(upstreams):
            host = {"host": f"a{number}.example.org", "upstreams": [upstream.address], "rules": [{"path": "/", "public": True}]}
            self.assert_status(self.cluster.nodes[0].post("/api/v1/applications", {"name": f"a{number}", "hosts": [host]}), 201)
        self.assertEqual([self.assert_status(self.open(f"a{number}.example.org"), 200).json()["port"] for number in range(APPLICATIONS)],
                         [upstream.port for upstream in upstreams])


if __name__ == "__main__":
    main()
