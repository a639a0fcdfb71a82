"""make_fixtures.py next|COMMIT lets this program, or that release, store one of everything in tests/fixtures. `make fixtures` does
it for this program. Those of a release are never made again."""

from __future__ import annotations

import base64
import datetime
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path
from typing import Any

from client import Answer
from cluster import ADMIN, PASSWORD, ROOT, Cluster, Node
from definitions import definitions
from fixtures import FIXTURES, NEXT, items_of
from offsite import Beside
from operators import Operator
from ports import Ports
from releases import RELEASES, programs_of, source_of
from waiting import wait_for

YEAR_SECONDS = 365 * 86_400
HAS_RUNS = b"\x02\0\x04\0runs"  # LMDB's entry for that table: its flag, and its name with the length


def made(answer: Answer) -> Any:
    assert answer.status in (200, 201), str(answer)
    return answer.json()


def store_basics(node: Node, content: dict[str, Any]) -> list[str]:
    """What every release can store. Returns the paths that list it."""
    made(node.put("app", "text", "grüße".encode(), {"Content-Type": "text/plain; charset=utf-8"}))
    made(node.put("app", "bytes", bytes(range(256))))
    made(node.put("app", "empty", b""))
    made(node.put("other", "folder/twice", b"first"))
    content["keyed_write"] = made(node.put("other", "folder/twice", b"second", {"Idempotency-Key": "fixture"}))
    for role in ("viewer", "operator"):
        made(node.post("/api/v1/users", {"email": f"{role}@example.org", "name": role.title(), "role": role, "password": PASSWORD}))
    sites = [made(node.post("/api/v1/sites", {"name": name, "endpoints": [
        {"address": f"127.0.0.{number}:9", "interface_type": "lte", "cost_per_gb": 0.5}]}))
        for number, name in enumerate(("Köln", "Oslo"), 1)]
    made(node.post("/api/v1/policies", {"name": "voice", "source_site": sites[0]["id"], "destination_site": sites[1]["id"],
                                        "prefer": "latency"}))
    wait_for("results of probes", lambda: [path["status"] for path in items_of(node, "/api/v1/paths")] == ["down"])
    return ["/api/v1/state/app", "/api/v1/state/other", "/api/v1/users", "/api/v1/sites", "/api/v1/policies", "/api/v1/audit",
            f"/api/v1/sites/{sites[0]['id']}/probe-key"]


def store_more(node: Node, content: dict[str, Any]) -> list[str]:
    """What the first release didn't have. Times to live count only while a cluster runs."""
    made(node.put("redis", "session", b"logged in", ttl_seconds=5 * YEAR_SECONDS))
    lease = made(node.post("/api/v1/leases", {"ttl_seconds": 86_400}))["id"]
    made(node.put("app", "leased", b"mine", lease=lease))
    made(node.post("/api/v1/locks/jobs/nightly", {"lease": lease}))
    made(node.post("/v3/kv/put", {"key": base64.b64encode(b"/service/leader").decode(), "value": base64.b64encode(b"n1").decode()}))
    content["token"] = made(node.post("/api/v1/tokens", {"name": "app", "role": "operator", "namespaces": ["app"],
                                                         "expires_at": "2199-01-01T00:00:00Z"}))["token"]
    return ["/api/v1/state/redis", "/api/v1/state/etcd", f"/api/v1/leases/{lease}", "/api/v1/locks/jobs", "/api/v1/tokens"]


def run_commands(node: Node, namespace: str, commands: tuple[str, ...]) -> None:
    packed = "".join(f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words) for words in map(str.split, commands))
    assert node.ask("POST", f"/api/v1/redis/{namespace}/write", packed.encode(), {"Content-Type": "application/x-resp"}).status == 200


def store_namespaces(node: Node, content: dict[str, Any]) -> list[str]:
    """What protocol version 1 doesn't have."""
    user = made(node.post("/api/v1/users", {"email": "member@example.org", "name": "Member", "role": "member", "password": PASSWORD}))
    made(node.post("/api/v1/groups", {"name": "team", "users": [user["id"]]}))
    shop = {"private": True, "quota_bytes": 1 << 20, "history_bytes": 1 << 16, "eviction": "expiring",
            "grants": [{"group": "team", "access": "write"}, {"user": user["id"], "access": "read"}]}
    for method, path, body in (("PUT", "/api/v1/namespaces/shop", shop), ("PATCH", "/api/v1/cluster/config", {"quota_bytes": 1 << 28})):
        made(node.ask(method, path, json.dumps(body).encode(), {"Content-Type": "application/json"}))
    made(node.put("shop", "cleared", b"gone"))
    made(node.post("/api/v1/namespaces/shop/clear", {}))
    path = f"/api/v1/state/shop?revision={made(node.put('shop', 'cart', b'replaced'))['mod_revision']}"
    made(node.put("shop", "cart", b"latest"))
    made(node.put("shop", "k" * 4096, b"the longest key"))
    content["tail"][path] = items_of(node, path)
    commands = ("HSET hash field value", "SADD set a b", "RPUSH list a b", "ZADD zset 1.5 a", "XADD stream 1-1 field value")
    run_commands(node, "shop", commands)
    collections = [f"/api/v1/state/shop/{command.split()[1]}" for command in commands]
    return ["/api/v1/state/shop", "/api/v1/namespaces/shop", "/api/v1/groups", "/api/v1/cluster/config", *collections]


def store_applications(node: Node) -> list[str]:
    """What protocol version 2 doesn't have."""
    host = {"host": "wiki.example.org", "upstreams": ["192.0.2.7:3000"],
            "rules": [{"path": "/", "groups": ["team"]}, {"path": "/static", "public": True}, {"path": "/admin", "role": "admin"}]}
    made(node.post("/api/v1/applications", {"name": "wiki", "redis": True, "etcd": True, "quota_bytes": 1 << 20, "eviction": "oldest",
                                            "history_bytes": 0, "connections_max": 100, "work_percent": 50, "script_seconds": 20,
                                            "hosts": [host]}))
    made(node.ask("PUT", "/api/v1/namespaces/wiki-1", b'{"eviction": "none"}', {"Content-Type": "application/json"}))
    made(node.put("wiki-1", "session", b"never evicted"))
    run_commands(node, "wiki-1", ("SETBIT bitmap 48001 1", "PFADD visitors a b"))
    run_commands(node, "wiki", ("XADD jobs 1-1 field value", "XGROUP CREATE jobs workers 1-1", "XCLAIM jobs workers first 0 1-1 FORCE"))
    push = b"*3\r\n$5\r\nRPUSH\r\n$5\r\nlarge\r\n$%d\r\n%s\r\n" % (2 << 20, b"e" * (2 << 20))
    assert node.ask("POST", "/api/v1/redis/parts/write", push, {"Content-Type": "application/x-resp"}).body == b":1\r\n"
    return ["/api/v1/applications", "/api/v1/state/wiki-1", "/api/v1/state/wiki/jobs", "/api/v1/state/parts/large"]


def now_text() -> str:
    return datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


def store_files(home: Path, release: str) -> dict[str, Any]:
    is_first = release == RELEASES[0]
    content: dict[str, Any] = {"tail": {}}
    ports = Ports()
    began = now_text()
    with Cluster(settings={"PATRONUS_CHECKPOINT_INTERVAL": "5m"}).start() as cluster:
        node = cluster.nodes[0]
        operator = Operator(cluster, home)

        def ctl(*arguments: str) -> None:
            done = operator.run(*arguments, *operator.flags([node]), PATRONUS_PASSWORD=PASSWORD)
            assert done.returncode == 0, f"{arguments}: {done.stdout}{done.stderr}"

        ctl("login", "--email", ADMIN)
        paths = store_basics(node, content) + ([] if is_first else store_more(node, content))
        if release not in RELEASES[:2]:
            paths += store_namespaces(node, content)
        if release not in RELEASES[:3]:
            paths += store_applications(node)
        content["everywhere"] = {path: items_of(node, path) for path in paths}
        content["sessions"] = {"/api/v1/auth/sessions": items_of(node, "/api/v1/auth/sessions")}
        ctl("snapshot", "save", str(home / "snapshot"))
        backups = [Beside(one, f"file://{home}/backups", ports.take()) for one in cluster.nodes]
        wait_for("the backups to run", lambda: all(one.status()["targets"] for one in backups))
        ctl("backup", "now")
        for one in backups:
            one.terminate()
        # A node that stops writes a checkpoint.
        for one in cluster.nodes:
            assert one.terminate() == 0
            one.start()
            cluster.wait_ready()
        if not is_first:
            path = f"/api/v1/metrics/timeseries?from={began}&to={now_text()}&points=1000"
            content["history"] = {"path": path, "samples": made(node.ask("GET", path))["samples"][:2]}
        made(node.put("tail", "key", b"in the log alone"))
        content["tail"]["/api/v1/state/tail"] = items_of(node, "/api/v1/state/tail")
        content["endpoint"] = node.address
        cluster.wait_caught_up()
        for one in cluster.nodes:
            one.kill()
            assert release in RELEASES[:3] or HAS_RUNS in (one.data / "image.mdb").read_bytes(), "the checkpoint store has no runs"
            shutil.copytree(one.data.parent, home / one.name,
                            ignore=shutil.ignore_patterns("*log", "*litestream*", "*-backup", "next.tmp", "snapshots"))
    ports.release()
    return content


def encodings(release: str) -> str:
    if release == NEXT:
        return subprocess.run([str(ROOT / "build-dev/write-encodings")], capture_output=True, text=True, check=True).stdout
    source = source_of(release)
    program = source / "write-encodings"
    libraries = [source / "build/core" / f"libpatronus_{name}.a" for name in ("core", "raft", "base")]
    # The samples of today, with the headers of then.
    shutil.copytree(ROOT / "tests/core/formats", source / "tests/core/formats", dirs_exist_ok=True)
    # The folder of these records differs between releases.
    [records] = source.glob("io/**/join_records.h")
    header = source / "tests/core/formats/encodings.h"
    header.write_text(re.sub(r"io/[\w/]+/join_records\.h", str(records.relative_to(source)), header.read_text()))
    subprocess.run(["g++-12", "-std=c++20", f"-I{source}", str(ROOT / "tests/tools/write_encodings.cpp"),
                    str(records.with_suffix(".cpp")), *map(str, libraries), "-o", str(program)], check=True)
    return subprocess.run([str(program)], capture_output=True, text=True, check=True).stdout


def anonymous(member: tarfile.TarInfo) -> tarfile.TarInfo:
    member.uid = member.gid = 0
    member.uname = member.gname = ""
    return member


def main(release: str) -> None:
    if release != NEXT:
        os.environ |= {name.upper(): str(programs_of(release) / name) for name in ("patronusd", "patronusctl")}
    place = FIXTURES / release
    place.mkdir(exist_ok=True)
    # Only its snapshots and backups are read.
    is_first = release == RELEASES[0]
    with tempfile.TemporaryDirectory(prefix="patronus-e2e-") as home:
        content = store_files(Path(home), release)
        with tarfile.open(place / "files.tar.xz", "w:xz") as files:
            for path in sorted(Path(home).iterdir()):
                files.add(path, path.name, filter=anonymous)
    (place / "content.json").write_text(json.dumps(content, indent=1, ensure_ascii=False) + "\n")
    if not is_first:
        (place / "encodings.txt").write_text(encodings(release))
        (place / "definitions.txt").write_text("\n".join(definitions(ROOT if release == NEXT else source_of(release))) + "\n")
    if release == NEXT:
        shutil.rmtree(place / "archive", ignore_errors=True)
        subprocess.run([str(ROOT / "build-dev/write-archive"), str(place / "archive")], check=True)
    print(f"wrote {place}")


if __name__ == "__main__":
    main(sys.argv[1]) if sys.argv[1:] in ([one] for one in (NEXT, *RELEASES)) else sys.exit(__doc__)
