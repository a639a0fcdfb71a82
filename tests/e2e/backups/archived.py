"""What tests of the archive have in common."""

from __future__ import annotations

import json
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any, Mapping, Optional

from case import Case
from cluster import ADMIN, CLUSTER_SECRET, PASSWORD, Cluster, Node
from load import NAMESPACE, Writers
from offsite import cluster_id
from operators import Operator
from ports import Ports
from waiting import wait_for

SECRET = {"PATRONUS_CLUSTER_SECRET": CLUSTER_SECRET}
NO_LITESTREAM = {"PATRONUS_LITESTREAM": "/nonexistent"}


def archive_of(node: Node) -> dict[str, Any]:
    """The status of its first archive."""
    answer = node.ask("GET", "/api/v1/backup/status")
    assert answer.status == 200, str(answer)
    return dict(next(iter(answer.json()["archives"]), {}))


def wait_archived(node: Node, revision: int) -> None:
    wait_for(f"{node} to see revision {revision} in the archive", lambda: (archive_of(node).get("revision") or 0) >= revision)


def destroy(cluster: Cluster) -> None:
    """All nodes are killed at once, and their disks are gone."""
    for node in cluster.running():
        node.pause()
    for node in cluster.nodes:
        if node.alive():
            node.kill()
        for path in node.data.parent.iterdir():
            if path != node.log:
                shutil.rmtree(path) if path.is_dir() else path.unlink()


def start_restored(cluster: Cluster) -> Node:
    """The first node has been restored, and the others join it."""
    first = cluster.nodes[0]
    first.start()
    wait_for("the first node to lead", first.is_leader)
    first.token = None
    login = wait_for("a login", lambda: first.post("/api/v1/auth/login", {"email": ADMIN, "password": PASSWORD}).json().get("access_token"))
    for node in cluster.nodes:
        node.token = login
        if not node.alive():
            node.start()
    wait_for("all to vote", lambda: [one["standing"] for one in first.status()["nodes"]] == ["voter"] * len(cluster.nodes))
    cluster.wait_ready()
    return first


class Archived(Case):
    def setUp(self) -> None:
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="patronus-e2e-")))
        self.ports = Ports()
        self.addCleanup(self.ports.release)
        self.directory = self.home / "backups"
        self.files = f"file://{self.directory}"

    def ctl(self, cluster: Optional[Cluster], *arguments: str, code: int = 0, **environment: str) -> subprocess.CompletedProcess[str]:
        """As the cluster's administrator, or without a cluster on a machine that has none."""
        operator = Operator(cluster, self.home)
        if cluster is not None:
            arguments = (*operator.flags(cluster.running()), *arguments)
            environment["PATRONUS_TOKEN"] = str(cluster.nodes[0].token)
        done = operator.run(*arguments, **NO_LITESTREAM, **environment)
        self.assertEqual(done.returncode, code, f"{arguments}: {done.stdout}{done.stderr}")
        return done

    def lose_and_restore(self, target: str, keys: Mapping[str, str]) -> None:
        """The nodes know the target's keys only from `backup set`."""
        with Cluster().start() as cluster:
            lost = cluster_id(cluster)
            told = self.ctl(cluster, "backup", "set", target, **keys).stdout
            self.assertIn("all nodes can access the archive", told)
            self.assertIn(lost, told)
            with Writers(cluster) as writers:
                writers.wait_for_more(200)
                leader = cluster.leader()
                leader.kill()
                writers.wait_for_more(200)
                archived = max(one.mod_revision for one in writers.acknowledged())
                wait_archived(cluster.leader(), archived)
                self.assertIn("ok, a replay", self.ctl(cluster, "backup", "verify", "--node", cluster.leader().name).stdout)
                destroy(cluster)
            written = writers.acknowledged()
            restored = json.loads(self.ctl(None, "backup", "restore", "--from", target, "--data-dir", str(cluster.nodes[0].data),
                                           "-o", "json", **SECRET, **keys).stdout)
            self.assertEqual(restored["lost_cluster_id"], lost)
            self.assertGreaterEqual(restored["revision"], archived)
            first = start_restored(cluster)
            stored = first.list_all(NAMESPACE)
            for one in written:
                self.assertEqual(one.key in stored, one.mod_revision <= restored["revision"], one)
            # The new cluster has the target and its keys from the state, and an archive of its own there.
            wait_archived(first, first.applied_index())
            running = self.ctl(None, "backup", "restore", "--from", target, "--data-dir", str(self.home / "x"), code=6, **SECRET, **keys)
            self.assertIn(cluster_id(cluster), running.stderr)
            verified = self.ctl(None, "backup", "verify", "--from", target, "--cluster", lost, "-o", "json", **SECRET, **keys)
            self.assertEqual(json.loads(verified.stdout)["revision"], restored["revision"], "the lost cluster's archive is as it was")
            self.saw(f"{len(stored)} keys are back, of {len(written)} that were acknowledged")
