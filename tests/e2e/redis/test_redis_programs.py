"""redis-py's lock and Sidekiq, as Debian has them, through the real HAProxy while nodes are killed."""

from __future__ import annotations

import sys

from case import main
from programs import require_program
from redis_uses import PROGRAMS, Lock, Queue, UsesCase


class Programs(UsesCase):
    def test_a_lock_and_a_queue(self) -> None:
        jobs = PROGRAMS / "in_ruby.rb"
        self.run_through_kills(Lock("redis-py", *[[sys.executable, PROGRAMS / "in_python.py", "lock"]] * 3),
                               Queue("Sidekiq", [require_program("sidekiq"), "-r", jobs], ["ruby", jobs]))


if __name__ == "__main__":
    main()
