"""Real programs that use Redis, and what must hold for each while nodes are killed. The processes of a program (redis_programs/)
append lines such as `@ accepted 7` to one file."""

from __future__ import annotations

import signal
import time
from collections import Counter
from contextlib import closing
from pathlib import Path
from typing import Mapping, Sequence

from case import Case
from cluster import Node
from offsite import Program
from ports import Ports
from redis_cluster import RedisCluster
from redis_wire import Wire
from waiting import wait_for

PROGRAMS = Path(__file__).with_name("redis_programs")
STEPS = 10  # that each program makes after each kill
OUTAGE_SECONDS = 12  # longer than a request's timeout


class Use:
    """`sign` is the line that shows that the program works."""

    sign = ""
    steps_after_kill = STEPS

    def __init__(self, name: str, *commands: Sequence[object], **environment: str) -> None:
        self.name, self.commands, self.environment = name, commands, environment
        self.processes: list[Program] = []

    def start(self, directory: Path, environment: Mapping[str, str]) -> None:
        self.journal = directory / f"{self.name}.journal"
        self.environment.update(environment)
        for command in self.commands:
            self.processes.append(Program([str(word) for word in command], self.environment, self.journal, directory))

    def stop(self) -> None:
        for process in self.processes:
            process.kill()

    def lines(self) -> list[list[str]]:
        return [line.split()[1:] for line in self.journal.read_text(errors="replace").split("\n")[:-1] if line.startswith("@ ")]

    def numbers(self, kind: str) -> list[int]:
        return [int(line[1]) for line in self.lines() if line[0] == kind]

    def steps(self) -> int:
        for process in self.processes:
            assert process.alive(), f"{self.name} has ended: {process.tail()}"
        return sum(line[0] == self.sign for line in self.lines())

    def wait_for_steps(self, count: int) -> None:
        try:
            wait_for(f"{self.name} to go on", lambda: self.steps() >= count)
        except AssertionError:
            print(self.processes[0].tail())
            raise

    def wait_until_vulnerable(self, leader: Node) -> None:
        """Returns at the moment at which a kill is most likely to do harm."""

    def check(self) -> None:
        raise NotImplementedError


class Lock(Use):
    """`held FROM UNTIL`, on the machine's clock: from getting the lock to releasing it, or to its earliest expiry."""

    sign = "held"

    def check(self) -> None:
        times = sorted((float(line[1]), float(line[2])) for line in self.lines() if line[0] == "held")
        times = [(began, ended) for began, ended in times if began < ended]
        assert len(times) >= STEPS, f"{self.name}: {times}"
        for earlier, later in zip(times, times[1:]):
            assert earlier[1] <= later[0], f"{self.name} had two holders: {earlier} and {later}"


class LockedCount(Use):
    """`counted N`: a process has read N - 1 and written N under a lock."""

    sign = "counted"

    def check(self) -> None:
        [(number, times)] = Counter(self.numbers("counted")).most_common(1)
        assert times == 1, f"{self.name} had two holders, which both counted {number}"


class Limit(Use):
    """`allowed USER`, and `refused USER`, after which the process goes on to the next user."""

    sign = "allowed"
    POINTS = 7

    def check(self) -> None:
        assert max(Counter(self.numbers("allowed")).values()) == self.POINTS, f"{self.name}: {Counter(self.numbers('allowed'))}"
        assert self.numbers("refused"), f"{self.name} has refused nobody"


class Store(Use):
    """`stored N` with rising numbers, and `read N`."""

    sign = "stored"

    def check(self) -> None:
        stored = 0
        for kind, number, *_ in self.lines():
            stored = int(number) if kind == "stored" else stored
            assert kind != "read" or int(number) >= stored, f"{self.name} read {number} after it had stored {stored}"


class Broadcast(Use):
    """`emitted N` and `heard N`. As with Redis, what is emitted while the subscriber connects again is lost."""

    sign = "heard"

    def check(self) -> None:
        heard = set(self.numbers("heard"))
        assert heard <= set(self.numbers("emitted")), f"{self.name} heard what was for others: {heard}"


class Queue(Use):
    """`accepted N` of the producer, and `ran N` of the worker."""

    sign = "ran"

    def check(self) -> None:
        accepted = set(self.numbers("accepted"))
        try:
            # BullMQ takes up to 90 s to notice a job whose worker never got the reply.
            wait_for(f"the jobs of {self.name}", lambda: accepted <= set(self.numbers("ran")), 150)
        except AssertionError:
            raise AssertionError(f"{self.name} has lost the jobs {sorted(accepted - set(self.numbers('ran')))}") from None


class Bulk(Use):
    """`began N` and perhaps `accepted N` around one large write of `size` parts. `found N COUNT` says how many parts were there
    afterwards. A client may send the write again after a lost connection, so all parts may be there twice."""

    sign = "accepted"
    steps_after_kill = 1

    def __init__(self, name: str, size: int, *commands: Sequence[object], **environment: str) -> None:
        super().__init__(name, *commands, BULK_SIZE=str(size), **environment)
        self.size = size

    def wait_until_vulnerable(self, leader: Node) -> None:
        """The first entries of the next write are in the log."""
        began = len(self.numbers("began"))
        wait_for(f"the next write of {self.name}", lambda: len(self.numbers("began")) > began)
        index = leader.applied_index()
        wait_for("its first entries", lambda: leader.applied_index() > index + 1)

    def found(self) -> dict[int, int]:
        return {int(line[1]): int(line[2]) for line in self.lines() if line[0] == "found"}

    def check_accepted(self) -> None:
        accepted = self.numbers("accepted")
        wait_for(f"{self.name} to count its last write", lambda: accepted[-1] in self.found())
        found = self.found()
        assert all(found[number] >= self.size for number in accepted), f"{self.name} has lost parts of {accepted}: {found}"

    def check(self) -> None:
        self.check_accepted()
        assert all(count % self.size == 0 for count in self.found().values()), f"{self.name} saw a part of a write: {self.found()}"


class PipelinedBulk(Bulk):
    """The write is a pipeline and no transaction. As with Redis, a part of it may take effect if it fails."""

    def check(self) -> None:
        self.check_accepted()


class UsesCase(Case):
    def run_through_kills(self, *uses: Use, loses_majority: bool = False, rounds: int = 1) -> None:
        """Kills the leader and then each other node, so also the one that a program is connected to. With `loses_majority`
        it kills all but that node instead, while the workers are idle."""
        ports = Ports()
        self.addCleanup(ports.release)
        cluster = RedisCluster(ports)
        with cluster.start():
            token = cluster.token(["redis"])
            environment = {"REDIS_URL": cluster.url(token), "REDIS_PASSWORD": token, "REDIS_PORT": str(cluster.redis_port),
                           "SENTINEL_PORTS": " ".join(map(str, cluster.node_ports[:2]))}
            try:
                for use in uses:
                    use.start(cluster.directory, environment)
                self._expect_steps(uses)
                leader = cluster.leader()
                for node in (leader, *cluster.others(leader)) * rounds:
                    (self._leave_alone if loses_majority else self._kill)(cluster, node, uses)
                for use in uses:
                    with self.subTest(use.name):
                        use.check()
                seen = ", ".join(f"{use.name} {use.sign} {use.steps()}" for use in uses)
            finally:
                for use in uses:
                    use.stop()
        self.saw(f"each node was killed, the leader first: {seen}")

    def _kill(self, cluster: RedisCluster, node: Node, uses: Sequence[Use]) -> None:
        for use in uses:
            use.wait_until_vulnerable(cluster.leader())
        node.kill()
        cluster.leader(cluster.others(node))
        self._expect_steps(uses)
        node.start()
        cluster.wait_ready()
        cluster.balancer.wait_all_up()

    def _leave_alone(self, cluster: RedisCluster, node: Node, uses: Sequence[Use]) -> None:
        producers = [use.processes[-1].process for use in uses]
        for use, producer in zip(uses, producers):
            producer.send_signal(signal.SIGSTOP)
            use.check()
        # RQ ends if its server goes away while it records a result, also with Redis.
        wait_for("idle workers", lambda: self._blocked(cluster, uses[0]) == len(uses))
        for other in cluster.others(node):
            other.kill()
        wait_for("the node to notice", lambda: not node.is_ready())
        time.sleep(OUTAGE_SECONDS)
        for other in cluster.others(node):
            other.start()
        cluster.wait_ready()
        cluster.balancer.wait_all_up()
        for producer in producers:
            producer.send_signal(signal.SIGCONT)
        self._expect_steps(uses)

    @staticmethod
    def _blocked(cluster: RedisCluster, use: Use) -> int:
        with closing(Wire(cluster.redis_port)) as wire:
            wire.ask(b"auth", b"app", use.environment["REDIS_PASSWORD"].encode())
            return int(wire.ask(b"client", b"list").value.count(b" flags=b "))

    @staticmethod
    def _expect_steps(uses: Sequence[Use]) -> None:
        for use, count in [(use, use.steps() + use.steps_after_kill) for use in uses]:
            use.wait_for_steps(count)
