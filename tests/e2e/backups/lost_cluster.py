"""A cluster that loses every disk, and is brought back from its copies off site: what tests of that have in common."""

from __future__ import annotations

import datetime
import json
import re
import shutil
import sqlite3
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Callable, Mapping, Optional
from urllib.parse import parse_qs, unquote, urlsplit

from case import Case
from cluster import ADMIN, PASSWORD, Cluster, Node, clean_environment
from offsite import Beside, cluster_id, litestream, restore
from ports import Ports
from waiting import DEADLINE_SECONDS, wait_for

WRITE_PAUSE_SECONDS = 0.01
QUIET_SECONDS = 2.0  # after the point in time, so that what was there then is known for sure
LAST_WRITES_SECONDS = 1.0  # the cluster is lost while it copies these
PART_BYTES = 32 << 20  # of a whole copy


class Rows:
    """Sites and users that are made one after the other, each with the time of its acknowledgement."""

    def __init__(self, node: Node) -> None:
        self.node = node
        self.sites: dict[str, float] = {}
        self.users: dict[str, float] = {}

    def write_for(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        self._write_until(lambda: time.monotonic() > end)

    def write_past_a_checkpoint(self, nodes: list[Node]) -> None:
        """Until each Litestream has begun another WAL file, so that a restore must put several together."""
        before, deadline = {node: latest_wal(node) for node in nodes}, time.monotonic() + DEADLINE_SECONDS

        def have_moved_on() -> bool:
            assert time.monotonic() < deadline, f"no checkpoint of Litestream after {before}"
            return all(latest_wal(node) > before[node] for node in nodes)

        self._write_until(have_moved_on)
        self.write_for(LAST_WRITES_SECONDS)

    def _write_until(self, is_enough: Callable[[], bool]) -> None:
        while not is_enough():
            number = len(self.sites)
            name = f"site {number}"
            made = self.node.post("/api/v1/sites", {"name": name, "endpoints": [
                {"address": f"10.0.{number // 250}.{number % 250}:7000", "interface_type": "fiber", "cost_per_gb": 0.5}]})
            assert made.status == 201, str(made)
            self.sites[name] = time.time()
            if number % 25 == 0:
                email = f"user{number}@example.org"
                made = self.node.post("/api/v1/users", {"email": email, "name": "N", "role": "viewer", "password": PASSWORD})
                assert made.status == 201, str(made)
                self.users[email] = time.time()
            time.sleep(WRITE_PAUSE_SECONDS)


def latest_wal(node: Node) -> str:
    """Litestream numbers them."""
    return max(path.name for path in node.database.with_name(".dashboard.db-litestream").glob("generations/*/wal/*.wal"))


def sites_of(node: Node) -> set[str]:
    names: set[str] = set()
    cursor = ""
    while True:
        answer = node.ask("GET", f"/api/v1/sites?limit=500&consistency=linearizable{cursor}")
        assert answer.status == 200, str(answer)
        page = answer.json()
        names |= {site["name"] for site in page["items"]}
        if not page["cursor"]:
            return names
        cursor = f"&cursor={page['cursor']}"


def users_of(node: Node) -> set[str]:
    answer = node.ask("GET", "/api/v1/users")
    assert answer.status == 200, str(answer)
    return {user["email"] for user in answer.json()["items"]}


def at_text(unix: float) -> str:
    return datetime.datetime.fromtimestamp(unix, datetime.timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")


class LostCluster(Case):
    """A target as release 0.4.0 left it without an archive: Litestream's copies, and whole copies of the state."""

    curl_options = ["--user", "S3RVER:S3RVER"]

    def setUp(self) -> None:
        holder = tempfile.TemporaryDirectory(prefix="patronus-e2e-")
        self.addCleanup(holder.cleanup)
        self.home = Path(holder.name)
        self.ports = Ports()
        self.addCleanup(self.ports.release)
        self.beside: list[Beside] = []
        self.addCleanup(lambda: [one.kill_all() for one in self.beside])
        litestream()

    def start_beside(self, cluster: Cluster, targets: str, settings: Optional[Mapping[str, str]] = None) -> None:
        # The nodes can't archive there: they have no keys for a bucket, and in a directory a file has the name of the archive's folder.
        for url in re.split("[ ,]", targets):
            if url.startswith("file://"):
                folder = Path(unquote(urlsplit(url).path)) / cluster_id(cluster)
                folder.mkdir(parents=True, exist_ok=True)
                (folder / "archive").touch()
        self.beside = [Beside(node, targets, self.ports.take(), settings) for node in cluster.nodes]

    def store(self, target: str, name: str, content: bytes) -> None:
        """Writes an object to a directory or to S3."""
        url = urlsplit(target)
        if url.scheme == "file":
            path = Path(unquote(url.path)) / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content)
            return
        subprocess.run(["curl", "--silent", "--show-error", "--fail", "--noproxy", "*", "--request", "PUT", "--data-binary", "@-",
                        "--aws-sigv4", "aws:amz:us-east-1:s3", "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", *self.curl_options,
                        f"{parse_qs(url.query)['endpoint'][0]}/{url.netloc}{url.path}/{name}"],
                       input=content, env=clean_environment({}), check=True)

    def store_whole_copy(self, node: Node, target: str) -> None:
        """The node's present state, in the layout of io/services/backups/offsite/states.h."""
        made = self.assert_status(node.post("/api/v1/snapshots"), 201).json()
        content = bytearray()
        while len(content) < made["bytes"]:
            content += self.assert_status(node.ask("GET", f"/api/v1/snapshots/{made['id']}?offset={len(content)}"), 200).body
        name = f"{node.status()['cluster_id']}/{node.name}/state/{made['id']}"
        parts = [bytes(content[at:at + PART_BYTES]) for at in range(0, len(content), PART_BYTES)]
        if len(parts) == 1:
            self.store(target, f"{name}.snapshot", parts[0])
            return
        for number, part in enumerate(parts):
            self.store(target, f"{name}/{number:06}", part)
        self.store(target, f"{name}.parts", str(len(parts)).encode())

    def wait_shipped(self) -> None:
        """Until each node's target has its database, and a whole copy of its present state."""
        for one in self.beside:
            self.store_whole_copy(one.node, one.targets)
        for one in self.beside:
            wait_for(f"the database of {one.node} to be copied: {one.tail()}", lambda: self.is_well(one))

    @staticmethod
    def is_well(one: Beside) -> bool:
        status = one.status()
        return status["problem"] is None and bool(status["targets"]) and all(
            target["lag_ms"] is not None and target["lag_ms"] < 20_000 for target in status["targets"])

    def wait_copied(self, cluster: Cluster, sites: set[str]) -> None:
        """Until the databases have these sites, and each node reports that its targets have copied them, unasked."""
        cluster.wait_caught_up()
        self.check_databases(cluster, sites)
        written = time.monotonic()
        for one in self.beside:
            wait_for(f"the copies of {one.node} to catch up", lambda: 1000 * (time.monotonic() - written) > max(
                target["lag_ms"] for target in one.status()["targets"]))

    def lose_everything(self, cluster: Cluster) -> None:
        for one in self.beside:
            one.kill_all()
        self.beside = []
        for path in self.home.rglob("archive"):
            if path.is_file():
                path.unlink()
        for node in cluster.nodes:
            if node.alive():
                node.kill()
            for path in node.data.parent.iterdir():
                if path != node.log:
                    shutil.rmtree(path) if path.is_dir() else path.unlink()

    def lead_from(self, cluster: Cluster) -> Node:
        """The others join the first node, which has been restored, and who could log in can."""
        first, *others = cluster.nodes
        if not first.alive():
            first.start()
        wait_for("the first node to lead", first.is_leader)
        # A moment ago it could not vouch for anybody.
        wait_for("sessions to have ended", lambda: first.ask("GET", "/api/v1/auth/me").status == 401)
        login = first.post("/api/v1/auth/login", {"email": ADMIN, "password": PASSWORD})
        self.assert_status(login, 200)
        for node in cluster.nodes:
            node.token = login.json()["access_token"]
        for node in others:
            if not node.alive():
                node.start()
        wait_for("three voters", lambda: [one["standing"] for one in first.status()["nodes"]] == ["voter"] * 3)
        cluster.wait_ready()
        cluster.wait_caught_up()
        return first

    def check_databases(self, cluster: Cluster, sites: set[str]) -> None:
        """What each node has projected: sound, and the same."""
        for node in cluster.nodes:
            path = node.database

            def names() -> set[str]:
                if not path.exists():
                    return set()
                database = sqlite3.connect(f"file:{path}?mode=ro", uri=True, timeout=5)
                try:
                    return {row[0] for row in database.execute("SELECT name FROM sites")}
                except sqlite3.OperationalError:
                    return set()
                finally:
                    database.close()

            wait_for(f"the database of {node} to have the sites", lambda: names() == sites)
            database = sqlite3.connect(f"file:{path}?mode=ro", uri=True, timeout=5)
            self.assertEqual(database.execute("PRAGMA integrity_check").fetchone()[0], "ok")
            database.close()

    def lose_and_restore(self, target: str, secrets: Mapping[str, str]) -> None:
        with Cluster(settings={"PATRONUS_CHECKPOINT_INTERVAL": "1"}).start() as cluster:
            lost = cluster_id(cluster)
            self.start_beside(cluster, target, secrets)
            keys = self.put_keys(cluster)
            cluster.wait_caught_up()
            self.wait_shipped()
            rows = Rows(cluster.nodes[1])
            rows.write_past_a_checkpoint(cluster.nodes)
            self.wait_copied(cluster, set(rows.sites))
            at = time.time()
            sites_then, users_then = set(rows.sites), set(rows.users)
            time.sleep(QUIET_SECONDS)
            rows.write_past_a_checkpoint(cluster.nodes)
            copied_sites, copied_users = set(rows.sites), set(rows.users)
            self.wait_copied(cluster, copied_sites)
            rows.write_for(LAST_WRITES_SECONDS)
            self.lose_everything(cluster)

            # The latest state, by hand, as in deploy/docs/reference/backups.md.
            found = restore(secrets, "--from", target, "--data-dir", str(cluster.nodes[0].data), "--node-id", "n1", "-o", "json")
            self.assertEqual(found.returncode, 0, found.stdout + found.stderr)
            report = json.loads(found.stdout)
            self.assertEqual(report["lost_cluster_id"], lost)
            self.assertLessEqual(report["keys_at"], report["at"])
            first = self.lead_from(cluster)
            self.assertEqual(cluster_id(cluster), report["cluster_id"])
            sites, users = sites_of(first), users_of(first)
            self.assertEqual(copied_sites - sites, set(), "sites that were reported as copied are lost")
            self.assertLessEqual(sites, set(rows.sites))
            self.assertLessEqual(copied_users, users)
            user = first.post("/api/v1/auth/login", {"email": min(rows.users), "password": PASSWORD})
            self.assert_status(user, 200)
            self.assertEqual(set(first.list_all("demo")), keys)
            self.check_databases(cluster, sites)
            newest = max(when for name, when in rows.sites.items() if name in sites)
            again = restore(secrets, "--from", target, "--data-dir", str(first.data))
            self.assertEqual(again.returncode, 1)
            self.assertIn("is not empty", again.stderr)

            self.lose_again(cluster, target, secrets, lost)
            first = self.restore_by_themselves(cluster, target, secrets, lost, at_text(at))
            self.assertEqual(sites_of(first), sites_then)
            self.assertEqual(users_of(first), users_then | {ADMIN})
            self.assertEqual(set(first.list_all("demo")), keys)
            self.check_databases(cluster, sites_then)
            self.assertEqual(len({node.status()["cluster_id"] for node in cluster.nodes}), 1)
            self.assertNotIn(cluster_id(cluster), (lost, report["cluster_id"]))
            self.lose_one_disk(cluster)
            self.assertEqual(sites_of(first), sites_then)
            self.saw(f"{len(rows.sites)} sites; latest lacked the last {max(0.0, max(rows.sites.values()) - newest):.2f} s; "
                     f"at a time {len(sites_then)}, exactly those of then")

    def lose_and_restore_parts(self, target: str, secrets: Mapping[str, str], source: str = "") -> None:
        """A state that is larger than one part of 32 MiB. `source` is another URL of the target, which Litestream never gets."""
        source = source or target
        with Cluster(size=1, settings={"PATRONUS_CHECKPOINT_INTERVAL": "1"}).start() as cluster:
            node = cluster.nodes[0]
            values = {f"key{number}": f"{number:04}".encode() * 125_000 for number in range(70)}
            for name, value in values.items():
                self.assert_status(node.put("demo", name, value), 201)
            self.start_beside(cluster, target, secrets)
            self.wait_shipped()
            self.lose_everything(cluster)
            found = restore(secrets, "--from", source, "--data-dir", str(node.data), "--node-id", node.name)
            self.assertEqual(found.returncode, 0, found.stdout + found.stderr)
            node.start()
            wait_for("the node to lead", node.is_leader)
            wait_for("sessions to have ended", lambda: node.ask("GET", "/api/v1/auth/me").status == 401)
            login = self.assert_status(node.post("/api/v1/auth/login", {"email": ADMIN, "password": PASSWORD}), 200)
            node.token = login.json()["access_token"]
            self.assertEqual([name for name, value in values.items() if node.get("demo", name).body != value], [])
            self.saw(found.stdout.strip())

    def put_keys(self, cluster: Cluster) -> set[str]:
        """Of a namespace: they are in whole copies alone."""
        names = {f"key{number}" for number in range(20)}
        for name in names:
            self.assert_status(cluster.nodes[0].put("demo", name, b"value"), 201)
        return names

    def lose_again(self, cluster: Cluster, target: str, secrets: Mapping[str, str], lost: str) -> None:
        """The new cluster ships under its own id, and is lost too."""
        self.start_beside(cluster, target, secrets)
        self.wait_shipped()
        self.lose_everything(cluster)
        several = restore(secrets, "--from", target, "--data-dir", str(self.home / "x"))
        self.assertIn("multiple clusters", several.stderr)
        self.assertIn(lost, several.stderr)
        successor = restore(secrets, "--from", self.source_of(target, lost), "--data-dir", str(self.home / "x"))
        self.assertEqual(successor.returncode, 6, "the first cluster lacks the writes of the second")

    @staticmethod
    def source_of(target: str, cluster: str) -> str:
        place, _, query = target.partition("?")
        return f"{place}/{cluster}" + (f"?{query}" if query else "")

    def restore_by_themselves(self, cluster: Cluster, target: str, secrets: Mapping[str, str], lost: str, what: str) -> Node:
        """Each node is told to bring back the lost cluster: as of a time, or the latest."""
        place, source = target.partition("?")[0], self.source_of(target, lost)
        for node in cluster.nodes:
            node.environment |= {"PATRONUS_RESTORE": what, "PATRONUS_RESTORE_FROM": source,
                                 "PATRONUS_LITESTREAM": str(litestream()), **secrets}
        self.interrupt_a_restore(cluster.nodes[0])
        if place.startswith("file://"):
            self.leave_half_a_restore(cluster.nodes[0], Path(place.removeprefix("file://")) / lost, what)
        for node in cluster.nodes:
            node.start()
        return self.lead_from(cluster)

    def interrupt_a_restore(self, node: Node) -> None:
        """The node is killed while it fetches the copies. Its next start must begin again."""
        program, asked = self.home / "hangs", self.home / "asked"
        program.write_text(f"#!/bin/sh\ntouch {asked}\nexec tail -f /dev/null\n")  # until it is killed with the node
        program.chmod(0o755)
        usual = node.environment["PATRONUS_LITESTREAM"]
        node.environment["PATRONUS_LITESTREAM"] = str(program)
        node.start()
        wait_for("the restore to begin", asked.exists)
        node.kill()
        asked.unlink()
        node.environment["PATRONUS_LITESTREAM"] = usual

    def leave_half_a_restore(self, node: Node, copies: Path, what: str) -> None:
        """As after a kill while it wrote its data directory. It has claimed the restore at the target by then."""
        made = "0123456789abcdef" * 2
        name = "restored-" + re.sub("[^0-9A-Za-z]", "-", what)
        (copies / name).write_text(json.dumps({"cluster": made, "node": node.name}))
        node.data.mkdir(parents=True, exist_ok=True)
        (node.data / "restoring").write_text(made)
        (node.data / "half").write_text("half of a log")

    def lose_one_disk(self, cluster: Cluster) -> None:
        """The others fill it, although the node is still told to restore: what was restored before, or something else."""
        first, *others = cluster.nodes
        for what in (first.environment["PATRONUS_RESTORE"], at_text(time.time())):
            first.environment["PATRONUS_RESTORE"] = what
            first.kill()
            shutil.rmtree(first.data)
            first.database.unlink(missing_ok=True)
            wait_for("another leader", lambda: any(node.is_leader() for node in others))
            now = others[0].status()["cluster_id"]
            first.start()
            wait_for("the first node to be filled", lambda: first.is_ready() and first.status()["cluster_id"] == now)
