"""Two losses with MinIO as the target; what an archive costs; and alarms that take a minute. For make test-full."""

from __future__ import annotations

import json
import time

from archived import SECRET, archive_of, destroy, wait_archived
from case import main
from client import Client
from cluster import Cluster
from offsite import Program, from_conda
from recovery import Recovering
from strict_s3 import StrictS3, keys_of
from waiting import wait_for

LISTS_MAX = 15  # in two minutes
LOSS_SECONDS_MAX = 2


class FullRecovery(Recovering):
    def bucket(self) -> StrictS3:
        bucket = StrictS3(self.ports.take())
        self.addCleanup(bucket.close)
        return bucket

    def test_two_losses_with_minio(self) -> None:
        (self.home / "minio" / "backups").mkdir(parents=True)
        port = self.ports.take()
        server = Program([str(from_conda("minio-server") / "minio"), "server", "--quiet", "--address", f"127.0.0.1:{port}",
                          str(self.home / "minio")],
                         {"MINIO_ROOT_USER": "patronus", "MINIO_ROOT_PASSWORD": "a/secret+for:tests", "MINIO_BROWSER": "off",
                          "MINIO_UPDATE": "off", "HOME": str(self.home)}, self.home / "minio.log")
        self.addCleanup(server.kill)
        wait_for("MinIO to be ready", lambda: Client(port).ask("GET", "/minio/health/cluster").status == 200)
        self.lose_twice(f"s3://backups/patronus?endpoint=http://127.0.0.1:{port}",
                        {"AWS_ACCESS_KEY_ID": "patronus", "AWS_SECRET_ACCESS_KEY": "a/secret+for:tests"})

    def test_requests_and_loss_at_four_writes_a_second(self) -> None:
        bucket = self.bucket()
        with Cluster().start() as cluster:
            self.ctl(cluster, "backup", "set", bucket.target, **keys_of("FULL"))
            leader, began, revisions = cluster.leader(), time.monotonic(), []
            for number in range(4 * 180):
                if number == 4 * 60:
                    bucket.requests.clear()
                time.sleep(max(0.0, began + number / 4 - time.monotonic()))
                revisions.append(leader.put("shop", str(number), b"value").json()["mod_revision"])
            requests = dict(bucket.requests)
            told = self.ctl(cluster, "backup", "status").stdout
            destroy(cluster)
        restored = json.loads(self.ctl(None, "backup", "verify", "--from", bucket.target, "-o", "json", **SECRET, **keys_of("READ")).stdout)
        lost = sum(revision > restored["revision"] for revision in revisions)
        self.assertLessEqual(requests["LIST"], LISTS_MAX)
        self.assertLessEqual(lost, 4 * LOSS_SECONDS_MAX)
        self.assertIn("monthly estimate", told)
        self.saw(f"in two minutes {requests}; {lost} writes were lost\n{told}")

    def test_an_emptied_bucket_is_reported_although_it_heals(self) -> None:
        bucket = self.bucket()
        with Cluster().start() as cluster:
            self.ctl(cluster, "backup", "set", bucket.target, **keys_of("FULL"))
            self.ctl(cluster, "backup", "verify")
            bucket.remove("")
            leader = cluster.leader()
            leader.put("shop", "a", b"value")
            wait_for("an alarm", lambda: archive_of(leader).get("alarm"), 200)
            wait_archived(leader, leader.applied_index())
            wait_for("an event", lambda: "has lost data" in self.ctl(cluster, "event", "list").stdout)
            told = self.ctl(cluster, "doctor", code=3).stdout + self.ctl(cluster, "backup", "status", code=3).stdout
            self.assertNotIn("fix the problem on the node's host", told)
            self.ctl(cluster, "backup", "resume")
            wait_for("the alarm to end", lambda: not any(archive_of(node).get("alarm") for node in cluster.nodes))
            self.saw(told)


if __name__ == "__main__":
    main()
