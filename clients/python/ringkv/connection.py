"""One HTTP connection to one node, on which every wait has a time limit."""

from __future__ import annotations

import contextlib
import http.client
import io
import socket
import ssl
import sys
import time
import urllib.parse
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import Any

if sys.platform == "linux":
    import fcntl
    import termios

Headers = dict[str, str]

# A body is sent in pieces of this size, and each piece that leaves shows that the node is alive.
PIECE_BYTES = 16 << 10
# Builds of Python for old C libraries, such as conda's, lack the name of this socket option.
_NOTSENT_LOWAT = getattr(socket, "TCP_NOTSENT_LOWAT", 25 if sys.platform == "linux" else None)
# While a request is on its way, its progress is checked this often within the limit of a silence.
_PROGRESS_CHECKS = 10


@dataclass(frozen=True)
class Request:
    method: str
    target: str
    body: bytes = b""
    headers: Headers = field(default_factory=dict)


class Connection:
    """Each wait ends after `silence_s` without progress, or at the monotonic `deadline`."""

    def __init__(self) -> None:
        self.url = ""
        # Whether the kernel accepts a piece only when it has sent the earlier ones. Otherwise it
        # buffers most of a megabyte at once, and a slow link looks like a silent node.
        self.shows_progress = False
        self.silence_s = 0.0
        self.deadline = 0.0
        self._http: http.client.HTTPConnection | None = None

    def is_open_to(self, url: str) -> bool:
        return url == self.url and self._http is not None and self._http.sock is not None

    def open(self, url: str, tls: ssl.SSLContext | None, silence_s: float, deadline: float) -> None:
        """Starts an attempt, on the socket of the previous one if that leads to the same node."""
        self.silence_s, self.deadline = silence_s, deadline
        if self.is_open_to(url):
            return
        self.close()
        self.url = url
        parts = urllib.parse.urlsplit(url)
        if parts.scheme == "https":
            tls = tls or ssl.create_default_context()
            self._http = http.client.HTTPSConnection(parts.netloc, context=tls)
        else:
            self._http = http.client.HTTPConnection(parts.netloc)
        self._http.sock = sock = self._connect(self._http.host, self._http.port)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.shows_progress = _limit_unsent_bytes(sock)
        if tls is not None and parts.scheme == "https":
            sock.settimeout(self.wait_s())
            self._http.sock = tls.wrap_socket(sock, server_hostname=self._http.host)

    def exchange(self, request: Request) -> http.client.HTTPResponse:
        """Sends a request, and returns when the headers of the response have arrived."""
        assert self._http is not None
        sock = self._http.sock

        def timed_response(*args: Any, **options: Any) -> http.client.HTTPResponse:
            response = http.client.HTTPResponse(*args, **options)
            response.fp = io.BufferedReader(_TimedReader(response.fp.detach(), sock, self))
            return response

        self._http.response_class = timed_response  # type: ignore[assignment]
        target = urllib.parse.urlsplit(self.url).path.rstrip("/") + request.target
        length = {"Content-Length": str(len(request.body))} if request.body else {}
        sock.settimeout(self.wait_s())
        # A node that refuses a large body responds before it closes the connection.
        with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
            self._http.request(request.method, target, None, {**request.headers, **length})
            unsent = memoryview(request.body)
            while unsent:
                unsent = unsent[self.transfer(sock, partial(sock.send, unsent[:PIECE_BYTES])) :]
        return self._http.getresponse()

    def transfer(self, sock: socket.socket, send_or_receive: Callable[[], int]) -> int:
        """A node that acknowledges more of the request meanwhile is not silent."""
        since, queued = time.monotonic(), _unacknowledged_bytes(sock)
        while True:
            wait_s = self.wait_s(silent_s=time.monotonic() - since)
            sock.settimeout(min(wait_s, self.silence_s / _PROGRESS_CHECKS) if queued else wait_s)
            with contextlib.suppress(socket.timeout):
                return send_or_receive()
            before, queued = queued, _unacknowledged_bytes(sock)
            if queued != before:
                since = time.monotonic()

    def wait_s(self, silent_s: float = 0) -> float:
        left_s = min(self.silence_s - silent_s, self.deadline - time.monotonic())
        if left_s <= 0:
            raise socket.timeout("timed out")
        return left_s

    def close(self) -> None:
        if self._http is not None:
            self._http.close()

    def _connect(self, host: str, port: int) -> socket.socket:
        """The addresses of a name share the time limit."""
        found = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)
        *others, last = [(str(each[4][0]), port) for each in found]
        limit_s = self.wait_s() / len(found)
        for address in others:
            with contextlib.suppress(OSError):
                return socket.create_connection(address, limit_s)
        return socket.create_connection(last, limit_s)


def _limit_unsent_bytes(sock: socket.socket) -> bool:
    if _NOTSENT_LOWAT is not None:
        with contextlib.suppress(OSError):
            sock.setsockopt(socket.IPPROTO_TCP, _NOTSENT_LOWAT, PIECE_BYTES)
            return True
    return False


def _unacknowledged_bytes(sock: socket.socket) -> int:
    """0 where the kernel does not tell."""
    if sys.platform == "linux":
        with contextlib.suppress(OSError):
            return int.from_bytes(fcntl.ioctl(sock, termios.TIOCOUTQ, bytes(4)), sys.byteorder)
    return 0


class _TimedReader(io.RawIOBase):
    """A socket's timeout starts anew with each read, so a trickle could outlast the deadline."""

    def __init__(self, raw: io.RawIOBase, sock: socket.socket, connection: Connection) -> None:
        # `raw` only keeps the socket open, since it refuses to read again after a timeout.
        self._raw, self._sock, self._connection = raw, sock, connection

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int | None:
        return self._connection.transfer(self._sock, partial(self._sock.recv_into, buffer))

    def close(self) -> None:
        self._raw.close()
        super().close()
