"""Prometheus's configuration and rules, and Grafana's dashboard: promtool accepts them, and a real Prometheus has data for
everything that they ask."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from case import Case, main
from cluster import ROOT
from monitoring import SHIPPED, MonitoredCluster, Prometheus
from waiting import wait_for

DASHBOARD = ROOT / "deploy/grafana/provisioning/dashboards/patronus.json"
# What the specification promises, without the selector of a node. Its query for "state replication lag" subtracts received from sent
# heartbeats, which grows for ever on a healthy leader. The dashboard shows the lag in log entries instead.
PROMISED = {"cluster_nodes_healthy / cluster_nodes_total", "rate(cluster_elections_total[5m])", "rate(cluster_failovers_total[1h])",
            "patronus_peer_lag_entries and on (job, instance) cluster_is_leader == 1"}
COLUMNS = 24


def promtool(*arguments: str, directory: Path = SHIPPED) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["promtool", *arguments], cwd=directory, capture_output=True, text=True, timeout=120, check=False)


def dashboard() -> dict[str, Any]:
    return dict(json.loads(DASHBOARD.read_text()))


def panels() -> list[dict[str, Any]]:
    return [panel for panel in dashboard()["panels"] if panel["type"] != "row"]


def expressions() -> list[str]:
    return [target["expr"] for panel in panels() for target in panel["targets"]]


def heartbeat_query() -> str:
    panel, = (panel for panel in panels() if panel["title"] == "Nodes without heartbeats")
    return str(panel["targets"][0]["expr"])


class Files(Case):
    def test_promtool_accepts_configuration_and_rules(self) -> None:
        with tempfile.TemporaryDirectory(prefix="patronus-e2e-") as place:
            copy = Path(place) / "prometheus"
            shutil.copytree(SHIPPED, copy)
            (copy / "ca.crt").touch()
            checked = promtool("check", "config", "--lint=all", "--lint-fatal", "prometheus.yml", directory=copy)
        self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)
        self.assertEqual(checked.stdout.count("rules found"), 2, checked.stdout)
        self.saw(" ".join(re.findall(r"\d+ rules found", checked.stdout)))

    def test_unit_tests_of_the_rules(self) -> None:
        tests = sorted(path.name for path in SHIPPED.glob("*_test.yml"))
        done = promtool("test", "rules", *tests)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(done.stdout.count("SUCCESS"), len(tests))
        self.saw(", ".join(tests))

    def test_every_alert_is_tested(self) -> None:
        """With the durations of production, and with its fault in a real cluster."""
        alerts = set(re.findall(r"- alert: (\w+)", (SHIPPED / "alerts.yml").read_text()))
        here = Path(__file__).parent
        for tests in ([SHIPPED / "alerts_test.yml"], [here / "test_alerts.py", here.parent / "backups/test_postgres_failover.py"]):
            text = " ".join(path.read_text() for path in tests)
            self.assertEqual(alerts - set(re.findall(r"\w+", text)), set(), f"{tests[0].name} lacks them")
        self.saw(f"{len(alerts)} alerts")

    def test_dashboard_follows_conventions(self) -> None:
        board = dashboard()
        self.assertTrue(board["uid"] and board["schemaVersion"] and board["id"] is None)
        variables = {variable["name"]: variable["type"] for variable in board["templating"]["list"]}
        self.assertEqual(variables, {"datasource": "datasource", "instance": "query"})
        ids = [panel["id"] for panel in board["panels"]]
        self.assertEqual(len(ids), len(set(ids)))
        taken: set[tuple[int, int]] = set()
        for panel in board["panels"]:
            place = panel["gridPos"]
            cells = {(x, y) for x in range(place["x"], place["x"] + place["w"]) for y in range(place["y"], place["y"] + place["h"])}
            self.assertFalse(cells & taken or place["x"] + place["w"] > COLUMNS, f"{panel['title']} is on top of another panel")
            taken |= cells
        for panel in panels():
            self.assertEqual(panel["datasource"]["uid"], "${datasource}", panel["title"])
            self.assertTrue(panel["description"] and panel["fieldConfig"]["defaults"]["unit"], panel["title"])
            self.assertTrue(panel["fieldConfig"]["defaults"]["thresholds"]["steps"], panel["title"])
        bare = {re.sub(r"\{[^}]*\}", "", expression) for expression in expressions()}
        self.assertEqual(PROMISED - bare, set())
        self.saw(f"{len(panels())} panels")

    def test_heartbeat_panel_marks_only_a_node_that_is_cut_off(self) -> None:
        # For each node: heartbeats sent and received per second, the size of its cluster, and what the panel shows.
        nodes = {"leader": (2, 0, 3, 0), "follower": (0, 1, 3, 0), "cut-off": (0, 0, 3, 1), "single": (0, 0, 1, 0)}
        series, shown = [], []
        for name, (sent, received, size, value) in nodes.items():
            labels = f'{{instance="{name}"}}'
            series += [{"series": f"cluster_heartbeats_sent_total{labels}", "values": f"2354+{sent}x30"},
                       {"series": f"cluster_heartbeats_received_total{labels}", "values": f"17+{received}x30"},
                       {"series": f"cluster_nodes_total{labels}", "values": f"{size}+0x30"}]
            shown.append({"labels": labels, "value": value})
        query = {"expr": Scraped.as_grafana_asks(heartbeat_query()), "eval_time": "30s", "exp_samples": shown}
        with tempfile.TemporaryDirectory(prefix="patronus-e2e-") as place:
            tests = {"evaluation_interval": "1s", "tests": [{"interval": "1s", "input_series": series, "promql_expr_test": [query]}]}
            (Path(place) / "panel.yml").write_text(json.dumps(tests))  # JSON is valid YAML.
            done = promtool("test", "rules", "panel.yml", directory=Path(place))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.saw(", ".join(nodes))


class Scraped(Case):
    def test_every_expression_has_data(self) -> None:
        """Of the dashboard, and of the rules that record something."""
        with MonitoredCluster(drain_grace="0").start() as cluster:
            prometheus = cluster.prometheus
            assert prometheus is not None
            self.use_everything(cluster)
            shop = cluster.nodes[0].post("/api/v1/applications", {"name": "shop", "quota_bytes": 1 << 20}).json()["token"]
            recorded = [rule["name"] for rule in prometheus.rules() if rule["type"] == "recording"]
            asked = recorded + [self.as_grafana_asks(expression) for expression in expressions()]
            for expression in asked:
                wait_for(f"data for {expression}", lambda expression=expression: self.has_data(cluster, prometheus, expression, shop))
            jobs = {"patronus", "patronus-haproxy", "patronus-litestream"}
            wait_for("all jobs to be up", lambda: {one["metric"]["job"] for one in prometheus.query("up == 1")} == jobs)
            silent = self.as_grafana_asks(heartbeat_query())
            healthy = ["0"] * len(cluster.nodes)
            wait_for("heartbeats at every node", lambda: [one["value"][1] for one in prometheus.query(silent)] == healthy)
            leads = self.as_grafana_asks(expressions()[0])
            names = wait_for("the leader's name", lambda: {one["metric"]["node"] for one in prometheus.query(leads)})
            self.assertEqual(names, {cluster.leader().name})
            self.saw(f"{len(asked)} expressions; {names.pop()} leads")

    @staticmethod
    def use_everything(cluster: MonitoredCluster) -> None:
        node = cluster.nodes[0]
        sites = []
        for name in ("Bern", "Basel"):
            made = node.post("/api/v1/sites", {"name": name, "endpoints": [
                {"address": "127.0.0.1:9", "interface_type": "fiber", "cost_per_gb": 0.1}]})
            assert made.status == 201, str(made)
            sites.append(made.json()["id"])
        made = node.post("/api/v1/policies", {"name": "voice", "source_site": sites[0], "destination_site": sites[1], "prefer": "latency"})
        assert made.status == 201, str(made)

    @staticmethod
    def as_grafana_asks(expression: str) -> str:
        return expression.replace("$instance", ".*").replace("$__rate_interval", "10s")

    @staticmethod
    def has_data(cluster: MonitoredCluster, prometheus: Prometheus, expression: str, shop: str) -> bool:
        """Rates need requests, so some are made meanwhile."""
        cluster.nodes[0].put("monitoring", "key", b"value")
        cluster.nodes[1].get("monitoring", "key")
        for method, body in (("PUT", b"value"), ("GET", None)):
            cluster.nodes[0].ask(method, "/api/v1/state/shop/key", body, {"Authorization": f"Bearer {shop}"})
        return any(sample["value"][1] != "NaN" for sample in prometheus.query(expression))


if __name__ == "__main__":
    main()
