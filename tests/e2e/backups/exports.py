"""patronusctl export postgres as a process, and the comparison of its tables with what the HTTP API returns."""

from __future__ import annotations

import base64
import hashlib
import json
import tempfile
from datetime import datetime
from pathlib import Path
from typing import Any, Iterable, Optional, Sequence
from urllib.parse import urlencode

from case import Case
from certificates import patronusctl
from client import Client, value_of
from cluster import Cluster, Node
from offsite import Program
from ports import Ports
from postgres_server import query
from prometheus import parse
from waiting import wait_for

Rows = list[dict[str, Any]]
TIMES = ("created_at", "last_seen", "since", "at", "invited_until")
# Each write to a table of the export leaves a row in `seen`, in the same transaction.
RECORDER = """
CREATE TABLE {schema}.seen (name text, content text);
GRANT INSERT ON {schema}.seen TO PUBLIC;
CREATE FUNCTION {schema}.record() RETURNS trigger LANGUAGE plpgsql AS
  $$ BEGIN INSERT INTO {schema}.seen VALUES (TG_TABLE_NAME, NEW::text); RETURN NULL; END $$;
CREATE TRIGGER record AFTER INSERT OR UPDATE ON {schema}.keys FOR EACH ROW EXECUTE FUNCTION {schema}.record();
CREATE TRIGGER record AFTER INSERT OR UPDATE ON {schema}.sites FOR EACH ROW EXECUTE FUNCTION {schema}.record();
CREATE TRIGGER record AFTER INSERT OR UPDATE ON {schema}.audit FOR EACH ROW EXECUTE FUNCTION {schema}.record();
"""


def listed(node: Node, path: str, **parameters: Any) -> Rows:
    items: Rows = []
    while True:
        answer = node.ask("GET", f"/api/v1/{path}?" + urlencode({"limit": 1000, **parameters}))
        assert answer.status == 200, f"{path}: {answer}"
        items += answer.json()["items"]
        if not answer.json()["cursor"]:
            return items
        parameters["cursor"] = answer.json()["cursor"]


def _text_or_bytes(name: str, content: bytes) -> dict[str, Optional[str]]:
    try:
        text = None if b"\0" in content else content.decode()
    except UnicodeDecodeError:
        text = None
    return {name: text, f"{name}_bytes": "\\x" + content.hex() if text is None else None}


def _key_row(namespace: str, item: dict[str, Any]) -> dict[str, Any]:
    key = item["key"].encode() if "key" in item else base64.b64decode(item["key_base64"])
    return {"namespace": namespace, "key_sha256": "\\x" + hashlib.sha256(key).hexdigest(), **_text_or_bytes("key", key),
            **_text_or_bytes("value", value_of(item)),
            **{name: item[name] for name in ("content_type", "create_revision", "mod_revision", "version")}}


def keys_of_api(node: Node, namespaces: Iterable[str], **parameters: Any) -> Rows:
    return [_key_row(namespace, item) for namespace in namespaces for item in listed(node, f"state/{namespace}", **parameters)]


def tables_of_api(node: Node, namespaces: Iterable[str]) -> dict[str, Rows]:
    tables = {name: listed(node, name, consistency="linearizable") for name in ("sites", "policies", "paths", "audit")}
    for record in tables["audit"]:
        del record["user_name"], record["object_name"]  # the API looks them up; they are no part of a record
    tables["endpoints"] = [{"site_id": site["id"], "position": position, "cost_unknown": False, "gateway": None, "interface": None,
                            **endpoint}
                           for site in tables["sites"] for position, endpoint in enumerate(site.pop("endpoints"))]
    for item in tables["sites"] + tables["policies"]:
        del item["maintenance" if "tags" in item else "compliance"]
        for name in ("networks",) if "tags" in item else ("networks", "source_tag", "priority"):
            item.setdefault(name, None)
    for path in tables["paths"]:
        del path["reason"]
    return {**tables, "users": listed(node, "users"), "keys": keys_of_api(node, namespaces)}


def comparable(rows: Rows) -> list[str]:
    def plain(name: str, value: Any) -> Any:
        if name in TIMES and value is not None:
            return datetime.fromisoformat(value).timestamp()
        return float(value) if type(value) is int else value

    return sorted(json.dumps({name: plain(name, value) for name, value in row.items()}, sort_keys=True) for row in rows)


class Copy:
    """A schema in PostgreSQL."""

    def __init__(self, port: int, schema: str) -> None:
        self.port = port
        self.schema = schema

    def sql(self, statement: str) -> list[tuple[Any, ...]]:
        return query(self.port, f"SET search_path = {self.schema}; {statement}")

    def value(self, statement: str) -> Any:
        return self.sql(statement)[0][0]

    def rows(self, table: str) -> Rows:
        return [row for row, in self.sql(f"SELECT to_json(t) FROM {table} AS t")]

    def revision(self) -> int:
        return int(self.value("SELECT revision FROM export_state"))

    def keys_with_revision(self) -> tuple[Rows, int]:
        """Both from one snapshot."""
        rows, revision = self.sql("SELECT (SELECT json_agg(keys) FROM keys), revision FROM export_state")[0]
        return rows or [], revision

    def record_writes(self) -> None:
        self.sql(RECORDER.format(schema=self.schema))

    def repeated_writes(self) -> list[tuple[Any, ...]]:
        assert self.value("SELECT count(*) FROM seen") > 0, "no write was recorded"
        return self.sql("SELECT name, content FROM seen GROUP BY 1, 2 HAVING count(*) > 1")


class Follower(Program):
    """An exporter with --follow."""

    def __init__(self, nodes: Sequence[Node], log: Path, port: int, arguments: Sequence[str]) -> None:
        self.listener = Client(port)
        settings = {"HOME": str(log.parent), "PATRONUS_TOKEN": str(nodes[0].token),
                    "PATRONUS_ENDPOINTS": ",".join(f"http://{node.address}" for node in nodes)}
        super().__init__([str(patronusctl()), "export", "postgres", "--follow", "--metrics-addr", str(port), *arguments], settings, log)

    def text(self) -> str:
        return self.log.read_text()

    def wait_printed(self, words: str, times: int = 1) -> None:
        def has_printed() -> bool:
            was_alive = self.alive()
            assert was_alive or words in self.text(), f"the exporter has ended: {self.text()}"
            return self.text().count(words) >= times

        wait_for(f"the exporter to print '{words}'", has_printed)

    def metric(self, name: str) -> float:
        return parse(self.listener.ask("GET", "/metrics").text()).value(f"patronus_export_{name}")


class ExportCase(Case):
    def setUp(self) -> None:
        holder = tempfile.TemporaryDirectory(prefix="patronus-e2e-")
        self.addCleanup(holder.cleanup)
        self.home = Path(holder.name)
        self.ports = Ports()
        self.addCleanup(self.ports.release)

    def started(self, size: int = 1) -> Cluster:
        cluster = Cluster(size, settings={"PATRONUS_PROBE_INTERVAL": "0"}).start()
        self.addCleanup(cluster.close)
        return cluster

    def follower(self, nodes: Sequence[Node], *arguments: str) -> Follower:
        port = self.ports.take()
        follower = Follower(nodes, self.home / f"export-{port}.log", port, arguments)
        self.addCleanup(self._end, follower, self._faults())
        return follower

    def _faults(self) -> int:
        return len(self._outcome.result.failures + self._outcome.result.errors)

    def _end(self, follower: Follower, faults_before: int) -> None:
        follower.kill()
        if self._faults() > faults_before:
            print(f"--- {follower.log.name}\n{follower.tail()}")

    def add_site(self, node: Node, name: str) -> str:
        endpoints = [{"address": "127.0.0.1:9", "interface_type": "fiber", "cost_per_gb": 0.1},
                     {"address": "127.0.0.1:7", "interface_type": "lte", "cost_per_gb": 2.000001}]
        return str(self.assert_status(node.post("/api/v1/sites", {"name": name, "endpoints": endpoints}), 201).json()["id"])

    def assert_equal_tables(self, copy: Copy, node: Node, *namespaces: str) -> dict[str, int]:
        """Returns how many rows each table has."""
        tables = tables_of_api(node, namespaces)
        for name, rows in tables.items():
            stored, expected = comparable(copy.rows(name)), comparable(rows)
            self.assertTrue(stored == expected, f"{name} lacks {sorted(set(expected) - set(stored))[:2]}, "
                                                f"and has too many: {sorted(set(stored) - set(expected))[:2]}"[:3000])
        return {name: len(rows) for name, rows in tables.items()}

    def wait_exported(self, copy: Copy, node: Node, *namespaces: str) -> dict[str, int]:
        """Until the copy claims to have all writes so far. Then it must have them."""
        revision = node.list("any").json()["revision"]
        wait_for(f"the export to reach revision {revision}", lambda: copy.revision() >= revision, 90)
        return self.assert_equal_tables(copy, node, *namespaces)
