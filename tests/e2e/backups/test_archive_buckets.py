"""The archive in the buckets of S3, Google Cloud and Azure, and while its bucket is away."""

from __future__ import annotations

import json

from archived import SECRET, Archived, archive_of, wait_archived
from case import main
from cluster import Cluster
from load import Writers
from offsite import AZURE_KEY, S3, S3_SECRETS, Azure
from proxy import Mode, Proxies
from test_azure import put
from waiting import wait_for


class ArchiveInBuckets(Archived):
    def s3(self) -> S3:
        server = S3(self.home, self.ports.take())
        self.addCleanup(server.kill)
        return server

    def test_s3(self) -> None:
        self.lose_and_restore(self.s3().target, S3_SECRETS)

    def test_google_cloud_by_its_s3_interface(self) -> None:
        target = self.s3().target.replace("s3://", "gcs://").partition("&")[0]
        self.lose_and_restore(target, {"PATRONUS_GCS_ACCESS_KEY_ID": "S3RVER", "PATRONUS_GCS_SECRET_ACCESS_KEY": "S3RVER"})

    def test_azure(self) -> None:
        port = self.ports.take()
        server = Azure(self.home, port)
        self.addCleanup(server.kill)
        put(port, "backups")
        self.lose_and_restore(server.target, {"LITESTREAM_AZURE_ACCOUNT_KEY": AZURE_KEY})

    def test_a_bucket_that_hangs_stops_neither_writes_nor_a_restart(self) -> None:
        port, proxies = self.ports.take(), Proxies()
        self.addCleanup(proxies.close)
        server = S3(self.home, port)
        self.addCleanup(server.kill)
        link = proxies.add(self.ports.take(), port)
        target = server.target.replace(f":{port}", f":{link.listen_port}")
        with Cluster().start() as cluster:
            wrong = self.ctl(cluster, "backup", "set", target.replace("backups", "none"), code=1, **S3_SECRETS).stderr
            self.assertIn("NoSuchBucket", wrong)
            self.ctl(cluster, "backup", "set", target, **S3_SECRETS)
            proxies.set_modes([link], Mode.BLACKHOLE)
            with Writers(cluster) as writers:
                writers.wait_for_more(500)
                leader = cluster.leader()
                wait_for("the archive to lag", lambda: archive_of(leader)["lag_ms"] > 2_000)
                self.assertEqual(leader.terminate(), 0)
                leader.start()
                writers.wait_for_more(500)
                last = max(one.mod_revision for one in writers.finish())
            proxies.set_modes([link], Mode.OPEN)
            wait_archived(cluster.leader(), last)
            verified = json.loads(self.ctl(None, "backup", "verify", "--from", target, "-o", "json", **SECRET, **S3_SECRETS).stdout)
            self.assertGreaterEqual(verified["revision"], last)
            self.assertNotIn("gap", verified["detail"])
            self.ctl(cluster, "backup", "unset", "--yes")
            wait_for("the node to have no archive", lambda: not archive_of(cluster.nodes[0]))
            self.saw(wrong + verified["detail"])


if __name__ == "__main__":
    main()
