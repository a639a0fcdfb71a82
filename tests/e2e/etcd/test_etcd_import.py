"""patronusctl etcd import from the real etcd."""

from __future__ import annotations

import json
from typing import Any

from case import Case, main
from etcd_cluster import Etcdctl, GrpcCluster
from etcd_server import EtcdCluster
from etcd_wire import GrpcClient
from offsite import Program
from operators import CONFLICT, ERROR, NOT_ALLOWED, OK, USAGE
from ports import Ports
from waiting import wait_for

EVERYTHING = {"key": b"\0", "range_end": b"\0"}


class Import(Case):
    def setUp(self) -> None:
        self.cluster = GrpcCluster()
        self.enterContext(self.cluster.start())

    def _import(self, code: int, *arguments: str) -> tuple[Any, str]:
        done = self.cluster.ctl("etcd", "import", *arguments, "-o", "json")
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return json.loads(done.stdout or "null"), done.stderr

    def _client(self, port: int, token: str = "") -> GrpcClient:
        client = GrpcClient(port, token)
        self.addCleanup(client.close)
        return client

    def test_keys_and_leases_arrive(self) -> None:
        etcd = self.enterContext(EtcdCluster(1, "--max-request-bytes=4000000"))
        address = f"127.0.0.1:{etcd.members[0].port}"
        theirs = self._client(etcd.members[0].port)
        ours = self._client(self.cluster.etcd_port, self.cluster.add_token("moved")["token"])
        for lease in (7, -8, 9):
            theirs.ask("grant", {"ID": lease, "TTL": 600})
        for first in range(0, 20_000, 100):
            theirs.ask("txn", {"success": [{"put": {"key": b"/registry/%d" % number, "value": b"%d" % number * 50}}
                                           for number in range(first, first + 100)]})
        for put in ({"key": b"\xff\0", "value": bytes(range(256)), "lease": 7}, {"key": b"empty", "lease": -8},
                    {"key": b"large", "value": b"v" * 1_500_000}):
            self.assertNotIn("error", theirs.ask("put", put))
        report, said = self._import(OK, address, "--namespace", "moved")
        self.assertEqual([report[name] for name in ("copied", "verified", "leases", "differences")], [20_003, 20_003, 3, []])
        self.assertEqual(report["restart"], [])
        contents = [[(one["key"], one.get("value"), one.get("lease")) for one in client.ask("range", EVERYTHING)["kvs"]]
                    for client in (theirs, ours)]
        self.assertTrue(contents[0] == contents[1])
        self.assertEqual(ours.ask("lease", {"ID": 9})["grantedTTL"], 600)

        theirs.ask("put", {"key": b"large", "value": b"small"})
        report, said = self._import(CONFLICT, f"HTTP://{address}/,other:2379", "--namespace", "moved")
        self.assertEqual((report["unchanged"], [one["kind"] for one in report["differences"]]), (20_002, ["exists"]))
        self.assertIn("--replace", said)
        theirs.ask("delete", {"key": b"empty"})
        report, said = self._import(OK, address, "--namespace", "moved", "--replace")
        self.assertEqual((report["copied"], report["other_keys"], [one["kind"] for one in report["differences"]]), (1, 1, ["extra"]))
        theirs.ask("put", {"key": b"large", "value": b"v" * 2_000_000})
        report, said = self._import(ERROR, address, "--prefix", "lar")
        self.assertEqual([(one["kind"], one["key"]) for one in report["differences"]], [("not_copied", "large")])

        writer = Etcdctl(self.cluster.directory, "--endpoints", address).start("check", "perf", "--prefix", "/registry/busy")
        self.addCleanup(writer.kill)
        wait_for("a client to write", lambda: theirs.ask("range", {"key": b"/registry/busy", "range_end": b"/registry/busz"}).get("count"))
        wait_for("an import to meet a write",
                 lambda: "etcd changed during the copy" in self.cluster.ctl("etcd", "import", address, "--prefix", "/").stderr)
        self.saw("20,003 keys and 3 leases; a repetition, a conflict, a value that is too large, and a client that still writes")

    def test_a_lock_keeps_its_holder_and_a_cut_off_member_is_no_source(self) -> None:
        etcd = self.enterContext(EtcdCluster(2))
        theirs = self._client(etcd.members[0].port)
        queue = [b"job/%x" % lease for lease in (30, 10, 20)]
        for key, lease in zip(queue, (30, 10, 20)):
            theirs.ask("grant", {"ID": lease, "TTL": 600})
            theirs.ask("put", {"key": key, "lease": lease})
        self._import(OK, f"127.0.0.1:{etcd.members[0].port}", "--namespace", "moved")
        ours = self._client(self.cluster.etcd_port, self.cluster.add_token("moved")["token"])
        by_age = {one["create_revision"]: one["key"] for one in ours.ask("range", EVERYTHING)["kvs"]}
        self.assertEqual([by_age[revision] for revision in sorted(by_age)], queue)
        etcd.programs[1].kill()
        self.assertIsNone(self._import(ERROR, f"127.0.0.1:{etcd.members[0].port}", "--namespace", "moved", "--timeout", "1s")[0])

    def test_a_protected_etcd_and_wrong_addresses(self) -> None:
        authority = self.cluster.authority
        assert authority is not None
        ports = Ports()
        self.addCleanup(ports.release)
        address, peer = f"127.0.0.1:{ports.take()}", f"http://127.0.0.1:{ports.take()}"
        ca, certificate, key = map(str, (authority.certificate, authority.certificate_of("dashboard1"), authority.key_of("dashboard1")))
        etcd = Program(["etcd", "--data-dir", str(self.cluster.directory / "etcd"), "--listen-client-urls", f"https://{address}",
                        "--advertise-client-urls", f"https://{address}", "--listen-peer-urls", peer, "--cert-file", certificate,
                        "--key-file", key, "--trusted-ca-file", ca, "--client-cert-auth", "--enable-grpc-gateway=false"],
                       {}, self.cluster.directory / "etcd.log")
        self.addCleanup(etcd.kill)
        etcdctl = Etcdctl(self.cluster.directory, "--endpoints", f"https://{address}", "--cacert", ca, "--cert", certificate, "--key", key)
        etcdctl("put", "a", "1")
        files = ["--etcd-ca", ca, "--etcd-cert", certificate, "--etcd-key", key]
        self.assertEqual(self._import(OK, address, *files)[0]["verified"], 1)
        self.assertIn("use https://", self._import(ERROR, address)[1])
        self.assertIn("--etcd-cert", self._import(ERROR, address, "--etcd-ca", ca)[1])
        self.assertIn("invalid ENDPOINT: expected an address", self._import(USAGE, "ftp://a")[1])
        self.assertIn("check the port", self._import(ERROR, self.cluster.nodes[0].address)[1])
        etcdctl("user", "add", "root:se:cret")
        etcdctl("auth", "enable")
        self._import(NOT_ALLOWED, address, *files)
        self._import(NOT_ALLOWED, address, *files, "--etcd-user", "root:wrong")
        self.assertEqual(self._import(OK, address, *files, "--etcd-user", "root:se:cret")[0]["unchanged"], 1)
        self.saw("with a client certificate, and with a password; each mistake is named")


if __name__ == "__main__":
    main()
