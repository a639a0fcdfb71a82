"""The real Traefik reads its routes by etcd's gRPC API."""

from __future__ import annotations

from case import Case, main
from client import Client
from etcd_cluster import GrpcCluster
from offsite import Program, from_conda
from ports import Ports
from waiting import wait_for


class Provider(Case):
    def setUp(self) -> None:
        self.cluster = GrpcCluster()
        self.enterContext(self.cluster.start())
        self.token = self.cluster.add_token("app")
        self.etcdctl = self.cluster.etcdctl(self.token)

    def test_traefik_follows_its_routes_while_nodes_die(self) -> None:
        ports = Ports()
        self.addCleanup(ports.release)
        front = Client(ports.take())

        def route(name: str) -> None:
            self.etcdctl("txn", stdin=f'\nput traefik/http/routers/{name}/rule "Path(`/{name}`)"\n'
                                      f"put traefik/http/routers/{name}/service noop@internal\n\n\n")
        route("first")
        # Traefik lists all of its keys in descending order, at its start and after each change.
        self.cluster.fill(self.token, {b"traefik/http/middlewares/m%d/headers/customRequestHeaders/X-Large" % i: b"v" * 8000
                                       for i in range(640)})
        endpoints = ",".join(f"127.0.0.1:{port}" for port in self.cluster.node_ports)
        traefik = Program([str(from_conda("traefik") / "traefik"), f"--entrypoints.web.address=127.0.0.1:{front.port}",
                           "--global.checknewversion=false", f"--providers.etcd.endpoints={endpoints}", "--providers.etcd.username=app",
                           f"--providers.etcd.password={self.token['token']}", f"--providers.etcd.tls.ca={self.cluster.ca}"],
                          {}, self.cluster.directory / "traefik.log")
        self.addCleanup(traefik.kill)
        wait_for("the first route", lambda: front.ask("GET", "/first").status == 418)
        for node in self.cluster.nodes:
            node.kill()
            self.cluster.leader(self.cluster.others(node))
            route(node.name)
            wait_for("the new route", lambda name=node.name: front.ask("GET", f"/{name}").status == 418)
            node.start()
            self.cluster.wait_ready()
            self.cluster.balancer.wait_all_up()
        self.saw("a new route after each of three kills, with a configuration of 5 MB and a token as its password")


if __name__ == "__main__":
    main()
