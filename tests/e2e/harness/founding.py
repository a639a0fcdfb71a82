"""What makes processes a cluster, in tests and in benchmarks: the settings of each node, and the first administrator."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Mapping, Optional

from certificates import Authority
from processes import Process


def node_settings(name: str, address: str, peers: Mapping[str, str], data: Path, authority: Optional[Authority]) -> dict[str, str]:
    """`peers`: where this node reaches each node, itself included. Without an authority it speaks plain text."""
    listeners = {"PATRONUS_NODE_ADDR": address, **authority.environment_of(name)} if authority else {"PATRONUS_LISTEN_PLAIN": address}
    return {"PATRONUS_NODE_ID": name, "PATRONUS_PEER_ADDR": peers[name], "PATRONUS_DATA_DIR": str(data),
            "PATRONUS_ALLOW_UNSAFE_STORAGE": "on",  # full disks are a tmpfs, and the temporary directory may be
            "PATRONUS_PEERS": ",".join(f"{peer}={where}" for peer, where in peers.items()), **listeners}


def setup_token_of(node: Process) -> Optional[str]:
    """As it stands in the log while there is no user."""
    found = [json.loads(line)["message"].split()[-1] for line in node.log_lines() if '"event":"setup_token"' in line]
    return found[-1] if found else None
