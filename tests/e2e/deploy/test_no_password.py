"""patronusd --dev --no-password: what it opens, and what it doesn't."""

from __future__ import annotations

import json
import socket
import subprocess
import tempfile
from pathlib import Path

import redis

from case import Case, main
from client import Client
from cluster import clean_environment
from dev_node import DevNode, User
from waiting import DEADLINE_SECONDS

PUT = json.dumps({"key": "cGFnZQ==", "value": "MQ=="}).encode()
JSON = {"Content-Type": "application/json"}


def etcdctl(node, *arguments):
    return subprocess.run([*node.printed("etcd").split()[:3], *arguments], env=clean_environment({}), capture_output=True, text=True,
                          check=False)


class NoPassword(Case):
    def setUp(self):
        home = tempfile.TemporaryDirectory(prefix="patronus-e2e-")
        self.addCleanup(home.cleanup)
        self.user = User(Path(home.name))

    def test_it_needs_dev_and_loopback(self):
        for arguments, cause in ((["--no-password"], "requires --dev"),
                                 (["--dev", "--no-password", "--redis-addr", "0.0.0.0:6379"], "not a loopback address"),
                                 (["--dev", "--no-password", "--etcd-addr", "0.0.0.0:2379"], "not a loopback address")):
            done = self.user.run("patronusd", *arguments)
            self.assertEqual(done.returncode, 2)
            self.assertIn(cause, done.stderr)

    def test_it_opens_the_shared_namespaces_until_the_next_start(self):
        with DevNode(self.user, ["--no-password", "--data-dir", "data"]) as node:
            url, etcd_port = node.printed("Redis"), node.port("etcd")
            self.assertRegex(url, r"^redis://127\.0\.0\.1:\d+$")
            self.assertTrue(redis.Redis.from_url(url + "/15").mset({f"key{number}": number for number in range(20)}))
            self.assertEqual(self.user.ctl("state", "get", "redis-15", "key7"), "7")
            self.assertEqual(etcdctl(node, "put", "greeting", "hello").stdout, "OK\n")
            self.assertEqual(self.user.ctl("state", "get", "etcd", "greeting"), "hello")
            self.assertNotEqual(etcdctl(node, "user", "add", "me:secret").returncode, 0)

            self.assert_status(node.client().ask("GET", "/api/v1/state/etcd/greeting"), 401)
            self.assertEqual(node.client().ask("POST", "/v3/kv/put", PUT, JSON).status, 401)
            self.assert_status(Client(etcd_port, None).ask("GET", "/api/v1/state/etcd/greeting", None, JSON), 404)

            # An application keeps to its own databases, also after its token has ended.
            shop = json.loads(self.user.ctl("token", "add", "shop", "--role", "operator", "--redis", "shop", "-o", "json"))
            client = redis.Redis.from_url(url, password=shop["token"])
            self.assertTrue(client.set("cart", 1))
            self.assertIsNone(redis.Redis.from_url(url).get("cart"))
            self.user.ctl("token", "revoke", shop["id"])
            self.assertRaises(redis.AuthenticationError, client.set, "cart", 2)

        with DevNode(self.user, ["--data-dir", "data"], {"_PATRONUS_NO_PASSWORD_PARENT": "1"}) as node:
            self.assertRaises(redis.AuthenticationError, redis.Redis("127.0.0.1", node.port("Redis")).get, "key7")
            self.assertIn("user name is empty", etcdctl(node, "get", "greeting").stderr)
            self.assertNotIn("no-password", self.user.ctl("token", "list"))

    def test_it_refuses_what_a_web_page_can_send(self):
        with DevNode(self.user, ["--no-password"]) as node:
            for beginning in (b"POST / HTTP/1.1\r\nHost: localhost\r\n\r\n", b"SET /page HTTP/1.1\r\n", b"Host: localhost\r\n",
                              b"\x16\x03\x01\x02\n", b"\x00\x03\x00\x30\n"):
                with socket.create_connection(("127.0.0.1", node.port("Redis")), DEADLINE_SECONDS) as connection:
                    connection.sendall(beginning + b"SET page 1\r\nQUIT\r\n")
                    with connection.makefile() as replies:
                        self.assertRegex(replies.read(), r"\A-ERR Protocol error.*\n\Z")
            self.assertEqual(redis.Redis.from_url(node.printed("Redis")).dbsize(), 0)

            etcd = Client(node.port("etcd"), None)
            for headers in ({**JSON, "Origin": "https://example.org"}, {**JSON, "Sec-Fetch-Mode": "no-cors"},
                            {**JSON, "Host": "example.org:2379"}, {**JSON, "Host": "127.0.0.1.example.org"},
                            {"Content-Type": "text/plain; application/json"}, {"Content-Type": "application/x-www-form-urlencoded"}):
                refusal = etcd.ask("POST", "/v3/kv/put", PUT, headers)
                self.assertEqual(refusal.status, 403, headers)
                self.assertIn("could have come from a web page", refusal.text())
            self.assertEqual(etcdctl(node, "get", "page").stdout, "")
            self.assert_status(etcd.ask("POST", "/v3/kv/put", PUT, {**JSON, "Host": "localhost"}), 200)
            self.assertEqual(etcdctl(node, "get", "page").stdout, "page\n1\n")


if __name__ == "__main__":
    main()
