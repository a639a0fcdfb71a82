"""The same stories through every entry to the restore pipeline: a second loss, later revocations, a wrong clock, and a removed
application."""

from __future__ import annotations

import json
import shutil
import time
from typing import Any, Callable, Optional

from archived import SECRET, destroy, start_restored, wait_archived
from case import main
from client import Client
from cluster import ADMIN, PASSWORD, Cluster
from lost_cluster import at_text
from offsite import cluster_id
from receivers import WebReceiver
from recovery import PASSPHRASE, Machine, Recovering
from waiting import wait_for
from wall_clock import WallClock

# The stories happen an hour ago, so that no restore waits for further uploads.
AGO_SECONDS = 3600
KEYS_THEN = {"first", "while-ahead", "after-correction"}
KEYS_LATEST = KEYS_THEN | {"late", "second"}

Restored = tuple[Client, list[dict[str, str]]]  # a node of the new cluster, and the tokens that the restore has issued


def status_with(client: Client, token: str, path: str) -> int:
    return client.ask("GET", f"/api/v1/{path}", None, {"Authorization": f"Bearer {token}"}).status


class Entries(Recovering):
    def json(self, *arguments: str, **environment: str) -> Any:
        cluster = self.cluster if self.cluster.running() else None
        return json.loads(self.ctl(cluster, *arguments, "-o", "json", **SECRET, **environment).stdout)

    def put(self, key: str) -> None:
        wait_archived(self.node, self.assert_status(self.node.put("story", key, b"1"), 201).json()["mod_revision"])

    def live_the_first_cluster(self, clock: WallClock) -> None:
        self.json("backup", "set", f"{self.files}?sync-interval=100ms")
        self.json("notify", "add", "alive", self.web.url, "--kind", "heartbeat")
        boss = self.json("token", "add", "boss", "--role", "admin")
        self.revoked = boss["token"]
        self.reader = self.json("token", "add", "reader", "--role", "viewer")["token"]
        self.shop = self.json("app", "add", "shop", "--redis")["token"]
        self.json("app", "add", "wiki", "--host", "wiki.example.org")
        for namespace in ("shop", "shop-3", "private"):
            self.assert_status(self.node.put(namespace, "key", b"1"), 201)
        self.json("namespace", "set", "private", "--private")
        self.json("namespace", "grant", "private", "--token", "reader")
        self.assertEqual(status_with(self.node, self.reader, "state/private/key"), 200)
        self.put("first")

        clock.set(f"+{7200 - AGO_SECONDS}")
        self.cluster.log_in()
        self.put("while-ahead")
        clock.set(f"-{AGO_SECONDS}")
        wait_for("the correction", lambda: self.node.ask("GET", "/api/v1/auth/me").status == 401)
        self.cluster.log_in()
        self.put("after-correction")
        self.json("snapshot", "save", str(self.home / "snapshot"))
        at = time.time()
        self.at = at_text(at - AGO_SECONDS)
        wait_for("a later millisecond", lambda: time.time() > at + 0.002)

        self.json("token", "revoke", boss["id"], "--yes")
        self.json("namespace", "revoke", "private", "--token", "reader", "--yes")
        self.json("app", "rule", "add", "wiki", "--path", "/", "--role", "admin")
        self.json("app", "remove", "shop", "--yes")
        self.put("late")

    def check_application(self, client: Client, tokens: list[dict[str, str]]) -> None:
        self.assertEqual([one["app"] for one in tokens], ["shop"])
        for token, status in ((tokens[0]["token"], 200), (self.shop, 401)):
            self.assertEqual([status_with(client, token, f"state/{name}/key") for name in ("shop", "shop-3")], [status] * 2)

    def check_revocations(self, client: Client) -> None:
        self.assertEqual(status_with(client, self.revoked, "users"), 401)
        self.assertEqual(status_with(client, self.reader, "state/private/key"), 403)
        [host] = self.assert_status(client.ask("GET", "/api/v1/applications/wiki"), 200).json()["hosts"]
        self.assertEqual([(rule["path"], rule["role"]) for rule in host["rules"]], [("/", "admin")])

    def check_into_cluster(self, *source: str) -> None:
        restore = ("backup", "restore", "--into-cluster", "--at", self.at, "--yes", *source)
        self.json(*restore, "--namespace", "story", "--as", "look")
        self.assertEqual(set(self.node.list_all("look")), KEYS_THEN)
        self.check_application(self.node, [{"app": "shop", "token": self.json(*restore, "--app", "shop")["token"]}])
        self.check_revocations(self.node)
        self.json("app", "remove", "shop", "--yes")
        self.json("namespace", "clear", "look", "--yes")

    def by_setup(self, at: str) -> Restored:
        machine = Machine(self)
        report = json.loads(machine.setup("--restore", self.kit, "--at", at, "-o", "json").stdout)
        machine.start()
        client = machine.client()
        client.token = client.post("/api/v1/auth/login", {"email": ADMIN, "password": PASSWORD}).json()["access_token"]
        return client, report["tokens"]

    def by_command(self, at: str) -> Restored:
        report = self.json("backup", "restore", "--from", self.files, "--at", at, "--data-dir", str(self.node.data))
        return start_restored(self.cluster), report["tokens"]

    def by_setting(self, at: str) -> Restored:
        """As the node's log says for a second loss. A log must not have tokens, so the operator creates them."""
        if at == "latest":
            (self.directory / self.first / "restored-latest").unlink(missing_ok=True)
        self.node.environment |= {"PATRONUS_RESTORE": at, "PATRONUS_RESTORE_FROM": f"{self.files}/{self.first}"}
        start_restored(self.cluster)
        del self.node.environment["PATRONUS_RESTORE"], self.node.environment["PATRONUS_RESTORE_FROM"]
        if at == "latest":
            return self.node, []
        self.node.wait_logged("patronusctl app rotate shop")
        return self.node, [{"app": "shop", "token": self.json("app", "rotate", "shop")["token"]}]

    def by_snapshot(self, at: str) -> Restored:
        file = str(self.home / "snapshot")
        if at == "latest":
            file = self.json("backup", "restore", "--from", self.files, "--snapshot", file + ".latest")["file"]
        report = self.json("snapshot", "restore", file, "--data-dir", str(self.node.data))
        return start_restored(self.cluster), report["restore"]["tokens"]

    def forget_restore(self, claim: Optional[bytes]) -> None:
        """The target is again as after the second loss."""
        destroy(self.cluster)
        for machine in self.machines:
            if machine.root.exists():
                machine.lose()
        for path in [*self.directory.iterdir(), *(self.directory / self.first).glob("restored-*")]:
            if path.name not in (self.first, self.second):
                shutil.rmtree(path) if path.is_dir() else path.unlink()
        if claim:
            (self.directory / self.first / "restored-latest").write_bytes(claim)

    def test_the_stories(self) -> None:
        self.web = WebReceiver()
        self.addCleanup(self.web.close)
        self.cluster = self.enterContext(Cluster(size=1))
        self.node = self.cluster.nodes[0]
        clock = WallClock(self.cluster)
        clock.set(f"-{AGO_SECONDS}")
        clock.give_to(self.node)
        self.first = cluster_id(self.cluster.start())
        self.live_the_first_cluster(clock)
        for source in ((), ("--from", self.files)):
            with self.subTest(entry="--into-cluster", source=source):
                self.check_into_cluster(*source)
        self.json("backup", "kit", str(self.kit), **PASSPHRASE)
        self.json("backup", "now")
        running = self.ctl(None, "backup", "restore", "--from", self.files, "--data-dir", str(self.home / "x"), code=6, **SECRET)
        self.assertIn(self.node.address, running.stderr)
        destroy(self.cluster)
        self.by_setting("latest")
        self.second = cluster_id(self.cluster)
        self.put("second")
        claim = (self.directory / self.first / "restored-latest").read_bytes()
        destroy(self.cluster)

        [drill] = self.json("backup", "drill", str(self.kit), **PASSPHRASE)["items"]
        self.assertEqual((drill["ok"], drill["cluster_id"]), (True, self.second))
        self.ctl(None, "backup", "restore", "--from", self.files, "--cluster", self.first, "--data-dir", str(self.home / "x"), code=6,
                 **SECRET)
        entries: list[Callable[[str], Restored]] = [self.by_setup, self.by_command, self.by_setting, self.by_snapshot]
        for entry in entries:
            for at, keys in (("latest", KEYS_LATEST), (self.at, KEYS_THEN)):
                with self.subTest(entry=entry.__name__, at=at):
                    self.forget_restore(claim)
                    if entry == self.by_setting and at != "latest":
                        self.check_leftover_time(claim)
                    self.web.requests.clear()
                    client, tokens = entry(at)
                    self.assertEqual(set(client.list_all("story")), keys)
                    self.check_revocations(client)
                    if at != "latest":
                        self.check_application(client, tokens)
                    wait_for("a heartbeat", lambda: self.web.requests)

    def check_leftover_time(self, claim: bytes) -> None:
        """Without any claim, the time may be that of the first restore, and would discard the second cluster's writes."""
        self.forget_restore(None)
        self.ctl(None, "backup", "restore", "--once", "--from", f"{self.files}/{self.first}", "--at", self.at,
                 "--data-dir", str(self.node.data), code=6, **SECRET)
        self.forget_restore(claim)


if __name__ == "__main__":
    main()
