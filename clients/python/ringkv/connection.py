"""One HTTP connection to one node, on which every wait has a time limit."""

from __future__ import annotations

import contextlib
import http.client
import io
import socket
import ssl
import string
import sys
import threading
import time
import traceback
import urllib.parse
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import Any, cast

from .values import serialize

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
# The packages whose code raises the errors of sockets.
_NETWORK_CODE = (__name__.partition(".")[0], "socket", "ssl", "http", "gevent", "eventlet")


@dataclass(frozen=True)
class Request:
    method: str
    target: str
    body: bytes = b""
    headers: Headers = field(default_factory=dict)


def json_request(
    target: str, body: Any, method: str = "POST", media_type: str = "application/json"
) -> Request:
    return Request(method, target, serialize(body), {"Content-Type": media_type})


def with_headers(request: Request, headers: dict[str, str]) -> Request:
    return Request(request.method, request.target, request.body, {**request.headers, **headers})


def is_network_error(error: BaseException) -> bool:
    """A signal handler of the program can raise an OSError too, in the middle of any wait."""
    if not isinstance(error, (OSError, http.client.HTTPException)):
        return False
    *_, (frame, _line) = traceback.walk_tb(error.__traceback__)
    is_of_kernel = getattr(error, "errno", None) and not isinstance(error, TimeoutError)
    return bool(is_of_kernel) or frame.f_globals.get("__name__", "").split(".")[0] in _NETWORK_CODE


class ignoring(contextlib.suppress):
    """Like `contextlib.suppress`, for errors of the network only."""

    def __exit__(self, kind: Any, error: BaseException | None, trace: Any) -> bool:
        return (
            error is not None and is_network_error(error) and super().__exit__(kind, error, trace)
        )


class Connection:
    """Each wait ends at the monotonic `deadline`, or after a time without progress.

    That time is `reach_s` until the node has received the request, and then `silence_s`.
    """

    def __init__(self) -> None:
        self.url = ""
        # Whether the kernel accepts a piece only when it has sent the earlier ones. Otherwise it
        # buffers most of a megabyte at once, and a slow link looks like a silent node.
        self.shows_progress = False
        self.reach_s = self.silence_s = self.deadline = 0.0
        self.aborted = threading.Event()
        self._sock: socket.socket | None = None
        # Whether the last response has left the connection open for another request.
        self._is_kept = False
        # The parts of the URL that each request repeats.
        self._path = self._host = ""

    def is_open_to(self, url: str) -> bool:
        if url == self.url and self._is_kept and self._sock is not None:
            # An idle socket is readable only if the node has closed it.
            self._sock.settimeout(0)
            with ignoring(OSError):
                try:
                    socket.socket.recv(self._sock, 1, socket.MSG_PEEK)
                except BlockingIOError:
                    return True
        return False

    def open(self, url: str, tls: ssl.SSLContext | None) -> None:
        self.close()
        self.url = url
        parts = urllib.parse.urlsplit(url)
        is_secure = parts.scheme == "https"
        host = str(parts.hostname).encode("idna").decode()
        self._path = urllib.parse.quote(parts.path.rstrip("/"), safe=string.punctuation)
        self._host = f"[{host.partition('%')[0]}]" if ":" in host else host
        if parts.port is not None:
            self._host += f":{parts.port}"
        sock = self._connect(host, parts.port or (443 if is_secure else 80))
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if _NOTSENT_LOWAT is not None:
            with ignoring(OSError):
                sock.setsockopt(socket.IPPROTO_TCP, _NOTSENT_LOWAT, PIECE_BYTES)
                self.shows_progress = True
        if is_secure:
            self._sock = secure = (tls or ssl.create_default_context()).wrap_socket(
                sock, server_hostname=host, do_handshake_on_connect=False
            )
            secure.settimeout(self._wait_s(self.reach_s))
            secure.do_handshake()

    def exchange(self, request: Request) -> http.client.HTTPResponse:
        """Sends a request, and returns when the headers of the response have arrived."""
        sock = self._sock
        assert sock is not None
        body = memoryview(request.body)
        # http.client would send a small body in a second packet, for which the node wakes again.
        parts = [memoryview(self._head_of(request) + body[:PIECE_BYTES]), body[PIECE_BYTES:]]
        # A node that refuses a large body responds before it closes the connection.
        with ignoring(ConnectionError, ssl.SSLEOFError):
            for unsent in parts:
                while unsent:
                    size = self.transfer(sock, partial(sock.send, unsent[:PIECE_BYTES]))
                    unsent = unsent[size:]
        reader = _TimedReader(sock, self)
        response = http.client.HTTPResponse(cast(socket.socket, reader), method=request.method)
        response.begin()
        reader.is_in_headers = False
        self._is_kept = not response.will_close
        return response

    def transfer(self, sock: socket.socket, send_or_receive: Callable[[], int]) -> int:
        """A node that acknowledges more of the request meanwhile is not silent."""
        since, queued = time.monotonic(), _unacknowledged_bytes(sock)
        while True:
            limit_s = self.reach_s if queued else self.silence_s
            wait_s = self._wait_s(since + limit_s - time.monotonic())
            sock.settimeout(min(wait_s, limit_s / _PROGRESS_CHECKS) if queued else wait_s)
            with ignoring(socket.timeout):
                return send_or_receive()
            before, queued = queued, _unacknowledged_bytes(sock)
            if queued != before:
                since = time.monotonic()

    def close(self) -> None:
        self._is_kept = False
        if self._sock is not None:
            self._sock.close()

    def abort(self) -> None:
        """Ends the current wait and every later one. Any thread may call it."""
        self.aborted.set()
        if self._sock is not None:
            with ignoring(OSError):
                socket.socket.shutdown(self._sock, socket.SHUT_RDWR)

    def _head_of(self, request: Request) -> bytes:
        lines = [
            f"{request.method} {self._path}{request.target} HTTP/1.1",
            f"Host: {self._host}",
            "Accept-Encoding: identity",
            *[f"{name}: {value}" for name, value in request.headers.items()],
        ]
        if request.body or request.method == "POST":
            lines.append(f"Content-Length: {len(request.body)}")
        text = "".join(lines)
        if "\r" in text or "\n" in text:
            raise ValueError("a context, token or operation id must not contain a line break")
        return "\r\n".join([*lines, "\r\n"]).encode("latin-1")

    def _wait_s(self, limit_s: float) -> float:
        left_s = min(limit_s, self.deadline - time.monotonic())
        if left_s <= 0 or self.aborted.is_set():
            raise socket.timeout("timed out")
        return left_s

    def _connect(self, host: str, port: int) -> socket.socket:
        """The addresses of a name share the time limit."""
        found = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)
        while True:
            family, kind, protocol, _, address = found.pop(0)
            with ignoring(OSError) if found else contextlib.nullcontext():
                with contextlib.ExitStack() as unless_connected:
                    sock = unless_connected.enter_context(socket.socket(family, kind, protocol))
                    self._sock = sock
                    sock.settimeout(self._wait_s(self.reach_s) / (len(found) + 1))
                    sock.connect(address)
                    unless_connected.pop_all()
                return sock


def _unacknowledged_bytes(sock: socket.socket) -> int:
    """0 where the kernel does not tell."""
    if sys.platform == "linux":
        with ignoring(OSError):
            return int.from_bytes(fcntl.ioctl(sock, termios.TIOCOUTQ, bytes(4)), sys.byteorder)
    return 0


class _TimedReader(io.RawIOBase):
    """A socket's timeout starts anew with each read, so a trickle could outlast the deadline."""

    def __init__(self, sock: socket.socket, connection: Connection) -> None:
        self._sock, self._connection = sock, connection
        self.is_in_headers = True

    def makefile(self, _mode: str) -> io.BufferedReader:
        """All that `HTTPResponse` needs of a socket."""
        return io.BufferedReader(self)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int | None:
        size = self._connection.transfer(self._sock, partial(self._sock.recv_into, buffer))
        # http.client would take the end of the stream for the end of the headers.
        if size == 0 and self.is_in_headers:
            raise ConnectionError("the connection ended before the headers were complete")
        return size
