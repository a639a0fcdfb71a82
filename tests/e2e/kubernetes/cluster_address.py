"""Port 443 of a Service's cluster IP address, in place of kube-proxy's rules: it passes each connection on."""

from __future__ import annotations

import contextlib
import socket
import socketserver
import threading
from typing import Callable

from pods import run


def _copy(source: socket.socket, destination: socket.socket) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            destination.sendall(data)
        destination.shutdown(socket.SHUT_WR)


class _Handler(socketserver.BaseRequestHandler):
    server: ClusterAddress

    def handle(self) -> None:
        # IndexError: the Service has no endpoint.
        with contextlib.suppress(OSError, IndexError), socket.create_connection(self.server.choose()) as behind:
            threading.Thread(target=_copy, args=(self.request, behind), daemon=True).start()
            _copy(behind, self.request)


class ClusterAddress(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, bridge: str, address: str, choose: Callable[[], tuple[str, int]]) -> None:
        run("ip", "address", "add", f"{address}/32", "dev", bridge)
        super().__init__((address, 443), _Handler)
        self.choose = choose
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()
