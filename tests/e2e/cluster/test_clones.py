"""Copies of machines that run beside their originals, and nodes that were removed."""

from __future__ import annotations

import json

from case import Case, main
from cluster import Cluster
from copies import finding, run, succeed, take_image, was_set_aside
from waiting import wait_for

USAGE = 2


class Clones(Case):
    def assert_unharmed(self, cluster, term):
        cluster.wait_ready()
        self.assertEqual({node.status()["term"] for node in cluster.nodes}, {term})
        for node in cluster.nodes:
            node.kill()
        for node in cluster.nodes:
            node.start()
        cluster.wait_ready()
        self.assert_status(cluster.nodes[0].put("shop", "after", b"clones"), 200, 201)
        self.assertEqual([node for node in cluster.nodes if was_set_aside(node)], [])

    def test_clones_with_the_old_settings_exit(self):
        with Cluster().start() as cluster:
            for count in (1, 2, 3):
                term = cluster.leader().status()["term"]
                with Cluster() as staging:
                    clones = staging.nodes[:count]
                    for original, clone in zip(cluster.nodes, clones):
                        take_image(original, clone.data)
                        clone.environment["PATRONUS_PEERS"] = original.environment["PATRONUS_PEERS"].replace(
                            f":{original.peer_port}", f":{clone.peer_port}")
                    for clone in clones:
                        clone.start()
                    for clone in clones:
                        self.assertEqual(clone.wait_ended(), USAGE)
                        told = clone.wait_logged('"fatal"', "from a copy of its data directory", "patronusctl node fork")
                        clone.process = None
                wait_for("a finding", lambda: finding(cluster.nodes[0], "same_id"))
                self.assert_unharmed(cluster, term)
        self.saw(f"one, two and three clones exit, and no original notices more than a finding: {json.loads(told)['message']}")

    def test_clones_with_a_majority_of_their_own_harm_no_original(self):
        with Cluster().start() as cluster, Cluster() as staging:
            term = cluster.leader().status()["term"]
            clones = staging.nodes[:2]
            for original, clone in zip(cluster.nodes, clones):
                take_image(original, clone.data)
                clone.token = original.token
            # The third original can't tell them anything until they have a leader and writes of their own.
            third = cluster.nodes[2]
            third.pause()
            for clone in clones:
                clone.environment["PATRONUS_PEERS"] = clone.environment["PATRONUS_PEERS"].replace(
                    f":{staging.nodes[2].peer_port}", f":{third.peer_port}")
                clone.start()
            staging.wait_ready(clones)
            self.assert_status(clones[0].put("shop", "staging", b"only"), 201)
            term = cluster.leader().status()["term"]
            third.resume()
            third.wait_logged("from a copy of its data directory")
            wait_for("a finding of the originals", lambda: finding(cluster.nodes[0], "same_id"))
            wait_for("a finding of the clones", lambda: finding(clones[0], "same_id"))
            for clone in clones:
                clone.kill()
            self.assert_unharmed(cluster, term)
            self.assert_status(third.get("shop", "staging"), 404)
        self.saw("both clusters report the other one, and the originals keep their leader and their data")

    def test_a_fork_is_a_cluster_of_its_own(self):
        with Cluster().start() as cluster, Cluster() as staging:
            self.assert_status(cluster.nodes[0].put("shop", "price", b"5"), 201)
            cluster.wait_caught_up()
            for original, clone in zip(cluster.nodes, staging.nodes):
                take_image(original, clone.data)
            secret = staging.directory / "secret"
            refused = run(staging, f"patronusctl node fork --data-dir {cluster.nodes[0].data} --new-secret-file {secret}")
            self.assertEqual((refused.returncode, secret.exists()), (1, False), "its node runs")
            self.assertEqual(run(staging, f"patronusctl node fork --data-dir {staging.directory} --join {'1' * 32}").returncode, 1)
            first, *others = staging.nodes
            said = succeed(staging, f"patronusctl node fork --data-dir {first.data} --new-secret-file {secret}")
            join = said[said.index("patronusctl node fork"):].splitlines()[0]
            for node in others:
                succeed(staging, join.replace("DIR", str(node.data)))
            for node in staging.nodes:
                node.environment["PATRONUS_CLUSTER_SECRET"] = secret.read_text().strip()
                node.environment["PATRONUS_PEERS"] += f",stray=127.0.0.1:{cluster.nodes[0].peer_port}"
                node.start()
            staging.wait_ready()
            first.token = cluster.nodes[0].token
            self.assert_status(first.get("shop", "price"), 401)
            staging.log_in()
            self.assertEqual(others[0].get("shop", "price").body, b"5")
            self.assertNotEqual(first.status()["cluster_id"], cluster.nodes[0].status()["cluster_id"])
            self.assert_status(first.put("shop", "price", b"6"), 200)
            self.assertEqual(cluster.nodes[0].get("shop", "price").body, b"5")
        self.saw(f"three copies serve the same keys under a new id and secret: {said}")


class RemovedNodes(Case):
    def test_a_revoked_node_can_not_join_again(self):
        with Cluster(size=4, tls=True).start() as cluster:
            stays, _, first, second = cluster.nodes
            for node in (first, second):
                wait_for(f"the certificate of {node} to be known",
                         lambda: stays.ask("DELETE", f"/api/v1/cluster/nodes/{node}?dry_run=1").json().get("revoked"))
            succeed(cluster, f"patronusctl node remove {first}")
            self.assertEqual(first.wait_ended(), 0)
            self.assertIsNone(finding(stays, "certificate_not_revoked"))
            succeed(cluster, f"patronusctl node remove {second} --allow-rejoin")
            self.assertEqual(second.wait_ended(), 0)
            found = wait_for("a finding", lambda: finding(stays, "certificate_not_revoked"))
            self.assertEqual(found["node"], second.name)
            succeed(cluster, found["command"])
            for node in cluster.running():
                wait_for(f"{node} to know it", lambda: finding(node, "certificate_not_revoked") is None)
            for node in (first, second):
                node.wipe()
                node.start()
                self.assertEqual(node.wait_ended(), 0)
                node.wait_logged("--allow-rejoin")
            self.assertEqual(len(stays.status()["nodes"]), 2)
            cluster.authority.renew(first.name)
            first.start()
            cluster.wait_ready([first])
            succeed(cluster, f"patronusctl node remove {second} --allow-rejoin")
            cluster.wait_caught_up()
            second.start()
            cluster.wait_ready([second])
        self.saw("a removed machine is refused also with an empty disk; a new certificate or --allow-rejoin lets it in")


if __name__ == "__main__":
    main()
