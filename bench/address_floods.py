"""Floods through the virtual address, during which nothing fails. So each election, move of the address or failed check is needless."""

from __future__ import annotations

import contextlib
import itertools
import multiprocessing
import threading
import time
from importlib import import_module
from typing import Any, Callable

from interruption import say
from systems import end_with_parent

CONNECTIONS = 24
FLOOD_SECONDS = 30
LARGEST_VALUE = b"v" * (31 << 20)
FLOODS: dict[str, Callable[[Any], object]] = {
    "largest writes": lambda client: client.zunionstore("top", ["some"]),
    "largest reads": lambda client: client.execute_command("ZRANGE", "scores", 0, 99_999),
    "largest removals": lambda client: client.copy("scores", "copy", replace=True) and client.zremrangebyrank("copy", 0, 99_999),
    "largest values": lambda client: client.set("large", LARGEST_VALUE) and client.get("large"),
    "small writes": lambda client: client.execute_command("MSET", *range(2_000)),
}
# What the machines' journals say, and what it means.
SIGNS = {'"event":"leader"': "new_leaders", "transferring leadership in term": "handovers_begun", "Entering MASTER STATE": "address_moves",
         "is DOWN, reason: Layer4": "nodes_taken_out"}


def connect(url: str) -> Any:
    return import_module("redis").Redis.from_url(url, socket_timeout=60)


def flood(url: str, name: str, done: Any) -> None:
    def repeat(client: Any) -> None:
        while True:
            with contextlib.suppress(Exception):  # The cluster may refuse a flood.
                FLOODS[name](client)
                with done.get_lock():
                    done.value += 1

    end_with_parent()
    for _ in range(CONNECTIONS):
        threading.Thread(target=repeat, args=(connect(url),), daemon=True).start()
    time.sleep(FLOOD_SECONDS)


def signs_in(site: Any) -> dict[str, int]:
    journals = "".join(machine.log(1_000_000) for machine in site.machines.all.values())
    return {meaning: journals.count(sign) for sign, meaning in SIGNS.items()}


def needless_reactions(site: Any, minutes: float) -> dict[str, int]:
    """`site` is an Installation of the end-to-end tests."""
    site.wait_until_whole()
    url = site.redis_url()
    with connect(url) as client:
        for first in range(0, 110_000, 10_000):
            client.zadd("scores", {f"m{number}": number for number in range(first, first + 10_000)})
        client.zrangestore("some", "scores", 0, 49_999)
    before = signs_in(site)
    end = time.monotonic() + 60 * minutes
    found: dict[str, int] = {}
    for name in itertools.takewhile(lambda _: time.monotonic() < end, itertools.cycle(FLOODS)):
        done = multiprocessing.Value("i", 0)
        process = multiprocessing.get_context("fork").Process(target=flood, args=(url, name, done), daemon=True)
        process.start()
        process.join()
        found = {meaning: count - before[meaning] for meaning, count in signs_in(site).items()}
        say(f"{name}: {done.get_obj().value} done; so far {found}")
    return found
