"""Floods of etcd's long lists, transactions, deletions and leases, each at its largest."""

from __future__ import annotations

import time
from typing import Any

from sharing.clients import Message, as_json, as_protobuf
from sharing.floods import EVERYTHING, MIB, MILLION, Flood, Greedy

TXN_OPS = 10_000
DESCEND, BY_VALUE = 2, 4


def asking(greedy: Greedy, method: str, message: Message, count: int = 0) -> Flood:
    encoded = as_protobuf(message)
    return greedy.repeat(greedy.cluster.grpc, lambda client: client.do("/etcdserverpb.KV/" + method, encoded), count)


def post(greedy: Greedy, path: str, message: Message) -> Any:
    return greedy.cluster.http(greedy.token).do("POST", "/v3/" + path, as_json(message))


def permit_long_transactions(greedy: Greedy) -> None:
    greedy.cluster.admin("PATCH", "/cluster/config", {"etcd_max_txn_ops": str(TXN_OPS)})


def puts(first: int, lease: int = 0) -> Message:
    return {"2 success": [{"2 request_put": {"1 key": b"k%07d" % number, "3 lease": lease}} for number in range(first, first + TXN_OPS)]}


def etcd_lists(greedy: Greedy) -> Flood:
    greedy.keys(greedy.share_of(MILLION))
    return asking(greedy, "Txn", {"2 success": [{"1 request_range": EVERYTHING | {"5 sort_order": DESCEND}}]}, 12)


def etcd_sorts(greedy: Greedy) -> Flood:
    greedy.keys(greedy.share_of(MILLION))
    return asking(greedy, "Range", EVERYTHING | {"3 limit": 100_000, "5 sort_order": DESCEND, "6 sort_target": BY_VALUE})


def etcd_transactions(greedy: Greedy) -> Flood:
    permit_long_transactions(greedy)
    post(greedy, "kv/txn", puts(0))
    return asking(greedy, "Txn", puts(0) | {"1 compare": [{"3 key": b"a%d" % number} for number in range(TXN_OPS)]})


def etcd_deletion(greedy: Greedy) -> Flood:
    greedy.keys(greedy.share_of(MILLION))

    def watch(number: int) -> Any:
        client = greedy.cluster.http(greedy.token, number)
        client.begin("POST", "/v3/watch", as_json({"1 create_request": EVERYTHING}))
        response = client.connection.getresponse()
        return iter(lambda: response.read1(MIB), b"")

    def flood() -> str:
        post(greedy, "kv/deleterange", {"1 key": b"k", "2 range_end": b"k%07d" % greedy.share_of(240_000), "3 prev_kv": True})
        post(greedy, "kv/deleterange", EVERYTHING)
        time.sleep(greedy.seconds)
        return f"{greedy.share_of(MILLION)} keys, a quarter of them with prev_kv"
    return greedy.listen(watch, flood)


def etcd_lease(greedy: Greedy) -> Flood:
    permit_long_transactions(greedy)
    post(greedy, "lease/grant", {"1 TTL": 3000, "2 ID": 1})
    for first in range(0, greedy.share_of(MILLION), TXN_OPS):
        post(greedy, "kv/txn", puts(first, lease=1))

    def flood() -> str:
        post(greedy, "lease/revoke", {"1 ID": 1})
        greedy.until_at_rest()
        return f"a lease with {greedy.share_of(MILLION)} keys"
    return flood


ETCD_FLOODS = {one.__name__.replace("_", "-"): one for one in (etcd_lists, etcd_sorts, etcd_transactions, etcd_deletion, etcd_lease)}
