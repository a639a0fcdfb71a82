"""Redis requests that need cluster version 3, for the tests of upgrades."""

from __future__ import annotations

from contextlib import closing
from typing import Optional

from cluster import Node
from redis_wire import Reply, Wire, Words
from waiting import wait_for

Replies = dict[str, Reply]
KEY = b"version-three"
MEGABYTE = b"v" * 1_000_000
OK = Reply("+", b"OK")


def number(value: int) -> Reply:
    return Reply(":", b"%d" % value)


def commands(text: str) -> list[Words]:
    return [[{"KEY": KEY, "1MB": MEGABYTE, "2MB": MEGABYTE * 2}.get(word, word.encode()) for word in command.split()]
            for command in text.split(";")]


# The commands of each request, and the reply to the last one from version 3 on. Below that version, a node refuses these by itself.
REFUSED_BY_THE_NODE = {
    "bitmap": (commands("setbit KEY 7 1"), number(0)),
    "bit field": (commands("bitfield KEY incrby u16 #3 5"), Reply("*", [number(5)])),
    "read of a bitmap": (commands("bitcount KEY"), number(0)),
    "HyperLogLog": (commands("pfadd KEY a"), number(1)),
    "consumer group": (commands("xgroup create KEY workers $ mkstream"), OK),
    "tracking": (commands("client tracking on"), OK),
    "new command in a transaction": (commands("multi; append KEY a; setbit KEY 7 0; exec"), Reply("*", [number(1), number(1)])),
    "large value": (commands("set KEY 2MB"), OK),
    "large element": (commands("rpush KEY 2MB"), number(1)),
    "large transaction": (commands("multi; rpush KEY 1MB; rpush KEY 1MB; exec"), Reply("*", [number(1), number(2)])),
}
# These are small, and their commands exist in version 2. So they may reach the log, where all programs must refuse them alike.
REFUSED_IN_THE_LOG = {
    "value that grows": (commands("setrange KEY 2000000 a"), number(2_000_001)),
    "new command in a script": ([[b"eval", b"return redis.pcall('pfadd', KEYS[1], 'a')", b"1", KEY]], number(1)),
    "many elements": ([[b"rpush", KEY, *[b"a"] * 150_000]], number(150_000)),
}
REQUESTS = REFUSED_BY_THE_NODE | REFUSED_IN_THE_LOG


def send(node: Node, token: str, request: list[Words]) -> Reply:
    """Returns the first error, or else the last reply. It repeats what the cluster has put off."""
    def attempt() -> Optional[Reply]:
        with closing(Wire(int(node.environment["PATRONUS_REDIS_ADDR"].split(":")[1]))) as wire:
            replies = [wire.ask(*words) for words in ([b"auth", token.encode()], *request)]
        reply = next((one for one in replies if one.kind == "-"), replies[-1])
        return None if reply.kind == "-" and reply.value.startswith((b"LOADING", b"CLUSTERDOWN", b"TRYAGAIN")) else reply
    return wait_for(f"{node} to serve a Redis client", attempt)


def replies_of(node: Node, token: str) -> Replies:
    """The errors of a node in a cluster of version 2."""
    replies = {name: send(node, token, request) for name, (request, _) in REQUESTS.items()}
    assert all(reply.kind == "-" for reply in replies.values()), f"{node} has not refused all: {replies}"
    assert send(node, token, commands("exists KEY")) == number(0), f"a request that {node} has refused has taken effect"
    return replies


def check_refused(node: Node, token: str, earlier: Optional[Replies] = None) -> None:
    """The present program says what helps, or gives the reply of the earlier release, which is in `earlier`."""
    for name, reply in replies_of(node, token).items():
        is_as_earlier = name in REFUSED_IN_THE_LOG and (earlier is None or reply == earlier[name])
        names_upgrade = b"upgrade" in reply.value or b"finish upgrading" in reply.value
        assert is_as_earlier or names_upgrade, f"{node} doesn't name the upgrade for '{name}': {reply}"


def check_served(node: Node, token: str) -> None:
    wait_for(f"{node} to have version 3", lambda: node.status()["cluster_version"] >= 3)
    for name, (request, expected) in REQUESTS.items():
        reply = send(node, token, request)
        assert reply == expected, f"{node} replies to '{name}' with {reply}"
        assert send(node, token, commands("del KEY")).kind == ":"
