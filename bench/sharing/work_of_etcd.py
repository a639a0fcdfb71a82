"""Each of etcd's methods at its largest, by gRPC and as JSON."""

from __future__ import annotations

import base64
import functools
import itertools
import json
from typing import Any, Callable

from interruption import BenchError
from sharing.clients import LARGEST_VALUE, Message, SharedCluster, as_json, as_protobuf

VALUE = LARGEST_VALUE[8192:]
LAST_KEY = b"k~last"
ALL_KEYS = {"1 key": b"k", "2 range_end": b"l"}
# The function that makes the message, the method, and the paths below /v3.
METHODS = """
range etcdserverpb.KV/Range kv/range
put etcdserverpb.KV/Put kv/put
txn etcdserverpb.KV/Txn kv/txn
watch etcdserverpb.Watch/Watch watch
deletion etcdserverpb.KV/DeleteRange kv/deleterange
grant etcdserverpb.Lease/LeaseGrant lease/grant
lease etcdserverpb.Lease/LeaseKeepAlive lease/keepalive
lease etcdserverpb.Lease/LeaseRevoke lease/revoke kv/lease/revoke
keys_of_lease etcdserverpb.Lease/LeaseTimeToLive lease/timetolive kv/lease/timetolive
nothing etcdserverpb.Lease/LeaseLeases lease/leases kv/lease/leases
login etcdserverpb.Auth/Authenticate auth/authenticate
nothing etcdserverpb.Cluster/MemberList cluster/member/list
nothing etcdserverpb.Maintenance/Status maintenance/status
nothing etcdserverpb.Maintenance/Alarm maintenance/alarm
nothing etcdserverpb.Maintenance/Defragment maintenance/defragment
lock v3lockpb.Lock/Lock lock/lock
unlock v3lockpb.Lock/Unlock lock/unlock
campaign v3electionpb.Election/Campaign election/campaign
proclaim v3electionpb.Election/Proclaim election/proclaim
election v3electionpb.Election/Leader election/leader
election v3electionpb.Election/Observe election/observe
leader v3electionpb.Election/Resign election/resign
nothing grpc.health.v1.Health/Check
nothing grpc.health.v1.Health/Watch
compaction etcdserverpb.KV/Compact kv/compaction
"""
BY_NAME = {name: maker for maker, method, *paths in map(str.split, METHODS.strip().splitlines())
           for name in (f"grpc /{method}", *(f"POST /v3/{path}" for path in paths))}


class EtcdCases:
    @staticmethod
    def names() -> list[str]:
        return list(BY_NAME)

    def __init__(self, cluster: Any, scale: float = 1) -> None:
        """`cluster` may also be etcd itself."""
        self.cluster = cluster
        self.scale = scale
        self.token = ""
        if isinstance(cluster, SharedCluster):
            self.token = cluster.application("app")
            cluster.admin("PUT", "/namespaces/app", {"history_bytes": 128 << 20})
            cluster.admin("PATCH", "/cluster/config", {"etcd_max_txn_ops": "10000"})
        self.http, self.grpc = cluster.http(self.token), cluster.grpc(self.token)
        self.value = VALUE[:self.share_of(len(VALUE))]
        self.numbers = itertools.count(1)
        for _ in range(self.share_of(5000)):
            self.post("lease/grant", self.grant())
        self.past = self.write_keys()
        self.write_keys()

    def share_of(self, largest: int) -> int:
        return max(1, int(largest * self.scale))

    def fill(self, prefix: bytes, count: int, lease: int = 0) -> None:
        for first in range(0, count, 5000):
            puts = [{"1 key": b"%b%d" % (prefix, number), "2 value": b"v", "3 lease": lease} for number in range(count)[first:first + 5000]]
            self.grpc.do("/etcdserverpb.KV/Txn", as_protobuf({"2 success": [{"2 request_put": put} for put in puts]}))

    def post(self, path: str, message: Message) -> Any:
        return self.http.do("POST", "/v3/" + path, as_json(message))

    def write_keys(self) -> int:
        self.fill(b"k", self.share_of(99_000))
        return int(self.post("kv/put", {"1 key": LAST_KEY})["header"]["revision"])

    def nothing(self) -> Message:
        return {}

    def range(self) -> Message:
        return ALL_KEYS | {"4 revision": self.past, "5 sort_order": 2, "6 sort_target": 4}  # descending by value

    def put(self) -> Message:
        return {"1 key": b"large", "2 value": self.value, "4 prev_kv": True}

    def txn(self) -> Message:
        reads = [{"1 request_range": {"1 key": b"k1", "4 revision": self.past}}] * self.share_of(128)
        puts = [{"2 request_put": {"1 key": b"p%d" % number}} for number in range(self.share_of(10_000) - len(reads))]
        return {"2 success": reads + puts}

    def watch(self) -> Message:
        return {"1 create_request": ALL_KEYS | {"3 start_revision": self.past + 1, "6 prev_kv": True}}

    def deletion(self) -> Message:
        self.fill(b"d", self.share_of(100_000))
        return {"1 key": b"d", "2 range_end": b"e", "3 prev_kv": True}

    def compaction(self) -> Message:
        return {"1 revision": self.write_keys()}

    def grant(self) -> Message:
        return {"1 TTL": 3000, "2 ID": next(self.numbers)}

    def lease(self) -> Message:
        lease = int(self.post("lease/grant", self.grant())["ID"])
        self.fill(b"t", self.share_of(10_240), lease)
        return {"1 ID": lease}

    def keys_of_lease(self) -> Message:
        return self.lease() | {"2 keys": True}

    def login(self) -> Message:
        return {"1 name": "app", "2 password": self.token}

    def lock(self) -> Message:
        return {"1 name": b"n%04000d" % next(self.numbers), "2 lease": 1}

    def unlock(self) -> Message:
        return {"1 key": base64.b64decode(self.post("lock/lock", self.lock())["key"])}

    def campaign(self) -> Message:
        return self.lock() | {"3 value": self.value[:len(VALUE) - 8192]}

    def leader(self) -> Message:
        won = self.post("election/campaign", self.campaign())["leader"]
        return {"1 leader": {"1 name": base64.b64decode(won["name"]), "2 key": base64.b64decode(won["key"]), "3 rev": int(won["rev"]),
                             "4 lease": 1}}

    def proclaim(self) -> Message:
        return self.leader() | {"2 value": self.value[:len(VALUE) - 16384]}

    def election(self) -> Message:
        return {"1 name": self.leader()["1 leader"]["1 name"]}

    def follow(self, path: str, message: Message) -> None:
        """Reads a stream until it has brought the last key, or its first message if it is no watch."""
        if path.startswith("/v3/"):
            client = self.cluster.http(self.token)
            client.begin("POST", path, as_json(message))
            responses, last = client.connection.getresponse(), base64.b64encode(LAST_KEY)
        else:
            responses, last = self.grpc.begin(path, [as_protobuf(message)]), LAST_KEY
        if not any((b"result" if path.endswith("observe") else last) in response for response in responses):
            raise BenchError("the stream has ended")

    def prepare(self, name: str) -> Callable[[], object]:
        protocol, path = name.split()
        message = getattr(self, BY_NAME[name])()
        if BY_NAME[name] == "watch" or path.endswith("observe"):
            return functools.partial(self.follow, path, message)
        # Only who may read all namespaces can list the leases.
        token = self.cluster.token if path.lower().endswith("leases") else self.token
        if protocol == "grpc":
            return functools.partial(self.cluster.grpc(token).do, path, as_protobuf(message))
        return functools.partial(self.cluster.http(token).do, "POST", path, json.dumps(as_json(message)).encode())
