"""Replicas come and go under load, and HAProxy finds them by one name."""

from __future__ import annotations

import random
import shutil

from balanced import BalancedCluster, Writers
from case import main
from certificates import run_ctl
from cluster import Node
from load import check_bulk, fill
from name_server import NameServer
from operators import Ctl
from waiting import wait_for

SERVICE = "replicas.test"


class WithReplicas(BalancedCluster):
    def __init__(self, count: int) -> None:
        super().__init__(front={"FRONT_REPLICAS_DNS": SERVICE})
        assert self.authority is not None
        self.names = NameServer(self._ports)
        port = self._ports.take()
        self.balancer.environment |= {"FRONT_DNS": self.names.address, "FRONT_NODES_PORT": str(port)}
        net = f"127.{random.SystemRandom().randrange(1, 255)}.{random.SystemRandom().randrange(1, 255)}"
        homes = [f"{net}.{number + 1}" for number in range(count)]
        done = run_ctl("tls", "provision", "--dir", str(self.authority.directory), "--replicas", ",".join([SERVICE, *homes]))
        assert done.returncode == 0, done.stderr
        self.replicas = [self.new_node(f"replica{number + 1}") for number in range(count)]
        for node, home in zip(self.replicas, homes):
            node.host, node.port = home, port
            node.environment |= self.authority.environment_of("replicas") | {
                "PATRONUS_ROLE": "replica", "PATRONUS_NODE_ADDR": f"{home}:{port}"}
            del node.environment["PATRONUS_DB_PATH"]

    def add(self, replica: Node) -> None:
        replica.token = self.nodes[0].token
        replica.start()
        self.nodes.append(replica)

    def admitted(self) -> set[str]:
        return {one["id"] for one in self.nodes[0].status()["nodes"] if one["role"] == "replica"}

    def close(self, failed: bool = False) -> None:
        super().close(failed)
        self.names.close()


class Replicas(Ctl):
    def test_none_to_four_and_back_under_load(self) -> None:
        with WithReplicas(4).start() as cluster:
            first = cluster.leader()
            before = first.status()
            with Writers(cluster.balancer) as keyed, Writers(cluster.balancer, keyed=False) as bare:
                # As with Compose, the name has their addresses before they listen.
                cluster.names.lead(SERVICE, [replica.host for replica in cluster.replicas])
                wait_for("HAProxy to find that none listens", lambda: list(cluster.balancer.states("patronus_writes").values()).count(
                    "DOWN") >= len(cluster.replicas))
                for replica in cluster.replicas:
                    cluster.add(replica)
                script = cluster.balancer.client(keeps_cookies=False)
                waiting = {replica.name for replica in cluster.replicas}

                def all_have_written() -> bool:
                    waiting.discard(self.assert_status(script.put("app", "key", b"value"), 200, 201).headers["x-patronus-node"])
                    return not waiting

                wait_for("a write through each replica", all_have_written)
                # A replica asks the other replicas through the leader.
                wait_for("the activity of all nodes", lambda: set(cluster.replicas[0].ask("GET", "/api/v1/activity").json()["nodes"]) ==
                         {node.name for node in cluster.nodes})
                operator = self.operator(cluster)
                shown = self.ok(operator.run("status", *operator.flags([first]), PATRONUS_TOKEN=str(first.token)))
                self.ok(operator.run("doctor", *operator.flags([first]), PATRONUS_TOKEN=str(first.token)))
                self.assertIn("patronus_replicas 4", first.ask("GET", "/metrics").text())
                self.assertEqual(first.status()["quorum"], 2)
                for replica in cluster.replicas:
                    assert replica.process is not None
                    replica.process.terminate()
                self.assertEqual([replica.wait_ended() for replica in cluster.replicas], [0] * 4)
                cluster.names.lead(SERVICE, [])
                wait_for("all to be forgotten", lambda: not cluster.admitted())
            self.assertEqual(keyed.faults + bare.faults, [])
            self.assertEqual(first.list_all("load").keys(), {*keyed.acknowledged, *bare.acknowledged})
            after = first.status()
            self.assertEqual((after["term"], after.get("removed")), (before["term"], before.get("removed")))
            self.saw(f"{keyed.written + bare.written} writes, none failed, no election\n{shown}")

    def test_replicas_know_of_each_other_and_need_their_own_certificate(self) -> None:
        cluster = WithReplicas(3)
        with cluster.start():
            first, second, stranger = cluster.replicas
            for replica in (first, second):
                cluster.add(replica)
            cluster.wait_ready([first, second])
            wait_for("one replica to know the other's secrets", lambda: any(
                one["id"] == second.name and one["secrets"] for one in first.ask("GET", "/api/v1/cluster/secret").json()["nodes"]))
            for voter in cluster.nodes[:3]:
                voter.kill()
                voter.environment["PATRONUS_AUTO_JOIN"] = "off"
                voter.start()
            assert cluster.authority is not None
            stranger.environment |= cluster.authority.environment_of(stranger.name)
            cluster.add(stranger)
            cluster.nodes[0].wait_logged("is a read replica with a voter certificate")
            cluster.wait_ready([first, second])

    def test_a_replica_with_the_id_of_a_voter_is_a_finding(self) -> None:
        cluster = WithReplicas(1)
        with cluster.start():
            [replica] = cluster.replicas
            replica.environment["PATRONUS_NODE_ID"] = cluster.nodes[1].name
            cluster.add(replica)
            operator, voter = self.operator(cluster), cluster.nodes[0]
            wait_for("the finding", lambda: "is a read replica with the same ID as voter" in operator.run(
                "doctor", *operator.flags([voter]), PATRONUS_TOKEN=str(voter.token)).stdout)

    def test_a_replica_gets_the_whole_state_and_never_slows_the_voters(self) -> None:
        cluster = WithReplicas(2)
        for node in cluster.nodes:
            node.environment |= {"PATRONUS_LOG_RETENTION": "1MiB", "PATRONUS_CHECKPOINT_INTERVAL": "100ms"}
        with cluster.start():
            leader, (replica, pretender) = cluster.leader(), cluster.replicas
            cluster.add(replica)
            cluster.wait_ready([replica])
            replica.pause()
            written = fill(leader, 0, 400)
            wait_for("it to be forgotten", lambda: not cluster.admitted())
            replica.resume()
            cluster.wait_ready([replica])
            wait_for("a write through it", lambda: replica.put("app", "key", b"value").status in (200, 201))
            replica.kill()
            shutil.rmtree(replica.data)
            replica.start()
            wait_for("its state", lambda: replica.is_ready() and replica.get("app", "key").status == 200)
            check_bulk(replica, dict(list(written.items())[::40]))

            del pretender.environment["PATRONUS_ROLE"]
            pretender.start()
            self.assertNotEqual(pretender.wait_ended(), 0)
            self.saw(pretender.wait_logged("is a certificate for replicas, which never vote"))


if __name__ == "__main__":
    main()
