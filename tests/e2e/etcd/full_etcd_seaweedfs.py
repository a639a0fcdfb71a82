"""The real SeaweedFS keeps its directories in the cluster, and deletes one with a single request of etcd's API."""

from __future__ import annotations

import base64
import threading

from case import Case, main
from client import Client
from etcd_cluster import GrpcCluster
from offsite import Program, from_conda
from ports import Ports
from waiting import wait_for

ENTRIES = 25_000


def encoded(key: bytes) -> str:
    return base64.b64encode(key).decode()


class Filer(Case):
    def setUp(self) -> None:
        self.cluster = GrpcCluster()
        self.enterContext(self.cluster.start())
        self.token = self.cluster.add_token("app")
        ports = Ports()
        self.addCleanup(ports.release)
        home = self.cluster.directory / "seaweedfs"
        home.mkdir()
        servers = ",".join(f"127.0.0.1:{port}" for port in self.cluster.node_ports)
        (home / "filer.toml").write_text(f'[etcd]\nenabled = true\nservers = "{servers}"\nusername = "app"\n'
                                         f'password = "{self.token["token"]}"\nkey_prefix = "weed"\ntimeout = "20s"\n')
        self.filer = Client(ports.take())
        listeners = [f"-{name}={ports.take()}"
                     for name in ("master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port.grpc")]
        self.weed = Program([str(from_conda("seaweedfs") / "weed"), "server", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", f"-dir={home}",
                             f"-filer.port={self.filer.port}", "-filer.saveToFilerLimit=1000", "-master.volumeSizeLimitMB=16",
                             "-filer", "-master.telemetry=false", *listeners],
                            {}, home / "weed.log", cwd=home)
        self.addCleanup(self.weed.kill)

    def stored(self, directory: str) -> dict[str, str]:
        """The range of a directory's entries."""
        return {"key": encoded(f"weed/{directory}\0".encode()), "range_end": encoded(f"weed/{directory}\1".encode())}

    def count(self, directory: str) -> int:
        return int(self.cluster.by_json(self.token, "kv/range", {**self.stored(directory), "count_only": True}).get("count", 0))

    def create(self, directory: str) -> None:
        """SeaweedFS writes one file. The others are copies of its entry, which takes a fraction of the time."""
        def is_written() -> bool:
            self.assertTrue(self.weed.alive(), self.weed.tail())
            return self.filer.ask("PUT", f"/{directory}/first", b"content").status == 201
        wait_for("a file", is_written)
        [entry] = self.cluster.by_json(self.token, "kv/range", self.stored(directory))["kvs"]
        self.cluster.fill(self.token, {f"weed/{directory}\0{i}".encode(): base64.b64decode(entry["value"]) for i in range(ENTRIES)})
        self.assertEqual(self.filer.ask("GET", f"/{directory}/{ENTRIES - 1}").text(), "content")

    def is_deleted(self, directory: str) -> bool:
        return self.filer.ask("DELETE", f"/{directory}?recursive=true", timeout=60).status in (204, 404)

    def test_it_deletes_large_directories_while_nodes_die(self) -> None:
        self.create("calm")
        self.assertTrue(self.is_deleted("calm"), self.weed.tail())
        self.assertEqual(self.count("calm"), 0)
        for victim in ("leader", "follower"):
            self.create(victim)
            leader = self.cluster.leader()
            node = leader if victim == "leader" else self.cluster.others(leader)[0]
            deleting = threading.Thread(target=self.is_deleted, args=(victim,))
            deleting.start()
            node.kill()
            self.cluster.leader(self.cluster.others(node))
            self.assertIn(self.count(victim), (0, ENTRIES + 1))
            deleting.join()
            wait_for("the deletion", lambda name=victim: self.is_deleted(name))
            self.assertEqual(self.count(victim), 0)
            node.start()
            self.cluster.wait_ready()
        self.saw(f"three directories of {ENTRIES + 1} entries are deleted, two of them while a node is killed")


if __name__ == "__main__":
    main()
