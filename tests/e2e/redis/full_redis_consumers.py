"""Queues on consumer groups, through the real HAProxy while nodes are killed."""

from __future__ import annotations

import sys

from case import main
from offsite import installed
from programs import require_program
from redis_uses import PROGRAMS, Queue, UsesCase


class Consumers(UsesCase):
    def test_no_job_is_lost(self) -> None:
        home = str(installed("moleculer"))
        symfony = [require_program("php"), PROGRAMS / "symfony_messenger.php"]
        moleculer = ["node", PROGRAMS / "moleculer_channels.js"]
        dapr = [sys.executable, PROGRAMS / "like_dapr.py"]
        self.run_through_kills(
            Queue("Symfony Messenger", [*symfony, "first"], [*symfony, "second"], [*symfony, "submit"]),
            Queue("Moleculer Channels", [*moleculer, "work"], [*moleculer, "work"], [*moleculer, "submit"], PACKAGES_HOME=home),
            Queue("Dapr's commands", [*dapr, "work"], [*dapr, "work"], [*dapr, "submit"]))


if __name__ == "__main__":
    main()
