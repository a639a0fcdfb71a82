"""What each release has stored opens with this program, whole."""

from __future__ import annotations

import shutil
import sys
import tempfile
from pathlib import Path

from archived import SECRET
from case import main
from client import Client
from cluster import ADMIN, PASSWORD, ROOT, Cluster, Node
from definitions import FREE, definitions
from fixtures import FIXTURES, NEXT, Fixture, contains
from offsite import restore
from operators import CONFLICT, NO_QUORUM, Ctl, Operator
from releases import RELEASES, cluster_version_of
from waiting import wait_for

FIRST, *LATER = *RELEASES, NEXT
FAKETIME = Path("/usr/lib") / f"{sys.implementation._multiarch}/faketime/libfaketimeMT.so.1"
# jemalloc asks for the time before libfaketime is ready, so these nodes use the C library's allocator.
IN_TEN_YEARS = {"LD_PRELOAD": f"{FAKETIME}:libstdc++.so.6:libc.so.6", "FAKETIME": "+3653d", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
                "NO_FAKE_STAT": "1"}


class Fixtures(Ctl):
    def unpack(self, release: str) -> Fixture:
        holder = tempfile.TemporaryDirectory(prefix="patronus-e2e-")
        self.addCleanup(holder.cleanup)
        return Fixture(release, Path(holder.name))

    @staticmethod
    def start(cluster: Cluster) -> Node:
        for node in cluster.nodes:
            node.token = "there is an administrator already"
        return cluster.start().nodes[0]

    def check_secrets(self, fixture: Fixture, node: Node) -> None:
        self.assert_status(Client(node.port).post("/api/v1/auth/login", {"email": "viewer@example.org", "password": PASSWORD}), 200)
        again = node.put("other", "folder/twice", b"second", {"Idempotency-Key": "fixture"})
        self.assertTrue(contains(again.json(), fixture.content["keyed_write"]), f"it was done again: {again}")
        if "token" in fixture.content:
            program = Client(node.port)
            program.token = fixture.content["token"]
            self.assert_status(program.get("app", "text"), 200)
            self.assert_status(program.get("other", "folder/twice"), 403)

    def check_stored_login(self, fixture: Fixture, cluster: Cluster) -> None:
        operator = Operator(cluster, fixture.home)
        operator.session.write_text(operator.session.read_text().replace(fixture.content["endpoint"], cluster.nodes[0].address))
        self.assertEqual(self.ok(operator.run("state", "get", "app", "text")).strip(), "grüße")

    def test_data_directories(self) -> None:
        for release, settings in [(one, {}) for one in LATER] + [(one, IN_TEN_YEARS) for one in LATER]:
            with self.subTest(release, later=bool(settings)), Cluster(settings=settings) as cluster:
                fixture = self.unpack(release)
                for node in cluster.nodes:
                    shutil.copytree(fixture.home / node.name, node.data.parent, dirs_exist_ok=True)
                first = self.start(cluster)
                count = sum(fixture.check(node, ("everywhere", "tail", "sessions")) for node in cluster.nodes)
                self.check_secrets(fixture, first)
                self.check_stored_login(fixture, cluster)
                samples = first.ask("GET", fixture.content["history"]["path"]).json()["samples"]
                self.assertTrue(contains(samples[:2], fixture.content["history"]["samples"]), samples)
                for node in cluster.nodes:
                    self.assertEqual([path.name for pattern in ("aside-*", "*.damaged-*") for path in node.data.parent.rglob(pattern)], [])
        self.saw(f"{count} items of each of {LATER}, also ten years later")

    def test_an_old_cluster_with_a_dead_member_serves_once_that_member_is_removed(self) -> None:
        for release in RELEASES[1:-1]:
            with self.subTest(release), Cluster() as cluster:
                fixture, dead = self.unpack(release), cluster.nodes.pop()
                for node in cluster.nodes:
                    shutil.copytree(fixture.home / node.name, node.data.parent, dirs_exist_ok=True)
                    node.start()
                for node in cluster.nodes:
                    wait_for("a leader", lambda: node.ask("GET", "/api/v1/cluster/status").json()["writes"] == "upgrade_pending")
                operator = self.operator(cluster)
                self.ok(operator.run("login", "--email", ADMIN, *operator.flags(), PATRONUS_PASSWORD=PASSWORD))
                first = cluster.nodes[0]
                first.token = first.post("/api/v1/auth/login", {"email": ADMIN, "password": PASSWORD}).json()["access_token"]
                refused = first.get("app", "text")
                self.assertEqual((refused.status, refused.json()["code"]), (503, "upgrade_pending"))
                self.assertEqual(first.ask("GET", "/health/ready").status, 503)
                findings = self.shown(operator.run("doctor", "-o", "json"), NO_QUORUM)["findings"]
                self.assertIn("upgrade_pending", [one["code"] for one in findings])
                self.ok(operator.run("status"), NO_QUORUM)
                self.ok(operator.run("upgrade", "finish"), CONFLICT)

                self.ok(operator.run("node", "remove", dead.name, "--yes"))
                cluster.wait_ready()
                for node in cluster.nodes:
                    node.token = first.token
                    self.assertEqual(node.status()["cluster_version"], cluster_version_of(ROOT))
                    fixture.check(node, ("everywhere", "tail"))

    def test_snapshot_files(self) -> None:
        for release in (FIRST, *LATER):
            with self.subTest(release), Cluster(1) as cluster:
                fixture = self.unpack(release)
                self.ok(self.operator(cluster).run("snapshot", "restore", str(fixture.home / "snapshot"), "--keep-sessions",
                                                   "--data-dir", str(cluster.nodes[0].data)))
                node = self.start(cluster)
                fixture.check(node, ("everywhere", "sessions"))
                self.check_secrets(fixture, node)
                self.check_stored_login(fixture, cluster)

    def test_snapshot_files_go_into_a_running_cluster(self) -> None:
        with Cluster(1).start() as cluster:
            node, operator = cluster.nodes[0], self.operator(cluster)
            for release in (FIRST, *LATER):
                fixture = self.unpack(release)
                self.ok(operator.run("snapshot", "restore", str(fixture.home / "snapshot"), "--into-cluster", "--other-cluster", "--yes",
                                     *operator.flags(), PATRONUS_TOKEN=str(node.token)))
                self.assertEqual(node.get("app", "bytes").body, bytes(range(256)))
                self.assertEqual(node.get("redis", "session").status, 404 if release == FIRST else 200)
                self.assertEqual({site["name"] for site in node.ask("GET", "/api/v1/sites").json()["items"]}, {"Köln", "Oslo"})

    def test_backups(self) -> None:
        for release in (FIRST, *LATER):
            with self.subTest(release), Cluster(1) as cluster:
                fixture = self.unpack(release)
                done = restore(SECRET if (FIXTURES / release / "archive").exists() else {},  # only an archive needs it
                               "--from", f"file://{fixture.home}/backups", "--data-dir", str(cluster.nodes[0].data), "--node-id", "n1")
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                node = self.start(cluster)
                fixture.check(node, ("everywhere",))
                self.check_secrets(fixture, node)

    def test_a_data_directory_of_the_first_release_is_left_alone_and_the_steps_are_named(self) -> None:
        with Cluster() as cluster:
            fixture, node = self.unpack(FIRST), cluster.nodes[0]
            shutil.copytree(fixture.home / node.name, node.data.parent, dirs_exist_ok=True)
            stored = {path: path.read_bytes() for path in node.data.iterdir() if path.stat().st_size > 100}
            node.start()
            self.assertEqual(node.wait_ended(), 1)
            node.process = None
            line = node.wait_logged("patronusctl snapshot save FILE", f"snapshot restore FILE --keep-sessions --data-dir {node.data}")
            self.assertTrue(stored and all(path.read_bytes() == content for path, content in stored.items()))

            shutil.rmtree(node.data)
            for path in node.data.parent.glob("dashboard.db*"):
                path.unlink()
            self.ok(self.operator(cluster).run("snapshot", "restore", str(fixture.home / "snapshot"), "--keep-sessions",
                                               "--data-dir", str(node.data)))
            self.start(cluster)
            wait_for("three voters", lambda: [one["standing"] for one in node.status()["nodes"]] == ["voter"] * 3)
            for one in cluster.nodes:
                fixture.check(one, ("everywhere", "sessions"))
            self.assertIn(ADMIN, str(node.ask("GET", "/api/v1/auth/me").json()))
            self.saw(line)

    def test_limits_and_numbers_are_those_of_their_versions(self) -> None:
        now = set(definitions(ROOT))
        for release in LATER:
            pinned = {line for line in (FIXTURES / release / "definitions.txt").read_text().splitlines() if line.split()[0] not in FREE}
            self.assertEqual(sorted(pinned - now), [], f"of {release}; see 'A change of a format' in ARCHITECTURE.md")
        self.assertEqual(sorted(now - pinned), [], "these are new; run make fixtures")


if __name__ == "__main__":
    main()
