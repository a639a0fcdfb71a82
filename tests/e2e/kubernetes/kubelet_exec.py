"""The kubelet's side of `kubectl logs`, and of `kubectl exec` without standard input and terminal. The API server passes kubectl's
WebSocket on."""

from __future__ import annotations

import base64
import hashlib
import http.server
import json
import ssl
import struct
import subprocess
import threading
from pathlib import Path
from typing import Callable
from urllib.parse import parse_qs, urlsplit

PROTOCOL = "v5.channel.k8s.io"  # Each message begins with the number of its stream.
STDOUT, STDERR, RESULT = 1, 2, 3
ACCEPT_SUFFIX = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"  # RFC 6455 section 1.3
BINARY_FRAME, CLOSE_FRAME = 0x82, 0x88
NORMAL_CLOSURE = 1000
CHUNK_BYTES = 32 * 1024
# Takes the names of the pod and the container, and the command.
Execute = Callable[[str, str, list[str]], "subprocess.CompletedProcess[str]"]


class ExecServer(http.server.ThreadingHTTPServer):
    def __init__(self, port: int, certificate: Path, key: Path, execute: Execute, log_of: Callable[[str], str]) -> None:
        super().__init__(("127.0.0.1", port), _Handler)
        self.execute = execute
        self.log_of = log_of
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: ExecServer

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        _, route, _namespace, pod, container = url.path.split("/")
        if route == "containerLogs":
            log = self.server.log_of(pod).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(log)))
            self.end_headers()
            self.wfile.write(log)
            return
        assert route == "exec" and PROTOCOL in self.headers["Sec-WebSocket-Protocol"], f"{self.path} is not known here"
        try:
            done = self.server.execute(pod, container, parse_qs(url.query)["command"])
        except LookupError as missing:
            self.send_error(404, explain=str(missing))
            return
        self._accept()
        for stream, text in ((STDOUT, done.stdout), (STDERR, done.stderr), (RESULT, _result(done.returncode))):
            data = text.encode()
            for offset in range(0, len(data), CHUNK_BYTES):
                self._send(BINARY_FRAME, bytes([stream]) + data[offset:offset + CHUNK_BYTES])
        self._send(CLOSE_FRAME, struct.pack("!H", NORMAL_CLOSURE))
        self.rfile.read()  # Closing first, with a ping unread, would reset the connection before kubectl has read all.
        self.close_connection = True

    def log_message(self, format: str, *arguments: object) -> None:
        """Requests are not logged."""

    def _accept(self) -> None:
        digest = hashlib.sha1((self.headers["Sec-WebSocket-Key"] + ACCEPT_SUFFIX).encode()).digest()
        self.send_response(101)
        for name, value in (("Upgrade", "websocket"), ("Connection", "Upgrade"), ("Sec-WebSocket-Protocol", PROTOCOL),
                            ("Sec-WebSocket-Accept", base64.b64encode(digest).decode())):
            self.send_header(name, value)
        self.end_headers()

    def _send(self, kind: int, payload: bytes) -> None:
        length = bytes([len(payload)]) if len(payload) < 126 else struct.pack("!BH", 126, len(payload))
        self.wfile.write(bytes([kind]) + length + payload)


def _result(exit_code: int) -> str:
    if exit_code == 0:
        return json.dumps({"status": "Success"})
    return json.dumps({"status": "Failure", "reason": "NonZeroExitCode",
                       "details": {"causes": [{"reason": "ExitCode", "message": str(exit_code)}]}})
