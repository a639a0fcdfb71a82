"""Every finding of `patronusctl doctor` and the dashboard: each is caused on real nodes, found by both, and gone once the
printed command was run, or once somebody did what the remedy says. test_findings_of_clients.py has three more."""

from __future__ import annotations

import json
import subprocess
from contextlib import ExitStack
from typing import Any, Optional, Union

from case import main
from cluster import ADMIN, PASSWORD, ROOT, SHORT_TIMEOUT, Cluster, Node, clean_environment
from full_disk import SmallDisk
from load import BULK, BULK_BYTES
from operators import CONFLICT, DEGRADED, NO_QUORUM, OK, Ctl, Operator
from waiting import wait_for
from wall_clock import WallClock

Finding = dict[str, Any]
Subject = Union[Node, str, None]  # None: the whole cluster
DISK_MIB = 96
FILLING_WRITES_MAX = 600


class Examined:
    """A cluster as an operator sees it: with the doctor, and with the findings on the dashboard of each node."""

    def __init__(self, test: Ctl, cluster: Cluster) -> None:
        self._test = test
        self.cluster = cluster
        self.me: Operator = test.operator(cluster)
        test.ok(self.me.run("login", "--email", ADMIN, *self.me.flags(), PATRONUS_PASSWORD=PASSWORD))

    def doctor(self, *flags: str) -> list[Finding]:
        done = self.me.run("doctor", "-o", "json", *flags)
        self._test.assertIn(done.returncode, (OK, DEGRADED, NO_QUORUM), done.stderr)
        found: list[Finding] = json.loads(done.stdout)["findings"]
        return found

    def _pages(self) -> list[list[Finding]]:
        """Of each node that can check the token, which one outside the cluster can't."""
        answers = [node.ask("GET", "/api/v1/cluster/findings") for node in self.cluster.running()]
        pages = [answer.json()["findings"] for answer in answers if answer.status == 200]
        self._test.assertTrue(pages, answers)
        return pages

    @staticmethod
    def _among(found: list[Finding], code: str, node: Subject) -> Optional[Finding]:
        return next((one for one in found if one["code"] == code and one["node"] == (str(node) if node else None)), None)

    def wait(self, code: str, node: Subject = None) -> Finding:
        """Until the doctor finds it, and the pages of all nodes."""
        def found() -> Optional[Finding]:
            if not all(self._among(page, code, node) for page in self._pages()):
                return None
            return self._among(self.doctor(), code, node)
        one = wait_for(f"the finding {code} {node or ''}", found)
        self._test.assertTrue(one["text"] and one["remedy"].endswith(one["command"] or ""), one)
        return one

    def wait_gone(self, code: str, node: Subject = None) -> None:
        wait_for(f"the finding {code} {node or ''} to be gone", lambda: not any(
            self._among(found, code, node) for found in [self.doctor(), *self._pages()]))

    def wait_well(self) -> None:
        seen: list[list[Finding]] = []
        def is_well() -> bool:
            seen[:] = [self.doctor(), *self._pages()]
            return not any(seen)
        try:
            wait_for("all to be well", is_well)
        except AssertionError as error:
            raise AssertionError(f"{error}: {seen}") from None

    def paste(self, finding: Finding, codes: tuple[int, ...] = (OK,), added: str = "") -> str:
        """Runs the command in a shell, as the doctor prints it on a line of its own."""
        command: str = finding["command"]
        printed = self.me.run("doctor").stdout.splitlines()
        self._test.assertIn(f"    {command}", printed)
        settings = {"HOME": str(self.me.home), "XDG_STATE_HOME": str(self.me.home / "state")}
        done = subprocess.run(f"{command} {added}", shell=True, env=clean_environment(settings), capture_output=True, text=True,
                              check=False, stdin=subprocess.DEVNULL, timeout=60)
        self._test.assertIn(done.returncode, codes, f"{command}: {done.stdout}{done.stderr}")
        return done.stdout

    def solve(self, code: str, node: Subject = None) -> None:
        self.paste(self.wait(code, node), added="--yes")
        self.wait_gone(code, node)


class Findings(Ctl):
    def test_commands_that_solve_a_problem(self) -> None:
        with Cluster(tls=True).start() as cluster:
            seen = Examined(self, cluster)
            first, second, _ = cluster.nodes
            authority = cluster.authority
            assert authority is not None

            self.assert_status(first.post("/api/v1/admin/drain"), 200)
            seen.solve("drains", first)
            for node in cluster.nodes:
                self.assert_status(node.post("/api/v1/admin/drain?force=1"), 200)
            seen.solve("all_drain")
            for node in cluster.nodes:
                node.post("/api/v1/admin/undrain")

            authority.renew(first.name, "--days", "5")
            authority.sign_list("--days", "5")
            seen.solve("certificate_expires", first)
            seen.solve("revocations_expire")

            self.ok(seen.me.run("node", "add", "n4", "--address", "127.0.0.1:1"))
            seen.solve("expected", "n4")
            seen.wait_well()

            # Its machine is lost for good.
            second.kill()
            seen.wait("no_spare")
            status = cluster.leader().status()
            self.assertEqual((status["failure_tolerance"], [node["if_lost"] for node in status["nodes"]]),
                             (0, ["stops", "no_spare", "stops"]))
            seen.solve("silent", second)
            self.assertIn("add a node", seen.wait("even_voters")["remedy"])
            self.ok(seen.me.run("node", "remove", second.name, "--allow-rejoin"))
            cluster.wait_caught_up()
            second.wipe()
            second.start()
            seen.wait_well()
            self.saw("drained, expiring, expected and lost nodes")

    def test_a_majority_is_lost(self) -> None:
        with Cluster(tls=True, election_timeout=SHORT_TIMEOUT).start() as cluster:
            seen = Examined(self, cluster)
            survivor, *lost = cluster.nodes
            for node in lost:
                node.kill()
            found = seen.wait("no_quorum")
            self.assertTrue(found["last_resort"], found)
            self.assertEqual(seen.me.run("doctor").returncode, NO_QUORUM)
            wait_for("it to be sure that no leader is left", lambda: "nothing was changed" in seen.paste(found, codes=(OK, CONFLICT)))
            self.assertIn("is now the leader of cluster", seen.paste(found, added="--yes"))
            seen.wait_gone("no_quorum")
            seen.wait("one_voter")
            for node in lost:
                node.wipe()
                node.start()
            seen.wait_well()
            self.saw(f"{survivor} went on alone, and the others joined it")

    def test_problems_of_machines(self) -> None:
        """Which no command can solve: clocks, disks, ids and versions."""
        with ExitStack() as stack:
            cluster = Cluster(settings={"PATRONUS_LOG_RETENTION": "1MiB"})
            first, second, third = cluster.nodes
            clock = WallClock(cluster)
            clock.give_to(first)
            disk = SmallDisk(second, DISK_MIB)
            stack.callback(disk.remove)
            stack.enter_context(cluster.start())
            seen = Examined(self, cluster)

            clock.set("+100")
            self.assertRegex(seen.wait("clock", first)["text"], r"clock is \d+ s ahead of cluster time")
            clock.set("+0")
            seen.wait_gone("clock", first)

            disk.fill()
            seen.wait("disk_fills", second)
            for _ in range(FILLING_WRITES_MAX):
                disk.fill()  # also what the node has given back
                self.assert_status(cluster.leader().put(BULK, "key", bytes(BULK_BYTES)), 200, 201)
                if disk.is_known_to_be_full():
                    break
            seen.wait("disk_full", second)
            disk.make_room()
            seen.wait_gone("disk_full", second)

            twin = cluster.new_node("twin")
            twin.environment |= {"PATRONUS_NODE_ID": third.name, "PATRONUS_PEERS": third.environment["PATRONUS_PEERS"]}
            twin.start()
            stack.callback(lambda: twin.kill() if twin.alive() else None)
            self.assertIn(f"{third} is running twice", seen.wait("same_id")["text"])
            twin.kill()

            # The same program, but for its version. Always the development build: in an optimised one that isn't a string.
            version = third.ask("GET", "/health").json()["version"].encode()
            upgraded = cluster.directory / "upgraded"
            upgraded.write_bytes((ROOT / "build-dev" / "patronusd").read_bytes().replace(version + b"\0", version[:-1] + b"x\0"))
            upgraded.chmod(0o755)
            for program, then in ((upgraded, seen.wait), (None, seen.wait_gone)):
                self.assertEqual(third.terminate(), 0)
                third.program = program
                third.start()
                then("mixed_versions")
            self.saw("a clock, a disk that filled up, two nodes with one id, and two versions")

    def test_nodes_outside(self) -> None:
        """Nodes that wait for others, lost their disk, or founded a cluster of their own."""
        with Cluster(election_timeout=SHORT_TIMEOUT, settings={"PATRONUS_AUTO_JOIN": "off"}).start() as cluster:
            seen = Examined(self, cluster)
            leader, first = cluster.leader(), cluster.followers()[0]
            first.kill()
            first.wipe()
            first.start()
            seen.solve("other_disk", first)
            first.pause()
            self.ok(seen.me.run("node", "add", first.name, "--address", f"127.0.0.1:{first.peer_port}"))
            seen.wait("expected", first)
            first.resume()
            seen.wait_well()

            alone = cluster.new_node("alone")
            self.addCleanup(lambda: alone.kill() if alone.alive() else None)
            alone.environment["PATRONUS_PEERS"] = f"alone=127.0.0.1:{alone.peer_port},other=127.0.0.1:1"
            alone.start()
            flags = seen.me.flags([leader, alone])
            token = {"PATRONUS_TOKEN": str(leader.token)}
            def codes() -> set[str]:
                done = seen.me.run("doctor", "-o", "json", *flags, **token)
                return {one["code"] for one in json.loads(done.stdout or '{"findings":[]}')["findings"]}
            wait_for("it to wait for the other", lambda: "no_cluster" in codes())
            alone.kill()
            wait_for("it not to answer", lambda: "unreachable" in codes())
            alone.environment["PATRONUS_PEERS"] = f"alone=127.0.0.1:{alone.peer_port}"
            alone.start()
            wait_for("it to be of another cluster", lambda: "several_clusters" in codes())
            self.saw("a lost disk, a node that waits, and a second cluster")


if __name__ == "__main__":
    main()
