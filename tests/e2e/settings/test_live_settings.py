"""Settings and the cluster secret change while clients work."""

from __future__ import annotations

import shutil
import signal
import subprocess

from balanced import BalancedCluster, Writers
from case import main
from cluster import ADMIN, PASSWORD, Cluster, Node
from haproxy import FrontClient
from operators import CONFLICT, ERROR, Ctl
from waiting import wait_for

# In an order in which each is valid, and as the log spells them.
SETTINGS = {"public_url": "https://dashboard.example.org", "app_hosts": "app.example.org", "session_life": "2d",
            "session_idle": "1h", "trusted_proxies": "127.0.0.1,10.0.0.0/8", "probe_interval": "2s", "election_timeout": "4s",
            "heartbeat_interval": "300ms", "log_level": "debug"}


def codes(node: Node) -> set[str]:
    return {one["code"] for one in node.ask("GET", "/api/v1/cluster/findings").json()["findings"]}


class LiveSettings(Ctl):
    def ctl(self, cluster: Cluster, *arguments: str) -> subprocess.CompletedProcess[str]:
        operator = self.operator(cluster)
        return operator.run(*arguments, *operator.flags(cluster.running()), PATRONUS_TOKEN=str(cluster.nodes[0].token))

    def test_each_setting_changes_with_a_node_down(self) -> None:
        cluster = BalancedCluster(drain_grace="0")
        for node in cluster.nodes:
            del node.environment["PATRONUS_ELECTION_TIMEOUT"], node.environment["PATRONUS_HEARTBEAT_INTERVAL"]
        with cluster.start():
            down = cluster.followers()[0]
            down.kill()
            cluster.balancer.wait_states({down.name: "DOWN"})
            term = cluster.leader().status()["term"]
            with Writers(cluster.balancer) as keyed, Writers(cluster.balancer, keyed=False) as bare:
                for name, value in {**SETTINGS, "quota_bytes": "64MiB", "leader_zone": "east"}.items():
                    self.ok(self.ctl(cluster, "config", "set", name, value))
                    written = bare.written
                    wait_for("more writes", lambda written=written: bare.written > written + 5 or bare.faults)
                down.start()
                for node in cluster.nodes:
                    for name, value in SETTINGS.items():
                        node.wait_logged("applied settings:", f"{name}={value}")
            self.assertEqual(keyed.faults + bare.faults, [])
            cluster.wait_ready()
            wait_for("the quota", lambda: down.status()["state_quota_bytes"] == 64 << 20)
            self.assertEqual(down.status()["term"], term)
            self.assertIn("leader_zone_empty", codes(down))
            refused = self.ctl(cluster, "config", "set", "heartbeat_interval", "3s")
            self.ok(refused, ERROR)
            self.ok(self.ctl(cluster, "config", "rollback"))
            self.assertEqual(self.ok(self.ctl(cluster, "config", "get", "leader_zone")), "\n")
            self.saw(f"{keyed.written + bare.written} writes, none failed\n{refused.stderr}"
                     + self.ok(self.ctl(cluster, "config", "get")) + self.ok(self.ctl(cluster, "config", "history")))

    def test_a_node_reads_its_file_again(self) -> None:
        cluster = Cluster(1)
        node = cluster.nodes[0]
        file = cluster.directory / "patronusd.conf"
        file.write_text("PATRONUS_LOG_LEVEL=info\n")
        node.arguments = ["--config", str(file)]

        def reload(text: str, code: str) -> None:
            file.write_text(text)
            node.signal(signal.SIGHUP)
            wait_for(f"the finding {code}", lambda: code in codes(node))

        with cluster.start():
            self.assertIn("takes precedence", self.ctl(cluster, "config", "set", "log_level", "debug").stderr)
            self.assertIn("setting_overridden", codes(node))
            reload("PATRONUS_SESSION_IDLE=5m\nPATRONUS_LOG_LEVEL=loud\n", "reload_failed")
            line = node.wait_logged("patronusd.conf", "loud", "no settings were changed")
            self.assertFalse([one for one in node.log_lines() if "applied settings:" in one])
            reload("PATRONUS_SESSION_IDLE=5m\nPATRONUS_ZONE=east\n", "restart_pending")
            node.wait_logged("applied settings:", "log_level=debug", "session_idle=5m")
            self.assertFalse(codes(node) & {"reload_failed", "setting_overridden"})
            self.saw(f"{line}\n{self.ctl(cluster, 'doctor').stdout}")

    def logged_in(self, cluster: BalancedCluster) -> FrontClient:
        browser = cluster.balancer.client()
        browser.token = None
        self.assert_status(browser.post("/api/v1/auth/login", {"email": ADMIN, "password": PASSWORD}), 200)
        return browser

    def test_a_secret_stays_while_a_node_has_no_other(self) -> None:
        with BalancedCluster(drain_grace="0").start() as cluster:
            assert cluster.authority is not None
            file, node = cluster.authority.secret, cluster.followers()[0]
            old = file.read_text()
            file.write_text(old + self.ok(self.operator(cluster).run("secret", "new")))
            for one in cluster.nodes:
                one.signal(signal.SIGHUP)
                one.wait_logged("cluster secret fingerprints on this node")
            self.ok(self.ctl(cluster, "secret", "switch"))
            node.kill()
            file.write_text(old)
            node.start()
            leader = cluster.leader()
            wait_for("its report", lambda: any(
                len(one["secrets"] or []) == 1 for one in leader.ask("GET", "/api/v1/cluster/secret").json()["nodes"]))
            self.assertEqual(self.assert_status(leader.post("/api/v1/cluster/secret/retire"), 409).json()["code"], "secret_missing")

    def test_the_secret_is_replaced_under_load(self) -> None:
        with BalancedCluster(drain_grace="0").start() as cluster:
            assert cluster.authority is not None
            file, first = cluster.authority.secret, cluster.nodes[0]
            token = self.assert_status(first.post("/api/v1/tokens", {"name": "program", "role": "admin"}), 201).json()["token"]
            for client in (*cluster.nodes, cluster.balancer):
                client.token = token
            active, idle = self.logged_in(cluster), self.logged_in(cluster)
            new = self.ok(self.operator(cluster).run("secret", "new"))
            said, old, snapshot = "", file.read_text(), str(cluster.directory / "old.snapshot")
            self.ok(self.ctl(cluster, "snapshot", "save", snapshot))
            with Writers(cluster.balancer) as keyed, Writers(cluster.balancer, keyed=False) as bare:
                self.ok(self.ctl(cluster, "secret", "switch"), CONFLICT)
                file.write_text(new)
                first.signal(signal.SIGHUP)
                first.wait_logged("is missing the active cluster secret")
                file.write_text(old + new)
                for node in cluster.nodes:
                    node.signal(signal.SIGHUP)
                    node.wait_logged("cluster secret fingerprints on this node")
                said += self.ok(self.ctl(cluster, "secret", "switch"))
                self.assert_status(active.post("/api/v1/auth/refresh"), 200)
                self.assertIn("secret_not_retired", codes(cluster.leader()))
                self.assertIn("add --yes", self.ctl(cluster, "secret", "retire").stderr)
                said += self.ok(self.ctl(cluster, "secret", "retire", "--yes"))
                file.write_text(new)
                for node in cluster.nodes:
                    node.signal(signal.SIGHUP)
                wait_for("all to drop the old secret", lambda: all(
                    len(one["secrets"]) == 1 for one in first.ask("GET", "/api/v1/cluster/secret").json()["nodes"]))
            self.assertEqual(keyed.faults + bare.faults, [])
            self.assert_status(active.post("/api/v1/auth/refresh"), 200)
            self.assert_status(idle.post("/api/v1/auth/refresh"), 401)
            for node in cluster.nodes:
                node.kill()
            for path in cluster.directory.glob("dashboard*/**/*"):
                if path.is_file():
                    content = path.read_bytes()
                    self.assertFalse(new.strip().encode() in content or bytes.fromhex(new) in content, f"it is in {path}")
            for node in cluster.nodes:
                node.start()
            cluster.wait_ready()
            self.assert_status(first.put("app", "key", b"with the program's token"), 201)
            self.saw(f"{keyed.written + bare.written} writes, none failed\n{said}")

            # A backup from before the switch needs the old secret, and nothing else.
            for node in cluster.nodes:
                node.kill()
            shutil.rmtree(first.data)
            file.write_text(old)
            self.ok(self.operator(cluster).run("snapshot", "restore", snapshot, "--data-dir", str(first.data)))
            first.start()
            wait_for("a login", lambda: first.post("/api/v1/auth/login", {"email": ADMIN, "password": PASSWORD}).status == 200)


if __name__ == "__main__":
    main()
