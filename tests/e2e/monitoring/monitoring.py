"""A cluster with HAProxy, Litestream, and the real Prometheus with the project's own configuration and rules, on ports of the
test and with shorter times."""

from __future__ import annotations

import json
import re
import shutil
import signal
import time
from pathlib import Path
from typing import Any, Callable, Mapping, Optional, Sequence
from urllib.parse import urlencode

from balanced import BalancedCluster
from certificates import Authority
from client import Client
from cluster import ROOT
from offsite import Beside, Program
from waiting import wait_for

SHIPPED = ROOT / "deploy" / "prometheus"
UNIT_SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86_400}
# What takes half an hour in production takes ten seconds here. A window needs a few samples, and a pending alert must
# outlast a scrape that fails.
FASTER = 180
WINDOW_SECONDS_MIN = 4
PENDING_SECONDS_MIN = 2
SCRAPE_INTERVAL = "1s"
EVALUATION_SECONDS = 0.5
ALERT_SECONDS = 60.0


def shortened(rules: str) -> str:
    """The same rules with all their durations shortened, and nothing else."""

    def seconds(count: str, unit: str, least: int) -> str:
        return f"{max(least, int(count) * UNIT_SECONDS[unit] // FASTER)}s"

    rules = re.sub(r"\[(\d+)([smhd])\]", lambda match: f"[{seconds(match[1], match[2], WINDOW_SECONDS_MIN)}]", rules)
    return re.sub(r"\bfor: (\d+)([smhd])$", lambda match: f"for: {seconds(match[1], match[2], PENDING_SECONDS_MIN)}", rules,
                  flags=re.MULTILINE)


def rest() -> None:
    """Leaves the processors to the cluster: alerts change only with an evaluation."""
    time.sleep(EVALUATION_SECONDS / 2)


class Prometheus:
    """Scrapes these addresses. `names` tells which node an address belongs to."""

    def __init__(self, authority: Authority, directory: Path, port: int, nodes: Mapping[str, str], balancer: str,
                 litestream: Sequence[str]) -> None:
        self._directory = directory
        self._client = Client(port)
        self._balancer = balancer
        self._litestream = litestream
        self.names = {address: name for name, address in nodes.items()}
        shutil.copytree(SHIPPED, directory)
        shutil.copy(authority.certificate, directory)
        for file in ("alerts.yml", "recording.yml"):
            (directory / file).write_text(shortened((SHIPPED / file).read_text()))
        self._configure()
        self._program = Program(["prometheus", f"--config.file={directory}/prometheus.yml", f"--storage.tsdb.path={directory}/data",
                                 f"--web.listen-address=127.0.0.1:{port}"], {}, directory / "log")
        wait_for("Prometheus to be ready", lambda: self._client.ask("GET", "/-/ready").status == 200)

    def _configure(self) -> None:
        text = (SHIPPED / "prometheus.yml").read_text()
        for old, new in (
                ("scrape_interval: 15s", f"scrape_interval: {SCRAPE_INTERVAL}"),
                ("evaluation_interval: 15s", f"evaluation_interval: {1000 * EVALUATION_SECONDS:.0f}ms"),
                ("[dashboard1:8443, dashboard2:8443, dashboard3:8443]", json.dumps(list(self.names))),
                ("[haproxy:8404]", json.dumps([self._balancer])),
                ("[dashboard1:9190, dashboard2:9190, dashboard3:9190]", json.dumps(self._litestream))):
            assert text.count(old) == 1, f"{old} is not in the configuration once"
            text = text.replace(old, new)
        (self._directory / "prometheus.yml").write_text(text)

    def scrape_also(self, name: str, address: str) -> None:
        self.names[address] = name
        self._reload()

    def forget(self, address: str) -> None:
        del self.names[address]
        self._reload()

    def _reload(self) -> None:
        self._configure()
        self._program.process.send_signal(signal.SIGHUP)

    def close(self) -> None:
        self._program.kill()

    def log(self) -> str:
        return self._program.tail()

    def _ask(self, path: str) -> Any:
        answer = self._client.ask("GET", f"/api/v1/{path}")
        assert answer.status == 200, str(answer)
        return answer.json()["data"]

    def query(self, expression: str) -> list[dict[str, Any]]:
        return list(self._ask("query?" + urlencode({"query": expression}))["result"])

    def rules(self) -> list[dict[str, Any]]:
        return [rule for group in self._ask("rules")["groups"] for rule in group["rules"]]

    def alerts(self) -> list[dict[str, Any]]:
        """Those that fire, each with the command that helps."""
        firing = [alert for alert in self._ask("alerts")["alerts"] if alert["state"] == "firing"]
        for alert in firing:
            text = " ".join(alert["annotations"].values())
            assert "patronusctl" in text and "<no value>" not in text and "<error" not in text, alert
        return firing

    def firing(self) -> set[str]:
        """The names of the alerts, each with the node that it is about, if it is about one."""

        def subject(labels: Mapping[str, str]) -> str:
            return labels.get("peer") or self.names.get(labels.get("instance", ""), "")

        return {f"{alert['labels']['alertname']} {subject(alert['labels'])}".strip() for alert in self.alerts()}

    def wait_firing(self, *expected: str, meanwhile: Callable[[], object] = rest) -> None:
        """Until exactly these alerts fire. `meanwhile` is called again and again, to keep up a fault."""
        seen: set[str] = set()

        def is_so() -> bool:
            meanwhile()
            seen.clear()
            seen.update(self.firing())
            return seen == set(expected)

        try:
            wait_for("alerts", is_so, ALERT_SECONDS)
        except AssertionError as error:
            missing, surplus = sorted(set(expected) - seen), sorted(seen - set(expected))
            codes = [alert["labels"]["code"] for alert in self.alerts() if "code" in alert["labels"]]
            raise AssertionError(f"{error}; these alerts should fire and don't: {missing}, these should not: {surplus} {codes}") from None


class MonitoredCluster(BalancedCluster):
    """Its second node is copied off site."""

    prometheus: Optional[Prometheus] = None
    beside: Optional[Beside] = None

    def start(self) -> MonitoredCluster:
        assert self.authority is not None
        super().start()
        try:
            self._metrics_port = self._ports.take()
            self.start_backup()
            self.prometheus = Prometheus(
                self.authority, self.directory / "prometheus", self._ports.take(), {node.name: node.address for node in self.nodes},
                f"127.0.0.1:{self.balancer.stats_port}", [f"127.0.0.1:{self._metrics_port}"])
        except BaseException:
            self.close(failed=True)
            raise
        return self

    def start_backup(self) -> None:
        self.beside = Beside(self.nodes[1], f"file://{self.directory}/backup", self._metrics_port)

    def close(self, failed: bool = False) -> None:
        if self.prometheus is not None:
            self.prometheus.close()
        if self.beside is not None:
            self.beside.kill_all()
        super().close(failed)
