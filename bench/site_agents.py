"""Simulated agents for probes.py: each joins its site, and then waits for changes of its plan on a connection of its own."""

from __future__ import annotations

import asyncio
import base64
import json
import resource
import secrets
import struct
from typing import Any

from systems import end_with_parent

JOINS_AT_ONCE = 32


async def post(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, verb: str, authorization: str, body: Any) -> Any:
    data = json.dumps(body).encode()
    writer.write(f"POST /api/v1/site-agent/{verb} HTTP/1.1\r\nHost: bench\r\nAuthorization: {authorization}\r\n"
                 f"Content-Type: application/json\r\nContent-Length: {len(data)}\r\n\r\n".encode() + data)
    head = (await reader.readuntil(b"\r\n\r\n")).decode().lower()
    response = await reader.readexactly(int(head.split("content-length: ")[1].split()[0]))
    if not head.startswith("http/1.1 20"):
        raise ConnectionError(response.decode())
    return json.loads(response)


async def follow(address: str, site: str, invitation: str, joins: asyncio.Semaphore) -> None:
    host, port = address.rsplit(":", 1)
    credential = secrets.token_urlsafe(32)
    request: dict[str, Any] = {"wait_seconds": 10}
    digests: dict[int, str] = {}
    while True:
        writer = None
        try:
            async with joins:
                reader, writer = await asyncio.open_connection(host, int(port))
                if "site_digest" not in request:
                    await post(reader, writer, "join", f"Join {invitation}", {"site": site, "credential": credential})
            while True:
                plan = await post(reader, writer, "plan", f"Site {site}.{credential}", request)
                digests |= {part["number"]: part["digest"] for part in plan["parts"]}
                known = b"".join(struct.pack("<HQ", number, int(digest, 16)) for number, digest in digests.items() if digest)
                request |= {"site_digest": plan["site_digest"], "digests": base64.urlsafe_b64encode(known).decode().rstrip("=")}
                await asyncio.sleep(plan.get("pause_ms", 0) / 1000)
        except (OSError, asyncio.IncompleteReadError):
            if writer is not None:
                writer.close()
            await asyncio.sleep(1)


def run_agents(addresses: list[str], sites: list[str], invitation: str) -> None:
    """Runs until the process is ended."""
    async def all_agents() -> None:
        joins = asyncio.Semaphore(JOINS_AT_ONCE)
        await asyncio.gather(*(follow(addresses[number % len(addresses)], site, invitation, joins) for number, site in enumerate(sites)))

    end_with_parent()
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    asyncio.run(all_agents())
