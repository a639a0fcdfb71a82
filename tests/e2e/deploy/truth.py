"""Compares what a cluster on three machines reports with what an observer outside finds. The situations are in situations.py."""

from __future__ import annotations

import contextlib
import json
import ssl
import time
import types
import uuid
from dataclasses import dataclass, field
from typing import Any, Callable, ContextManager, Iterable, Iterator, Optional

from client import Answer, Client, Unreachable, state_path
from installation import HOST, NODES, Installation
from monitoring import Prometheus
from waiting import holds_for, wait_for

REPORT_SECONDS = 120.0
END_SECONDS = 360.0  # the event of a problem that has returned ends up to five minutes late
QUIET_SECONDS = 25.0  # longer than any evidence needs to become a finding
ELECTIONS_SECONDS = 12.0
REQUEST_SECONDS = 3.0
LOOK_SECONDS = 1.0  # leaves the processors to the cluster
PROMETHEUS_PORT = 15090
CHECKLIST = ("nodes", "balancers", "notifications")
# They follow from the finding that a situation names.
WITHOUT_EVENT = {"no_spare", "no_quorum"}


@dataclass
class Roles:
    """The machines as a situation finds them. The leader never holds the virtual IP address."""

    leader: str
    holder: str
    third: str


@dataclass
class Situation:
    """Texts may have {leader}, {holder} and {third}. Without `code` it is harmless, and must raise no alarm."""

    name: str
    cause: Callable[[Truth, Roles], ContextManager[Any]]
    code: str = ""  # of the first finding
    names: tuple[str, ...] = ()  # what its text must contain
    also: set[str] = field(default_factory=set)  # other findings that may appear
    alerts: set[str] = field(default_factory=set)
    may_alert: set[str] = field(default_factory=set)
    open_items: str = ""  # of the checklist, with spaces between them
    is_served: Optional[bool] = True  # None: that depends on chance
    is_degraded: bool = False  # although the checklist finds the nodes well
    notifies: bool = True
    fails_nodes: bool = False  # the observer stops each node in turn
    through_balancer: bool = False  # doctor gets only the name that clients use, and can't verify the nodes' own certificates
    afterwards: Optional[Callable[[Truth, Roles], None]] = None  # checks the cluster's own reaction


WHOLE = Situation("nothing is wrong", lambda _truth, _roles: contextlib.nullcontext())


class Truth:
    def __init__(self, site: Installation) -> None:
        self.site = site
        self.sh = site.manual.sh
        self.sh(NODES[0], "patronusctl config set election_timeout 2s heartbeat_interval 200ms")
        self.token = self.sh(NODES[0], "patronusctl token add observer --role admin").strip()
        self.authority = site.machines[NODES[0]].directory / "etc/patronus/tls/ca.crt"
        self.prometheus = Prometheus(types.SimpleNamespace(certificate=self.authority), site.outside.directory / "prometheus",
                                     PROMETHEUS_PORT, {name: f"{self.address(name)}:8443" for name in NODES}, "127.0.0.1:1", [])
        site.callback(self.prometheus.close)
        wait_for("Prometheus to know all nodes", lambda: len(self.prometheus.query("patronus_has_leader == 1")) == len(NODES))
        self.operator = NODES[0]

    def address(self, name: str) -> str:
        return self.site.machines[name].address

    # ---- The observer, which believes no report.

    def client(self, node: str = "") -> Client:
        """Of one node, or else at the name that users type."""
        client = Client(8443, ssl.create_default_context(cafile=self.authority)) if node else Client(443, self.site.outside.trusts_acme)
        client.host = self.address(node) if node else HOST
        client.token = self.token
        return client

    def ask(self, node: str, method: str, path: str, body: Optional[bytes] = None) -> Answer:
        """The status is 0 if there is no response."""
        try:
            return self.client(node).ask(method, path, body, timeout=REQUEST_SECONDS)
        except Unreachable:
            return Answer(0, {}, b"")

    def can_write(self, node: str = "") -> bool:
        return self.ask(node, "PUT", state_path("observer", "key"), uuid.uuid4().hex.encode()).status in (200, 201)

    def survives_loss_of(self, name: str) -> bool:
        self.sh(name, "systemctl kill --signal=STOP patronusd")
        try:
            wait_for("a write", lambda: any(self.can_write(other) for other in NODES if other != name), ELECTIONS_SECONDS)
            return True
        except AssertionError:
            return False
        finally:
            self.sh(name, "systemctl kill --signal=CONT patronusd")

    def leader(self) -> str:
        return wait_for("a leader", lambda: next(
            (name for name in NODES if self.ask(name, "GET", "/health/leader").status == 200), None))

    # ---- The reports.

    def ctl(self, arguments: str) -> tuple[int, Any]:
        done = self.site.machines[self.operator].sh(f"patronusctl -o json {arguments}")
        return done.returncode, json.loads(done.stdout or "null")

    def alerts(self) -> set[str]:
        """Prometheus scrapes only the nodes here, so its alert about HAProxy's own metrics doesn't count."""
        labels = [one["labels"] for one in self.prometheus.alerts()]
        names = {f"Finding {one['code']} {one['severity']}" if one["alertname"] == "Finding" else one["alertname"] for one in labels}
        return names - {"BalancerHasNoNode"}

    def disagreements(self, situation: Situation, roles: Roles) -> Iterator[str]:
        """Each report that doesn't say what the situation demands."""
        one_address = f" --endpoint https://{HOST} --ca /etc/ssl/certs/ca-certificates.crt --token {self.token}"
        code, doctor = self.ctl("doctor" + one_address * situation.through_balancer)
        if doctor is None:
            yield f"doctor fails with {code}"
            return
        page = self.ask(self.operator, "GET", "/api/v1/cluster/findings")
        sources = {"doctor": doctor["findings"]}
        if page.status:
            sources["the dashboard"] = page.json()["findings"]
        for source, found in sources.items():
            serious = [one for one in found if one["severity"] != "ok"]
            codes = [one["code"] for one in serious]
            if codes[:1] != [situation.code][:bool(situation.code)] or set(codes[1:]) - situation.also - {situation.code}:
                yield f"{source} finds {[one['text'] for one in serious]}"
            elif serious and not all(name.format(**vars(roles)) in serious[0]["text"] for name in situation.names):
                yield f"{source} blames another: {serious[0]['text']}"
            if any("--yes" in one["remedy"] for one in found):
                yield f"{source} prints a command that doesn't ask"
        if (code == 0) != (not situation.code):
            yield f"doctor exits with {code}"
        if (firing := self.alerts()) - situation.may_alert != situation.alerts:
            yield f"the alerts are {sorted(firing)}"
        code, status = self.ctl("status")
        if status is None or (code == 0) == ("nodes" in situation.open_items or situation.is_degraded):
            yield f"status exits with {code}: {status}"
        elif status["healthy"]:
            items = (self.ctl("doctor --production")[1] or {"items": []})["items"]
            is_open = {one["item"] for one in items if one["item"] in CHECKLIST and not one["done"]}
            if is_open != set(situation.open_items.split()):
                yield f"the checklist has {sorted(is_open)} open"

    def notified(self, since: int, state: str) -> set[str]:
        return {one["code"] for request in self.site.outside.notifications[since:] for one in request["notifications"]
                if one["state"] == state}

    def wait_until_true(self, what: str, wrong: Callable[[], Iterable[str]]) -> None:
        last: list[str] = []

        def is_true() -> bool:
            time.sleep(LOOK_SECONDS)
            last[:] = wrong()
            return not last

        try:
            wait_for(what, is_true, REPORT_SECONDS)
        except AssertionError:
            raise AssertionError(f"{what}: {last}\n{self.site.machines.logs()}") from None

    def is_quiet(self, situation: Situation, roles: Roles) -> bool:
        wrong = list(self.disagreements(situation, roles))
        assert not wrong, f"a false alarm: {wrong}"
        time.sleep(LOOK_SECONDS)
        return True

    def compare_tolerance(self, roles: Roles) -> None:
        """Stops the followers first, since the leader's loss changes the situation."""
        status = self.ctl("status")[1]
        reported = {one["id"]: one["if_lost"] != "stops" for one in status["nodes"]}
        real = {}
        for name in (roles.holder, roles.third, roles.leader):
            self.site.make_leader(roles.leader)
            real[name] = self.survives_loss_of(name)
        assert reported == real, f"writes go on without each node: reported {reported}, real {real}"
        assert status["failure_tolerance"] == all(real.values()), status

    # ---- One situation, from a whole cluster back to a whole cluster.

    def cast(self) -> Roles:
        holder = self.site.holder()
        leader, third = sorted((name for name in NODES if name != holder), reverse=True)
        self.site.make_leader(leader)
        self.operator = third
        return Roles(leader, holder, third)

    def examine(self, situation: Situation) -> None:
        roles = self.cast()
        self.wait_until_true("a whole cluster", lambda: self.disagreements(WHOLE, roles))
        since = len(self.site.outside.notifications)
        is_announced = situation.notifies and situation.code not in ("", *WITHOUT_EVENT)
        with situation.cause(self, roles):
            if situation.code:
                self.wait_until_true("the reports", lambda: self.disagreements(situation, roles))
            else:
                holds_for("no alarm", lambda: self.is_quiet(situation, roles), QUIET_SECONDS)
            if situation.is_served:
                wait_for("clients to be served", self.can_write)
            elif situation.is_served is not None:
                assert not self.can_write(), "clients are served"
            if is_announced:
                wait_for("a notification", lambda: situation.code in self.notified(since, "firing"), REPORT_SECONDS)
            if situation.afterwards:
                situation.afterwards(self, roles)
            if situation.fails_nodes:
                self.compare_tolerance(roles)
        self.operator = NODES[0]
        self.wait_until_true("the reports to clear", lambda: self.disagreements(WHOLE, roles))
        wait_for("clients to be served again", self.can_write)
        if is_announced:
            wait_for("a notification of the end", lambda: situation.code in self.notified(since, "resolved"), END_SECONDS)
        if not situation.code and not situation.fails_nodes:
            assert not self.notified(since, "firing"), self.notified(since, "firing")

    @contextlib.contextmanager
    def changed(self, name: str, do: str, undo: str) -> Iterator[None]:
        self.sh(name, do)
        try:
            yield
        finally:
            self.sh(name, undo)

    def firewall(self, name: str, *rules: str, hook: str = "input") -> ContextManager[None]:
        chain = f"chain rules {{ type filter hook {hook} priority 0; {'; '.join(rules)}; }}"
        return self.changed(name, f"nft 'table inet {hook}s {{ {chain}; }}'", f"nft delete table inet {hook}s")
