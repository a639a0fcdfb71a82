"""The archive as an operator uses it, with a directory as its target."""

from __future__ import annotations

import json
import re
import signal

from archived import SECRET, Archived, archive_of, destroy, start_restored, wait_archived
from case import main
from cluster import CLUSTER_SECRET, Cluster
from load import Writers, check_stored
from offsite import Beside, cluster_id
from redis_wire import Wire
from waiting import wait_for

NEW_SECRET = CLUSTER_SECRET[::-1]


class Archive(Archived):
    def test_a_lost_cluster_is_restored(self) -> None:
        self.lose_and_restore(self.files, {})

    def test_flushall_is_undone_while_another_application_writes(self) -> None:
        cluster, port = Cluster(), self.ports.take()
        cluster.nodes[0].environment["PATRONUS_REDIS_ADDR"] = f"127.0.0.1:{port}"
        with cluster.start():
            self.ctl(cluster, "backup", "set", self.files)
            token = cluster.nodes[0].post("/api/v1/tokens", {"name": "shop", "role": "operator", "redis_namespace": "shop"}).json()["token"]
            shop = Wire(port)
            self.addCleanup(shop.close)
            wait_for("the token to be known", lambda: shop.ask(b"AUTH", token.encode()).value == b"OK")
            with Writers(cluster, threads=2) as writers:
                for command in (b"HSET cart apples 3", b"SELECT 7", b"RPUSH jobs a b", b"SELECT 0"):
                    shop.ask(*command.split())
                writers.wait_for_more(100)
                shop.ask(b"FLUSHALL")
                self.ctl(cluster, "backup", "now")
                table = self.ctl(cluster, "backup", "log", "--namespace", "shop-7", "--since", "1h").stdout
                self.assertRegex(table, r"shop +shop-7 +RPUSH +1\n.* shop +shop-7 +FLUSHALL +[123]\n")
                push, flush, *_ = json.loads(self.ctl(cluster, "backup", "log", "--namespace", "shop-7", "-o", "json").stdout)["items"]
                restore = ("backup", "restore", "--into-cluster", "--yes")
                self.ctl(cluster, *restore, "--at", push["at"], "--namespace", "shop-7", "--as", "look", "--from", self.files, **SECRET)
                self.assertEqual(list(cluster.nodes[0].list_all("look")), ["jobs"])
                self.assertEqual(shop.ask(b"DBSIZE").value, b"0")
                told = self.ctl(cluster, *restore, "--revision", str(flush["revision"] - 1), "--app", "shop").stdout
                writers.wait_for_more(20)
                written = writers.finish()
            self.assertEqual(shop.ask(b"HGET", b"cart", b"apples").value, b"3")
            shop.ask(b"SELECT", b"7")
            self.assertEqual([one.value for one in shop.ask(b"LRANGE", b"jobs", b"0", b"-1").value], [b"a", b"b"])
            check_stored(cluster.nodes[0], written)
            self.saw(f"{len(written)} writes of another application, none lost:\n{table}{told}")

    def test_damage_is_named_with_the_last_time_that_can_be_restored(self) -> None:
        with Cluster(size=1, settings={"PATRONUS_BACKUP_TARGETS": self.files + "?sync-interval=100ms"}).start() as cluster:
            node = cluster.nodes[0]
            for number in range(6):
                wait_archived(node, node.put("private-namespace", f"private-key-{number}", b"private-value").json()["mod_revision"])
            destroy(cluster)
        objects = sorted(path for path in self.directory.rglob("*") if path.is_file())
        self.assertEqual([path for path in objects if b"private" in path.read_bytes() or b"example.org" in path.read_bytes()], [])
        one, other = [path for path in objects if "log" in path.parts][-3:-1]
        restore = ("backup", "restore", "--from", self.files, "--snapshot", str(self.home / "state.snapshot"))
        self.assertIn("--cluster-secret-file", self.ctl(None, *restore, code=2).stderr)
        self.assertIn("encrypted with a different cluster secret",
                      self.ctl(None, *restore, code=1, PATRONUS_CLUSTER_SECRET=NEW_SECRET).stderr)
        first, second = one.read_bytes(), other.read_bytes()
        for name, damage in {"is corrupt": lambda: one.write_bytes(first[:-20] + bytes([first[-20] ^ 1]) + first[-19:]),
                             "was swapped": lambda: (one.write_bytes(second), other.write_bytes(first)),
                             "are missing": one.unlink}.items():
            damage()
            refusal = self.ctl(None, *restore, code=1, **SECRET).stderr
            self.assertIn(name, refusal)
            self.assertIn(name, self.ctl(None, "backup", "verify", "--from", self.files, code=1, **SECRET).stdout)
            time, revision = re.findall(r"last restorable point before that is (\S+) \(revision (\d+)\)", refusal)[0]
            self.assertEqual(int(revision) + 1, int(one.name.split("-")[0]))
            self.assertEqual(json.loads(self.ctl(None, *restore, "--at", time, "-o", "json", **SECRET).stdout)["revision"], int(revision))
            one.write_bytes(first)
            other.write_bytes(second)
            self.saw(refusal.strip())

    def test_a_target_in_the_environment_keeps_its_retention_and_a_new_one_gets_a_week(self) -> None:
        with Cluster(size=1, settings={"PATRONUS_BACKUP_TARGETS": f"{self.files}/old?retention=86400"}).start() as cluster:
            node = cluster.nodes[0]

            def restart_with(targets: str) -> None:
                self.ctl(cluster, "backup", "now")
                node.put("demo", "key", b"after the cluster has recorded the retention")
                node.terminate()
                node.environment["PATRONUS_BACKUP_TARGETS"] = targets
                node.start()
                cluster.wait_ready()

            def shortened() -> list[str]:
                archives = node.ask("GET", "/api/v1/backup/status").json()["archives"]
                return [one["name"] for one in archives if "reduced retention" in str(one.get("warnings"))]

            restart_with(f"{self.files}/old,{self.files}/new?name=new")
            restart_with(f"{self.files}/old?retention=1d,{self.files}/new?name=new&retention=6d")
            self.assertEqual(wait_for("a shorter retention", shortened), ["new"])

    def test_a_switch_of_the_secret_is_followed_by_a_base(self) -> None:
        secrets = self.home / "cluster-secret"
        secrets.write_text(CLUSTER_SECRET + "\n")
        cluster = Cluster(size=1)
        node = cluster.nodes[0]
        del node.environment["PATRONUS_CLUSTER_SECRET"]
        node.environment["PATRONUS_CLUSTER_SECRET_FILE"] = str(secrets)
        with cluster.start():
            self.ctl(cluster, "backup", "set", self.files)
            before = node.put("demo", "before", b"1").json()["mod_revision"]
            old = archive_of(node)["secrets"][0]["fingerprint"]
            kit = ("backup", "kit", str(self.home / "kit"), "--no-passphrase")
            self.ctl(cluster, *kit, **SECRET)
            secrets.write_text(f"{CLUSTER_SECRET}\n{NEW_SECRET}\n")
            node.signal(signal.SIGHUP)
            node.wait_logged("cluster secret fingerprints on this node")
            self.ctl(cluster, *kit, code=2, **SECRET)  # this machine lacks the new secret
            self.assertIn("backup kit FILE", self.ctl(cluster, "secret", "switch", code=6).stderr)
            self.ctl(cluster, *kit, "--cluster-secret-file", str(secrets))
            self.ctl(cluster, "secret", "switch")
            wait_for("a base with the new secret", lambda: len(archive_of(node)["secrets"]) == 2)
            told = self.ctl(cluster, "secret", "retire", "--yes").stdout
            self.assertRegex(told, rf"keep secret {old} to restore the archive at file from \S+Z until \S+Z")
            cluster.log_in()
            after = node.put("demo", "after", b"2").json()["mod_revision"]
            wait_archived(node, after)
            destroy(cluster)
            drilled = json.loads(self.ctl(None, "backup", "drill", kit[2], "-o", "json").stdout)
            self.assertGreaterEqual(drilled["items"][0]["revision"], after)
            self.ctl(None, *kit[:3], "--unpack", str(self.home / "unpacked"))
            self.assertEqual((self.home / "unpacked" / "cluster-secret").read_text(), secrets.read_text())
            earlier = ("backup", "restore", "--from", self.files, "--revision", str(before),
                       "--snapshot", str(self.home / "state.snapshot"))
            self.assertIn(old, self.ctl(None, *earlier, code=1, PATRONUS_CLUSTER_SECRET=NEW_SECRET).stderr)
            self.ctl(None, *earlier, "--cluster-secret-file", str(secrets))
            secrets.write_text(NEW_SECRET + "\n")
            node.environment |= {"PATRONUS_RESTORE": "latest", "PATRONUS_RESTORE_FROM": f"file://{next(self.directory.iterdir())}"}
            self.assertEqual(set(start_restored(cluster).list_all("demo")), {"before", "after"})
            self.saw(told)

    def test_a_target_of_litestream_gets_the_archive_instead_of_whole_copies(self) -> None:
        with Cluster(size=1, settings={"PATRONUS_CHECKPOINT_INTERVAL": "1"}).start() as cluster:
            node = cluster.nodes[0]
            beside = Beside(node, self.files, self.ports.take())
            self.addCleanup(beside.kill_all)
            wait_archived(node, 1)
            self.assertEqual(archive_of(node)["source"], "copies")
            written = self.assert_status(node.put("demo", "key", b"value"), 201).json()["mod_revision"]
            self.ctl(cluster, "backup", "now")
            self.assertEqual([path.name for path in (self.directory / cluster_id(cluster) / node.name).iterdir()], ["generations"])
            self.assertGreaterEqual(beside.status()["targets"][0]["state_revision"], written)
            told = self.ctl(cluster, "backup", "verify").stdout + self.ctl(cluster, "backup", "status").stdout
            beside.kill_all()
            destroy(cluster)
            self.ctl(None, "backup", "restore", "--from", self.files, "--data-dir", str(node.data), **SECRET)
            self.assertEqual(start_restored(cluster).get("demo", "key").body, b"value")
            self.saw(told)


if __name__ == "__main__":
    main()
