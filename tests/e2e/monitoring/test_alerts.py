"""Each alert fires when its fault is caused in a real cluster, and no other alert does; it ends when the fault is fixed.
Durations are shortened here; promtool tests those of production (test_monitoring.py)."""

from __future__ import annotations

import itertools
import json
import os
import shlex
import signal
import subprocess
import unittest
from pathlib import Path
from typing import Optional

from case import Case, SharedClusterCase, main
from cluster import ADMIN, Cluster, Node, binary
from full_disk import SmallDisk
from monitoring import MonitoredCluster, Prometheus
from offices import Offices
from test_divergence import forge
from waiting import wait_for
from wall_clock import WallClock

FORCE = "/api/v1/admin/force-election"
DISK_MIB = 192  # a few segments of the log, and the latest changes of keys, which the checkpoint store has beside the keys
BULK_BYTES = 20_000
BULK_WRITES = 500


class Collector:
    """Reads a node's standard error, as a log collector does, until it is killed."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self.program = node.program or binary()
        script = node.log.with_name("with-collector")
        script.write_text(f"#!/bin/bash\nexec {shlex.quote(str(self.program))} 2> >(exec cat)\n")
        script.chmod(0o700)
        node.program = script

    def kill(self) -> None:
        assert self._node.process is not None
        pid = self._node.process.pid
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        [collector] = [child for child in children if Path(f"/proc/{child}/comm").read_text() == "cat\n"]
        os.kill(int(collector), signal.SIGKILL)


def term_of(node: Node) -> int:
    return int(node.ask("GET", "/health").json()["term"])


def write(node: Node) -> None:
    """Many entries in the log, as fast as the node takes them. On a slow machine some may be refused."""
    body = node.log.with_name("body")
    body.write_bytes(bytes(BULK_BYTES))
    done = subprocess.run(["ab", "-q", "-l", "-k", "-n", str(BULK_WRITES), "-c", "8", "-u", str(body), "-T", "application/octet-stream",
                           "-H", f"Authorization: Bearer {node.token}", f"https://{node.address}/api/v1/state/bulk/key"],
                          capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


class Alerts(SharedClusterCase):
    cluster: MonitoredCluster
    prometheus: Prometheus
    clock: WallClock
    collector: Collector
    disk: Optional[SmallDisk] = None

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = MonitoredCluster(election_timeout="3s", heartbeat_interval="300ms", drain_grace="0").hasten()
        for node in cls.cluster.nodes:
            node.environment["PATRONUS_PROBE_INTERVAL"] = "250ms"
        first, _, third = cls.cluster.nodes
        cls.clock = WallClock(cls.cluster)
        cls.clock.give_to(first)
        cls.collector = Collector(first)
        third.environment["PATRONUS_LOG_RETENTION"] = "1MiB"
        try:
            cls.disk = SmallDisk(third, DISK_MIB)
        except unittest.SkipTest:
            pass  # Only the test that needs it is skipped.
        cls.cluster.start()
        assert cls.cluster.prometheus is not None
        cls.prometheus = cls.cluster.prometheus

    @classmethod
    def tearDownClass(cls) -> None:
        try:
            cls.cluster.close()
        finally:
            if cls.disk is not None:
                cls.disk.remove()

    def setUp(self) -> None:
        self.prometheus.wait_firing()
        self.agree()

    def agree(self, *findings: str) -> None:
        """The dashboard finds what alerts say, and nothing if none fires. patronusctl doctor uses the same code."""
        asked = next(node for node in self.cluster.nodes if node.alive())

        last: list[dict] = []

        def agrees() -> bool:
            last[:] = asked.ask("GET", "/api/v1/cluster/findings").json()["findings"]
            found = {f"{one['code']} {one['node'] or ''}".strip() for one in last}
            return found >= set(findings) if findings else not found
        try:
            wait_for(f"{asked} to find {findings or 'nothing'}", agrees)
        except AssertionError as error:
            raise AssertionError(f"{error}; it finds {last}") from None

    def lead(self, node: Node) -> None:
        wait_for(f"{node} to lead", lambda: node.is_leader() or node.post(FORCE, {"target": node.name}).status == 200)
        self.assertIs(self.cluster.leader(), node)

    def test_a_node_that_founded_a_cluster_of_its_own(self) -> None:
        alone = self.cluster.new_node("dashboard4")
        alone.environment["PATRONUS_PEERS"] = f"{alone.name}=127.0.0.1:{alone.peer_port}"
        self.cluster.nodes.append(alone)
        try:
            alone.start()
            wait_for(f"{alone} to lead itself", alone.is_leader)
            self.prometheus.scrape_also(alone.name, alone.address)
            self.prometheus.wait_firing("ClusterSplit", "ClusterTwoLeaders",
                                        meanwhile=lambda: self.bring_to_one_term(alone, self.cluster.nodes[0]))
        finally:
            alone.kill()
            self.cluster.nodes.remove(alone)
            self.prometheus.forget(alone.address)
        self.prometheus.wait_firing()
        self.saw("ClusterSplit, ClusterTwoLeaders")

    @staticmethod
    def bring_to_one_term(alone: Node, member: Node) -> None:
        if term_of(alone) > term_of(member):
            member.post(FORCE)
        elif term_of(alone) < term_of(member):
            alone.kill()
            alone.start()
            wait_for(f"{alone} to lead itself", alone.is_leader)

    def test_states_that_differ(self) -> None:
        # Only the second node archives, so its rebuild could leave a gap in the archive, which is a finding for an hour.
        node, leader, _ = self.cluster.nodes
        self.lead(leader)
        self.assert_status(node.put("app", "key", b"true value"), 201)
        forge(node)
        node.start()
        self.prometheus.wait_firing("StateDiffered")
        wait_for(f"{node} to be rebuilt", lambda: node.is_ready() and node.get("app", "key").body == b"true value")
        forge(node)
        node.start()
        self.prometheus.wait_firing(f"StateDiverged {node}", f"NodeNotReady {node}")
        self.agree(f"state_diverged {node}")
        self.assert_status(leader.post(f"/api/v1/admin/reinit/{node}"), 202)
        self.prometheus.wait_firing()
        self.saw("StateDiffered, StateDiverged")

    def test_frequent_failovers(self) -> None:
        self.prometheus.wait_firing("HighFailoverRate", meanwhile=lambda: self.cluster.nodes[0].post(FORCE))
        self.prometheus.wait_firing()
        self.saw("HighFailoverRate")

    def test_a_log_collector_that_dies(self) -> None:
        node = self.cluster.nodes[0]
        self.collector.kill()
        addresses = itertools.count(1)

        def cause_a_line() -> None:
            """A node logs each refused password. From one address it would soon check no more of them."""
            node.post("/api/v1/auth/login", {"email": ADMIN, "password": "wrong"}, {"X-Forwarded-For": f"2001:db8:{next(addresses):x}::1"})

        self.prometheus.wait_firing("LogLinesDropped dashboard1", meanwhile=cause_a_line)
        node.program = self.collector.program
        self.assertEqual(node.terminate(), 0)
        node.start()
        self.prometheus.wait_firing()
        self.saw("LogLinesDropped")

    def test_faults_that_clients_do_not_notice(self) -> None:
        """All at once, on different nodes."""
        first, second, _ = self.cluster.nodes
        authority, balancer, beside = self.cluster.authority, self.cluster.balancer, self.cluster.beside
        assert authority is not None and beside is not None
        beside.kill_all()
        self.clock.set("+100")
        authority.renew(second.name, "--days", "1")
        authority.sign_list("--days", "1")
        self.assert_status(second.post("/api/v1/admin/drain"), 200)
        balancer.close()
        expected = ["NodeImpaired dashboard1", "CertificateExpires dashboard2", "BackupFails dashboard2", "NodeNotReady dashboard2",
                    "BalancerHasNoNode", "Finding", *(f"RevocationListExpires {node}" for node in self.cluster.nodes)]
        self.prometheus.wait_firing(*expected)
        self.agree("clock dashboard1", "certificate_expires dashboard2", "backup dashboard2", "drains dashboard2", "revocations_expire",
                   "no_balancer")
        self.clock.set("+0")
        authority.renew(second.name)
        authority.sign_list()
        self.assert_status(second.post("/api/v1/admin/undrain"), 200)
        balancer.start()
        self.cluster.start_backup()
        self.prometheus.wait_firing()
        self.saw(", ".join(expected))

    def test_the_balancers_certificate_ends(self) -> None:
        authority, balancer = self.cluster.authority, self.cluster.balancer
        assert authority is not None
        client = balancer.client(keeps_cookies=False)

        def renew(*options: str) -> None:
            authority.renew_host("localhost", *options)
            balancer.reload()

        renew("--days", "1")
        self.prometheus.wait_firing("BalancerCertificateExpires", meanwhile=lambda: client.put("alerts", "key", b"value"))
        renew()
        self.prometheus.wait_firing(meanwhile=lambda: client.put("alerts", "key", b"value"))
        self.saw("BalancerCertificateExpires")

    def test_a_site_a_line_and_a_policy_fail(self) -> None:
        offices, node = Offices(self.cluster), self.cluster.nodes[0]
        try:
            wait_for("all policies to have a path", lambda: all(
                one["selected_path"] for one in node.ask("GET", "/api/v1/policies").json()["items"]))
            offices.responders[1].kill()
            self.prometheus.wait_firing("SiteDown")
            self.agree("site_down")
            lines = "name,address,interface_type\n" + "".join(f"Lisbon,127.0.0.1:{offices.responders[n].port},dsl\n" for n in (2, 1))
            for table, file in (("sites", lines), ("policies", "name,source,destination,max_latency_ms\nZurich to Kyoto,Zurich,Kyoto,5")):
                self.assert_status(node.ask("POST", f"/api/v1/{table}/import", file.encode()), 200)
            self.prometheus.wait_firing("SiteDown", "LineDown", "PolicyWithoutPath")
            self.agree("site_down", "line_down", "policy_outside_limits")
        finally:
            offices.remove()
            offices.close()
        self.prometheus.wait_firing()

    def test_an_agent_applies_no_route(self) -> None:
        offices, node = Offices(self.cluster), self.cluster.nodes[0]
        try:
            wait_for("a policy to have a path", lambda: node.ask("GET", "/api/v1/policies").json()["items"][0]["selected_path"])
            site = node.ask("GET", "/api/v1/policies").json()["items"][0]["source_site"]
            as_json = {"Content-Type": "application/json"}
            secret = node.ask("POST", "/api/v1/site-invitations", f'{{"sites":["{site}"]}}'.encode(), as_json).json()["secret"]
            claim = b'{"credential":"%s","status":{"routing":"on"}}' % (b"c" * 32)
            self.assert_status(node.ask("POST", "/api/v1/site-agent/join", claim, {**as_json, "Authorization": f"Join {secret}"}), 200)
            self.prometheus.wait_firing("SiteDoesNotFollow")
            self.saw("SiteDoesNotFollow")
        finally:
            offices.remove()
            offices.close()
        self.prometheus.wait_firing()

    def test_the_leader_reaches_no_site(self) -> None:
        offices = Offices(self.cluster)
        try:
            count = len(offices.sites)
            wait_for("all nodes to reach the sites", lambda: len(
                self.prometheus.query(f"patronus_endpoints_reachable == {count}")) == len(self.cluster.nodes))
            offices.close()
            self.prometheus.wait_firing(f"LeaderReachesNoSite {self.cluster.leader().name}")
        finally:
            offices.close()
            offices.remove()
        self.prometheus.wait_firing()
        self.saw("LeaderReachesNoSite")

    def test_a_full_disk(self) -> None:
        if self.disk is None:
            self.skipTest("no small disk can be mounted here")
        disk, first = self.disk, self.cluster.nodes[0]
        self.addCleanup(disk.make_room)
        self.lead(first)
        disk.fill()
        self.prometheus.wait_firing("DiskNearlyFull dashboard3", meanwhile=disk.fill)
        self.agree("disk_fills dashboard3")

        def fill_log() -> None:
            """First the node uses up the segments that it has, then it takes no more entries."""
            disk.fill()  # also what the node has given back
            write(first)

        self.prometheus.wait_firing("DiskFull dashboard3", "NodeLags dashboard3", "NodeNotReady dashboard3", "ClusterNoSpare",
                                    meanwhile=fill_log)
        self.agree("disk_full dashboard3", "no_spare", "not_ready dashboard3")
        disk.make_room()
        self.prometheus.wait_firing()
        self.saw("DiskNearlyFull, then DiskFull, NodeLags and ClusterNoSpare")

    def test_nodes_that_die(self) -> None:
        first, second, third = self.cluster.nodes
        self.lead(first)
        third.kill()
        self.prometheus.wait_firing("NodeDown dashboard3", "ClusterNoSpare")
        self.agree("silent dashboard3", "no_spare")
        second.kill()
        down = ["ClusterNoLeader", "ClusterUnhealthy", "NodeDown dashboard2", "NodeDown dashboard3"]
        self.prometheus.wait_firing(*down, "NodeNotReady dashboard1")
        self.agree("no_quorum")
        first.kill()
        self.prometheus.wait_firing(*down, "NodeDown dashboard1")
        for node in self.cluster.nodes:
            node.start()
        self.prometheus.wait_firing()
        self.saw("one, two, and all three")


class OfQuotas(Case):
    def test_a_full_quota(self) -> None:
        with Cluster(size=1, tls=False, settings={"PATRONUS_MEMORY_LIMIT": "400MiB"}).start() as cluster:
            node = cluster.nodes[0]
            keys = itertools.count()

            def fill_to(share: float) -> None:
                while (status := node.status())["state_bytes"] < share * status["state_quota_bytes"]:
                    self.assert_status(node.put("bulk", f"key{next(keys)}", bytes(1_000_000)), 201)

            def findings() -> set[str]:
                return {one["code"] for one in node.ask("GET", "/api/v1/cluster/findings").json()["findings"]}

            settings = json.dumps({"quota_bytes": 1000}).encode()
            self.assert_status(node.ask("PUT", "/api/v1/namespaces/small", settings, {"Content-Type": "application/json"}), 201)
            self.assert_status(node.put("small", "key", bytes(750)), 201)
            self.assertIn("namespace_fills", findings())
            self.assert_status(node.post("/api/v1/applications", {"name": "shop", "redis": True, "quota_bytes": 1000}), 201)
            self.assert_status(node.put("shop-3", "key", bytes(750)), 201)
            self.assertIn("application_fills", findings())
            wait_for("the quota to follow the memory", lambda: "configured_quota_bytes" in node.status())
            fill_to(0.91)
            self.assertIn("quota_fills", findings())
            fill_to(0.98)
            self.assertIn("quota_full", findings())
            status = node.status()
            self.assertEqual((status["state_quota_bytes"], status["configured_quota_bytes"]), (50 << 20, 384 << 20))
            self.assert_status(node.put("bulk", "more", bytes(1_500_000)), 507)
            # With even less memory, nothing is deleted, and keys can still be removed.
            self.assertEqual(node.terminate(), 0)
            node.environment["PATRONUS_MEMORY_LIMIT"] = "64MiB"
            node.start()
            cluster.wait_ready()
            wait_for("the memory to be full", lambda: "memory_full" in findings())
            self.assertEqual(node.get("bulk", "key0").status, 200)
            self.assertTrue(node.status()["degraded"])
            metrics = node.ask("GET", "/metrics").body.decode()
            for name in ("cluster_state_size_bytes", "patronus_state_quota_bytes", 'patronus_namespace_bytes{name="small"}',
                         "patronus_memory_budget_bytes", 'patronus_memory_pool_bytes{pool="data"}',
                         'patronus_namespace_quota_bytes{name="small"}', 'patronus_application_bytes{application="shop"}',
                         'patronus_application_quota_bytes{application="shop"}', 'patronus_application_evicts{application="shop"}'):
                self.assertIn(f"\n{name} ", metrics)
            self.assertIn(node.ask("DELETE", "/api/v1/state/bulk/key0").status, (200, 204))
        self.saw("what NamespaceNearlyFull, ApplicationNearlyFull, QuotaNearlyFull, QuotaFull and MemoryNearlyFull read; "
                 "alerts_test.yml has the rules")


class OfEnrolledBalancers(Case):
    def test_one_without_haproxy(self) -> None:
        cluster = MonitoredCluster()
        assert cluster.authority is not None
        node, tls = cluster.nodes[0], cluster.authority.certificate.parent
        node.environment["PATRONUS_NODE_CA"] = str(tls / "node-ca.pem")
        with cluster.start():
            assert cluster.prometheus is not None
            token = wait_for("an invitation", lambda: node.post("/api/v1/cluster/join-tokens").json().get("token"))
            request = subprocess.run(["openssl", "req", "-new", "-newkey", "rsa:2048", "-nodes", "-keyout", tls / "front.key", "-subj", "/CN=x"],
                                     capture_output=True, text=True, check=True).stdout
            credential = "c" * 43
            self.assert_status(node.post("/api/v1/balancer/enrolment",
                                         {"name": "front", "address": "10.0.0.5", "credential": credential, "certificate_request": request},
                                         {"Authorization": "Join " + token.split(".")[0]}), 200)
            self.assert_status(node.post("/api/v1/balancer/report",
                                         {"revision": 0, "haproxy_runs": False, "ready_nodes": 0, "holds_address": False},
                                         {"Authorization": "Balancer " + credential}), 200)
            cluster.prometheus.wait_firing("BalancerDown")
            self.assert_status(node.ask("DELETE", "/api/v1/cluster/balancers/front"), 204)
            cluster.prometheus.wait_firing()


if __name__ == "__main__":
    main()
