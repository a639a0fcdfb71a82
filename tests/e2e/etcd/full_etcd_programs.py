"""kubeadm's preflight checks and CoreDNS, which has an early version of etcd's Go client."""

from __future__ import annotations

import json
import socket
import subprocess

from case import Case, main
from etcd_cluster import GrpcCluster
from offsite import Program, from_conda
from ports import Ports
from waiting import wait_for

QUESTION = b"\0\1\1\0\0\1\0\0\0\0\0\0\3www\4test\0\0\1\0\1"  # the address of www.test


class Programs(Case):
    def setUp(self) -> None:
        self.cluster = GrpcCluster()
        self.enterContext(self.cluster.start())
        self.token = self.cluster.add_token("app")
        self.endpoints = [f"https://127.0.0.1:{port}" for port in self.cluster.node_ports]

    def preflight(self) -> str:
        """This machine is no Kubernetes node, so other checks fail, and nothing follows them."""
        external = {"endpoints": self.endpoints, "caFile": str(self.cluster.ca), "certFile": self.token["certificate"],
                    "keyFile": self.token["key"]}
        parts = ({"kind": "InitConfiguration", "localAPIEndpoint": {"advertiseAddress": "192.0.2.1"},
                  "nodeRegistration": {"name": "localhost", "imagePullPolicy": "Never",
                                       "criSocket": f"unix://{self.cluster.directory}/none.sock"}},
                 {"kind": "ClusterConfiguration", "kubernetesVersion": "v1.34.3", "etcd": {"external": external}})
        config = self.cluster.directory / "kubeadm.yaml"
        config.write_text("\n---\n".join(json.dumps({"apiVersion": "kubeadm.k8s.io/v1beta4", **part}) for part in parts))
        done = subprocess.run([from_conda("kubernetes-node=1.34.3") / "kubeadm", "init", "phase", "preflight", "-v=1", "--config", config],
                              capture_output=True, text=True, timeout=200, check=False)
        return done.stdout + done.stderr

    def test_kubeadm_accepts_the_nodes(self) -> None:
        said = self.preflight()
        self.assertIn("validating the external etcd version", said)
        self.assertNotIn("ExternalEtcd", said)
        health = subprocess.check_output(["curl", "-sSf", "--cacert", self.cluster.ca, self.endpoints[0] + "/health"])
        self.assertEqual(json.loads(health)["health"], "true")

    def test_coredns_answers_from_the_keys(self) -> None:
        ports = Ports()
        self.addCleanup(ports.release)
        port = ports.take()
        self.cluster.etcdctl(self.token)("put", "/skydns/test/www", '{"host":"192.0.2.9"}')
        config = self.cluster.directory / "Corefile"
        config.write_text(f"test:{port} {{\nbind 127.0.0.1\netcd {{\nendpoint {' '.join(self.endpoints)}\ntls {self.cluster.ca}\n"
                          f"credentials app {self.token['token']}\n}}\n}}\n")
        coredns = Program([str(from_conda("coredns=1.8.4") / "coredns"), "-conf", str(config)], {}, self.cluster.directory / "coredns.log")
        self.addCleanup(coredns.kill)

        def resolves() -> bool:
            self.assertTrue(coredns.alive(), coredns.tail())
            with socket.socket(type=socket.SOCK_DGRAM) as client:
                client.settimeout(1)
                client.sendto(QUESTION, ("127.0.0.1", port))
                try:
                    return client.recv(512).endswith(socket.inet_aton("192.0.2.9"))
                except TimeoutError:
                    return False
        wait_for("the address", resolves)
        self.cluster.leader().kill()
        wait_for("the address without the leader", resolves)


if __name__ == "__main__":
    main()
