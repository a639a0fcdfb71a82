"""What Redis clients get from cluster version 4 on, for the tests of upgrades."""

from __future__ import annotations

from contextlib import closing

from cluster import Node
from redis_grammar import FORMS, Grammar
from redis_grammar_bits import BIT_FORMS
from redis_groups import GROUP_FORMS
from redis_wire import Reply, Wire
from version_three import KEY, commands, number, send
from waiting import wait_for

SCRIPT = [b"eval", b"return redis.pcall('hpexpire', KEYS[1], 1, 'fields', 1, 'brief')", b"1", KEY]


def send_random_commands(node: Node, token: str, seed: int) -> None:
    """They include those whose results differ between the versions."""
    with closing(Wire(int(node.environment["PATRONUS_REDIS_ADDR"].split(":")[1]))) as wire:
        assert wire.ask(b"auth", token.encode()).kind == "+"
        for forms in (FORMS, GROUP_FORMS, BIT_FORMS):
            grammar = Grammar(seed, forms)
            served = sum(wire.ask(*grammar.command()).kind != "-" for _ in range(500))
            assert served > 150, f"{node} has served only {served} commands"


def check_refused(node: Node, token: str) -> None:
    send(node, token, commands("hset KEY brief 1 stays 2"))
    for request in (commands("hpexpire KEY 1 fields 1 brief"), [SCRIPT], commands("zrank z m withscore")):
        assert send(node, token, request).kind == "-", f"{node} has served {request}"
    assert send(node, token, commands("hlen KEY")) == number(2)
    send(node, token, commands("del KEY"))


def check_served(node: Node, token: str) -> None:
    wait_for(f"{node} to have version 4", lambda: node.status()["cluster_version"] >= 4)
    assert send(node, token, [*commands("hset KEY brief 1 stays 2"), SCRIPT]) == Reply("*", [number(1)])
    wait_for("the field to expire", lambda: send(node, token, commands("hlen KEY")) == number(1))
    send(node, token, commands("del KEY"))
