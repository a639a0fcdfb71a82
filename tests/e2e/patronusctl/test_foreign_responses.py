"""Something that is no node answers in a node's place, such as the login page of a proxy. No command takes that for a success."""

from __future__ import annotations

import json
import shlex
import subprocess
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from case import main
from certificates import patronusctl
from cluster import ROOT, clean_environment

# What each command needs to get as far as its first request.
ARGUMENTS = {
    "api": "GET /api/v1/cluster/status", "app add": "shop --redis", "app rule add": "shop --path /a --role admin",
    "app rule remove": "shop --path /a", "app set": "shop --quota 1MiB", "audit show": "7", "backup set": "file:///backups",
    "backup add": "file:///backups",
    "backup kit": "kit.txt", "backup restore": "--into-cluster", "balancer certificate acme": "--email a@example.org --agree-terms",
    "balancer unset": "--host", "balancer set": "--host example.org", "config set": "quota_bytes 1GiB",
    "config unset": "quota_bytes", "config rollback": "1", "event acknowledge": "7", "event show": "7", "group add": "staff",
    "group remove": "staff a@example.org", "init-admin": "--email a@example.org --setup-token a",
    "lock release": "jobs 7", "lock run": "jobs true", "login": "--email a@example.org",
    "namespace grant": "shop --group staff --access read", "namespace revoke": "shop --group staff", "namespace set": "shop --quota 1MiB",
    "node add": "d --address 127.0.0.1:1", "node weight": "a 50", "notify add": "team https://example.org/hook", "notify pause": "1h",
    "policy add": "p --source a --destination b", "policy export": "policies.csv", "policy import": "text",
    "policy set": "p --priority 2", "session revoke": "a", "site add": "a", "site export": "sites.csv", "site import": "text",
    "site invite": "a", "site set": "a --add-tags b", "snapshot save": "state.snapshot", "sso set": "--name a --no-client-secret",
    "sso unset": "groups-claim", "state batch": "shop --file batch", "state delete": "shop k", "state export": "shop keys.json",
    "state get": "shop k", "state import": "shop keys", "state put": "shop k v", "user add": "a@example.org",
    "user password": "a", "user role": "a admin", "user invite": "a@example.org", "user username": "a b",
    "personal-token add": "a --app shop",
    "node recover": "--cluster-secret-file secret", "user recover": "a@example.org --cluster-secret-file secret",
}
FILES = {"text": "correct horse battery staple\n", "batch": '{"then": [{"op": "get", "key": "k"}]}',
         "keys": '{"items": [{"key": "k", "value": "v"}]}', "secret": bytes(range(32)).hex()}
# These work on the machine itself, run as services, or first need something else, such as another server or a snapshot.
OTHERS = ("backup drill", "backup run", "balancer certificate set",
          "balancer renew", "balancer run", "balancer setup", "bench", "completion", "config validate", "etcd", "export", "kubernetes",
          "logout", "node fork", "node renew", "probe-responder", "redis", "render litestream", "secret new", "setup", "site agent ",
          "site join", "site leave", "site status", "snapshot restore", "snapshot status", "tls", "version")


def commands() -> list[str]:
    lines = [line.removeprefix("patronusctl ") for line in (ROOT / "tests/fixtures/surface.txt").read_text().splitlines()
             if line.startswith("patronusctl ") and not line.startswith("patronusctl exit")]
    names = [line for line in lines if ":" not in line]
    verbs = [name for name in names if not any(other.startswith(name + " ") for other in names) and not (name + " ").startswith(OTHERS)]
    return [f"{verb} {ARGUMENTS.get(verb, 'a' if any(line.startswith(verb + ': requires') for line in lines) else '')}" for verb in verbs]


class ForeignResponses(unittest.TestCase):
    def assert_all_fail(self, content_type: str, body: bytes, quoted: str) -> None:
        class Handler(BaseHTTPRequestHandler):
            def log_message(self, *_arguments: Any) -> None:
                pass

            def respond(self) -> None:
                self.rfile.read(int(self.headers.get("Content-Length") or 0))
                self.send_response(200)
                self.send_header("Content-Type", content_type)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_GET = do_PUT = do_POST = do_PATCH = do_DELETE = respond

        server = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)
        endpoint = f"http://127.0.0.1:{server.server_port}"
        directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="patronus-foreign-")))
        for name, text in FILES.items():
            (directory / name).write_text(text)
        settings = clean_environment({"HOME": str(directory), "PATRONUS_TOKEN": "token", "PATRONUS_ENDPOINTS": endpoint,
                                      "PATRONUS_PASSWORD": "correct horse battery staple"})

        def complaint(line: str) -> str:
            done = subprocess.run([patronusctl(), "--yes", *shlex.split(line)], env=settings, cwd=directory, text=True, timeout=60,
                                  check=False, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            is_clear = f"{endpoint} did not respond like a Patronus node" in done.stdout and (quoted in done.stdout or "watch" in line)
            return "" if done.returncode != 0 and is_clear else f"{line}: exit code {done.returncode}: {done.stdout}"

        lines = commands()
        self.assertGreater(len(lines), 100)
        with ThreadPoolExecutor(2) as pool:
            complaints = "".join(pool.map(complaint, lines))
        self.assertFalse(complaints, "\n" + complaints)
        self.assertEqual({path.name for path in directory.iterdir()}, set(FILES), "no command has written a result")

    def test_a_login_page(self) -> None:
        self.assert_all_fail("text/html", b"<!DOCTYPE html>\x1b[2J<title>Sign in</title>", "text/html, '<!DOCTYPE html> [2J<title>")

    def test_an_empty_body(self) -> None:
        self.assert_all_fail("application/json", b"", "no body")

    def test_an_empty_object(self) -> None:
        self.assert_all_fail("application/json", b"{}", "'{}'")


class OldNode(unittest.TestCase):
    """A node of a release that patronusctl no longer supports. It knows only the status."""

    HINT = "use the patronusctl of that release"

    def setUp(self) -> None:
        self.status: dict[str, Any] = {"cluster_id": "ab", "leader": "a", "healthy": True, "writes": "served", "term": 1}
        self.requests: set[str] = set()
        case = self

        class Handler(BaseHTTPRequestHandler):
            def log_message(self, *_arguments: Any) -> None:
                pass

            def respond(self) -> None:
                case.requests.add(self.path)
                is_known = self.path == "/api/v1/cluster/status"
                body = json.dumps(case.status if is_known else {"code": "no_such_path", "detail": "there is nothing at this path"})
                self.send_response(200 if is_known else 404)
                self.send_header("X-Patronus-Node", "a")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body.encode())

            do_GET = do_POST = do_DELETE = respond

        server = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)
        self.address = f"127.0.0.1:{server.server_port}"
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="patronus-old-node-")))

    def assert_fails(self, line: str, code: int, text: str) -> None:
        settings = {"HOME": str(self.directory), "PATRONUS_TOKEN": "token", "PATRONUS_ENDPOINTS": f"http://{self.address}"}
        done = subprocess.run([patronusctl(), "--yes", *line.split()], env=clean_environment(settings), cwd=self.directory, text=True,
                              timeout=60, check=False, stdin=subprocess.DEVNULL, capture_output=True)
        self.assertEqual((done.returncode, done.stdout), (code, ""), f"{line}: {done.stderr}")
        self.assertIn(text, done.stderr, line)

    def test_a_status_without_health_is_an_error(self) -> None:
        for line in ("status", "doctor"):
            self.assert_fails(line, 1, self.HINT)

    def test_a_missing_route_names_the_remedy(self) -> None:
        for line in ("upgrade status", "node invite", "doctor --production"):
            self.assert_fails(line, 1, self.HINT)

    def test_logging_in_is_advised_during_an_unfinished_upgrade(self) -> None:
        self.status.update(degraded=True, healthy=False, writes="upgrade_pending")
        self.assert_fails("doctor --network", 5, "run patronusctl login")

    def test_copies_and_restores_do_not_begin_below_the_previous_version(self) -> None:
        self.status.update(degraded=False, cluster_version=3, quorum=1)
        (self.directory / "state.snapshot").touch()
        for line in (f"redis import redis://{self.address}", f"etcd import {self.address}",
                     "snapshot restore state.snapshot --into-cluster"):
            self.assert_fails(line, 6, "upgrade status")
        self.assertEqual(self.requests, {"/api/v1/cluster/status"})


if __name__ == "__main__":
    main()
