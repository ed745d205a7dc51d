"""One HTTP connection to one node, on which every wait has a time limit."""

from __future__ import annotations

import contextlib
import http.client
import io
import socket
import ssl
import sys
import threading
import time
import traceback
import urllib.parse
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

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
    return replace(request, headers={**request.headers, **headers})


def is_network_error(error: BaseException) -> bool:
    """A signal handler of the program can raise an OSError too, in the middle of any wait."""
    if not isinstance(error, (OSError, http.client.HTTPException)):
        return False
    *_, (frame, _line) = traceback.walk_tb(error.__traceback__)
    is_of_kernel = getattr(error, "errno", None) and not isinstance(error, TimeoutError)
    return bool(is_of_kernel) or frame.f_globals.get("__name__", "").split(".")[0] in _NETWORK_CODE


@contextlib.contextmanager
def ignoring(*kinds: type[Exception]) -> Iterator[None]:
    """Like `contextlib.suppress`, for errors of the network only."""
    try:
        yield
    except kinds as error:
        if not is_network_error(error):
            raise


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
        self._http: http.client.HTTPConnection | None = None
        self._sock: socket.socket | None = None

    def is_open_to(self, url: str) -> bool:
        if url == self.url and self._http is not None and self._http.sock is not None:
            # An idle socket is readable only if the node has closed it.
            self._http.sock.settimeout(0)
            with ignoring(OSError):
                try:
                    socket.socket.recv(self._http.sock, 1, socket.MSG_PEEK)
                except BlockingIOError:
                    return True
        return False

    def open(self, url: str, tls: ssl.SSLContext | None) -> None:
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
        if _NOTSENT_LOWAT is not None:
            with ignoring(OSError):
                sock.setsockopt(socket.IPPROTO_TCP, _NOTSENT_LOWAT, PIECE_BYTES)
                self.shows_progress = True
        if tls is not None and parts.scheme == "https":
            self._http.sock = self._sock = secure = tls.wrap_socket(
                sock, server_hostname=self._http.host, do_handshake_on_connect=False
            )
            secure.settimeout(self._wait_s(self.reach_s))
            secure.do_handshake()

    def exchange(self, request: Request) -> http.client.HTTPResponse:
        """Sends a request, and returns when the headers of the response have arrived."""
        assert self._http is not None
        reader = _TimedReader(sock := self._http.sock, self)

        def timed_response(*args: Any, **options: Any) -> http.client.HTTPResponse:
            response = http.client.HTTPResponse(*args, **options)
            response.fp.close()
            response.fp = io.BufferedReader(reader)
            return response

        self._http.response_class = timed_response  # type: ignore[assignment]
        target = urllib.parse.urlsplit(self.url).path.rstrip("/") + request.target
        length = {"Content-Length": str(len(request.body))} if request.body else {}
        sock.settimeout(self._wait_s(self.reach_s))
        # A node that refuses a large body responds before it closes the connection.
        with ignoring(ConnectionError, ssl.SSLEOFError):
            self._http.request(request.method, target, None, {**request.headers, **length})
            unsent = memoryview(request.body)
            while unsent:
                unsent = unsent[self.transfer(sock, partial(sock.send, unsent[:PIECE_BYTES])) :]
        response = self._http.getresponse()
        reader.is_in_headers = False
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
        if self._http is not None:
            self._http.close()

    def abort(self) -> None:
        """Ends the current wait and every later one. Any thread may call it."""
        self.aborted.set()
        if self._sock is not None:
            with ignoring(OSError):
                socket.socket.shutdown(self._sock, socket.SHUT_RDWR)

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
        # `_raw` only keeps the socket open, since it refuses to read again after a timeout.
        self._raw, self._sock, self._connection = sock.makefile("rb", 0), sock, connection
        self.is_in_headers = True

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int | None:
        size = self._connection.transfer(self._sock, partial(self._sock.recv_into, buffer))
        # http.client would take the end of the stream for the end of the headers.
        if size == 0 and self.is_in_headers:
            raise ConnectionError("the connection ended before the headers were complete")
        return size

    def close(self) -> None:
        self._raw.close()
        super().close()
