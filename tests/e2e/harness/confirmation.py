"""Tests run patronusctl without a terminal, so they confirm destructive commands as scripts must: with --yes."""

from __future__ import annotations

from typing import Sequence

# Among the arguments, it stands for a script that lacks --yes.
UNCONFIRMED = "(unconfirmed)"
# Only commands for which --yes has no other meaning.
DESTRUCTIVE = {
    "app": "adopt remove rotate set", "balancer": "remove set unset", "config": "rollback set unset", "etcd": "export import",
    "group": "delete", "namespace": "clear remove set", "node": "fork reinit remove uninvite", "notify": "remove", "policy": "remove",
    "redis": "export import", "site": "remove revoke set uninvite", "sso": "remove set unset", "state": "import", "token": "revoke",
    "upgrade": "finish", "user": "remove reset reset-factors",
}


def confirmed(arguments: Sequence[str]) -> list[str]:
    if {UNCONFIRMED, "--yes", "help", "__complete"} & set(arguments):
        return [word for word in arguments if word != UNCONFIRMED]
    is_destructive = any(verb in DESTRUCTIVE.get(group, "").split() for group, verb in zip(arguments, arguments[1:]))
    return ["--yes", *arguments] if is_destructive else list(arguments)
