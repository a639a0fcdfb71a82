"""Copies off site by the real Litestream, and a cluster that is brought back from them when every disk is lost."""

from __future__ import annotations

import math
import os
import shlex
import signal
import subprocess
import time

import prometheus
from case import main
from certificates import patronusctl
from client import Client
from cluster import HASTE, ROOT, Cluster, Node, clean_environment
from lost_cluster import LostCluster
from offsite import S3, S3_SECRETS, Beside, litestream, restore
from operators import run_at
from waiting import wait_for


class Litestream(LostCluster):
    def test_all_is_lost_and_comes_back_from_files(self) -> None:
        self.lose_and_restore(f"file://{self.home}/backup", {})

    def test_all_is_lost_and_comes_back_from_s3(self) -> None:
        server = S3(self.home, self.ports.take())
        self.addCleanup(server.kill)
        self.lose_and_restore(server.target, S3_SECRETS)

    def test_a_large_state_comes_back_in_parts_through_the_s3_interface_of_google_cloud(self) -> None:
        """s3rver plays both services. Litestream writes to it as S3, since it would send a gcs:// target to Google."""
        port = self.ports.take()
        server = S3(self.home, port)
        self.addCleanup(server.kill)
        secrets = {**S3_SECRETS, "PATRONUS_GCS_ACCESS_KEY_ID": "S3RVER", "PATRONUS_GCS_SECRET_ACCESS_KEY": "S3RVER"}
        self.lose_and_restore_parts(server.target, secrets, f"gcs://backups/patronus?endpoint=http://127.0.0.1:{port}")
        self.assertTrue(list((self.home / "s3").rglob("000001*")))

    def test_the_file_for_compose_is_what_is_rendered(self) -> None:
        path = ROOT / "deploy/litestream/litestream.yml"
        kept = path.read_text()
        command = next(line for line in kept.splitlines() if line.startswith("#   patronusctl render litestream "))
        rendered = subprocess.run([str(patronusctl()), *shlex.split(command)[2:]], capture_output=True, text=True, check=True,
                                  env=clean_environment({})).stdout
        self.assertEqual(kept.split("\n\n", 1)[1], rendered)
        # The real one reads it, and takes the ids from the environment.
        seen = subprocess.run([str(litestream()), "databases", "-config", str(path)], capture_output=True, text=True, check=False,
                              env={**os.environ, "PATRONUS_CLUSTER_ID": "0" * 31 + "1", "PATRONUS_NODE_ID": "n1"})
        self.assertEqual(seen.returncode, 0, seen.stderr)
        self.assertIn("file", seen.stdout)
        for wrong, reason in ((["--targets", "ftp://x"], "is not a valid backup target"),
                              (["--targets", "file:///x", "--cluster-id", "7"], "invalid --cluster-id")):
            refused = subprocess.run([str(patronusctl()), "render", "litestream", *wrong], capture_output=True, text=True, check=False,
                                     env=clean_environment({}))
            self.assertEqual(refused.returncode, 2)
            self.assertIn(reason, refused.stderr)

    def test_keys_come_from_a_whole_copy_and_tokens_from_the_database(self) -> None:
        with Cluster().start() as cluster:
            revoked = cluster.nodes[0].post("/api/v1/tokens", {"name": "revoked", "role": "viewer"}).json()
            target = f"file://{self.home}/backup"
            self.start_beside(cluster, target)
            for number, node in enumerate(cluster.nodes):
                self.assert_status(node.put("demo", f"key{number}", b"value"), 201)
            cluster.wait_caught_up()
            self.wait_shipped()
            self.assert_status(cluster.nodes[0].ask("DELETE", f"/api/v1/tokens/{revoked['id']}"), 204)
            issued = cluster.nodes[0].post("/api/v1/tokens", {"name": "issued", "role": "viewer"}).json()
            site = {"name": "last", "endpoints": [{"address": "127.0.0.1:7000", "interface_type": "fiber", "cost_per_gb": 0.5}]}
            self.assert_status(cluster.nodes[0].post("/api/v1/sites", site), 201)
            self.wait_copied(cluster, {"last"})
            self.lose_everything(cluster)
            found = restore({}, "--from", target, "--data-dir", str(cluster.nodes[0].data), "--node-id", "n1")
            self.assertEqual(found.returncode, 0, found.stdout + found.stderr)
            first = self.lead_from(cluster)
            self.assertEqual(set(first.list_all("demo")), {"key0", "key1", "key2"})
            for token, status in ((revoked, 401), (issued, 200)):
                program = Client(first.port)
                program.token = token["token"]
                self.assert_status(program.get("demo", "key0"), status)

    def test_a_target_without_an_archive_is_critical_until_there_is_another_one(self) -> None:
        with Cluster(size=1).start() as cluster, Cluster(size=1, prefix="other").start() as others:
            node = cluster.nodes[0]

            def findings() -> set[tuple[str, str]]:
                return {(one["severity"], one["code"]) for one in node.ask("GET", "/api/v1/cluster/findings").json()["findings"]}

            self.start_beside(cluster, f"file://{self.home}/blocked")
            wait_for("the database to be copied", lambda: self.is_well(self.beside[0]))
            wait_for("the finding", lambda: ("critical", "no_archive") in findings())
            self.assertEqual(self.ctl(node, "backup", "status").returncode, 3)
            self.assertEqual(self.ctl(node, "backup", "verify").returncode, 1)

            # The metrics of this node's Litestream say nothing about the copies of another node.
            self.beside.append(Beside(others.nodes[0], f"file://{self.home}/other", self.beside[0].metrics_port))
            wait_for("the shared address", lambda: "PATRONUS_BACKUP_METRICS_ADDR" in str(self.beside[1].status()["problem"]))
            self.assertIsNone(self.beside[1].status()["targets"][0]["lag_ms"])

            self.assertEqual(self.ctl(node, "backup", "set", f"file://{self.home}/archive").returncode, 0)
            wait_for("a mere warning", lambda: findings() & {("critical", "no_archive"), ("warning", "backup")} == {("warning", "backup")})
            self.beside[0].terminate()
            wait_for("the target of the stopped process not to count", lambda: self.ctl(node, "backup", "status").returncode == 0)
            self.assertEqual(self.ctl(node, "backup", "now").returncode, 0)

    def test_how_copies_stand_is_told(self) -> None:
        with Cluster(size=1, settings={"PATRONUS_CHECKPOINT_INTERVAL": "1"}).start() as cluster:
            node = cluster.nodes[0]
            status = node.ask("GET", "/api/v1/backup/status").json()
            self.assertIn("patronusctl backup set", status["problem"])
            self.assert_problem(node.post("/api/v1/backup/now"), 503)
            metrics = prometheus.parse(node.ask("GET", "/metrics").text())
            for name in ("patronus_backup_last_success_timestamp_seconds", "patronus_backup_lag_seconds"):
                self.assertTrue(math.isnan(metrics.value(name)), f"{name} says something although there is no backup")
            away = self.home / "away"
            self.beside = [Beside(node, f"file://{self.home}/near,file://{away}/far?name=far", self.ports.take(), HASTE)]
            wait_for("the database to be copied", lambda: self.is_well(self.beside[0]))
            began = time.monotonic()
            asked = self.ctl(node, "backup", "now")
            self.assertEqual(asked.returncode, 0, asked.stdout + asked.stderr)
            took = time.monotonic() - began
            verified = self.ctl(node, "backup", "verify")
            self.assertEqual(verified.returncode, 0, verified.stdout + verified.stderr)
            self.assertEqual(verified.stdout.count("ok, "), 4, verified.stdout)
            # The copies have what was written before `began`, so the lag can't reach further back once the node knows that.
            wait_for("the lag to show the backup", lambda: prometheus.parse(node.ask("GET", "/metrics").text()).value(
                "patronus_backup_lag_seconds") < time.monotonic() - began)
            self.assertEqual(self.ctl(node, "backup", "status").returncode, 0)

            # A target that is gone: its copy falls behind, and Litestream itself counts no error.
            away.rename(self.home / "gone")
            away.write_text("no directory")
            node.post("/api/v1/sites", {"name": "after", "endpoints": []})
            wait_for("the lag to grow", lambda: self.lag_of(self.beside[0], "far") > 14_000, 60)
            wait_for("the other copy to keep up", lambda: self.lag_of(self.beside[0], "file") < 14_000)
            away.unlink()
            (self.home / "gone").rename(away)
            # Litestream itself would wait for ever.
            wait_for("the copy to catch up", lambda: self.lag_of(self.beside[0], "far") < 12_000, 150)

            # A copy that is not what the node has is found out.
            beside = self.beside[0]
            path = node.database
            near = self.home / "near"
            for damaged in near.rglob("*.lz4"):
                damaged.write_bytes(damaged.read_bytes()[: damaged.stat().st_size // 2])
            failed = self.ctl(node, "backup", "verify", "--db", str(path), "--targets", f"file://{near}", "--litestream", str(litestream()))
            self.assertEqual(failed.returncode, 1, failed.stdout)
            self.assertIn("NOT OK", failed.stdout)

            # Whoever kills Litestream, or its supervisor, gets another.
            for pid in beside.children():
                os.kill(pid, signal.SIGKILL)
            wait_for("another Litestream", lambda: len(beside.children()) >= 1)
            self.assertEqual(beside.terminate(), 0)
            self.saw(f"now took {took:.1f} s")

    def ctl(self, node: Node, *arguments: str) -> subprocess.CompletedProcess[str]:
        return run_at([node], self.home, *arguments)

    @staticmethod
    def lag_of(one: Beside, name: str) -> float:
        found = [target for target in one.status()["targets"] if target["name"] == name]
        return float("inf") if not found or found[0]["lag_ms"] is None else float(found[0]["lag_ms"])


if __name__ == "__main__":
    main()
