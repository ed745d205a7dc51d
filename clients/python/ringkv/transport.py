"""Sends a request to one node after another, until it has a result or the deadline passes.

1. A call has one deadline, for all its requests and their attempts.
2. An attempt goes to the first node in the list. It continues for as long as bytes move.
3. A node that fails, or is silent for its share of the time left, moves to the end of the list.
4. The last node that may still succeed gets all the time left, unless only another one responds.
"""

from __future__ import annotations

import contextlib
import email.utils
import http.client
import json
import socket
import ssl
import time
import urllib.parse
from collections.abc import Iterator
from dataclasses import dataclass

from .connection import PIECE_BYTES, Connection, Request, ignoring, is_network_error, with_headers
from .errors import NoResponseError, RingKvError, transient_problem
from .login import LOGIN, Login, TlsFiles
from .process import PerProcess
from .results import error_of
from .values import Json, parse

# The least pause before the nodes are tried again, by a call and by a watch.
_PAUSE_S = 0.1
RECONNECT_S = 1.0
# How long a node may be silent at first. It doubles while the call needs more.
_SILENCE_S = 3.0
# The time left is divided among at most this many nodes, so that a long list starves no attempt.
_SHARES_MAX = 3
# A node gets that silence as its time limit, less a fifth for the network, but at most this.
_NETWORK_S = 1.0
# How long the cluster's time is extrapolated from the last response.
_READING_S = 3600
_SLOW = ("DEADLINE", "OUTCOME_UNKNOWN")

Response = tuple[http.client.HTTPResponse, bytes]


class Transport:
    """The nodes, credentials and idle connections that the calls of a client share."""

    def __init__(
        self, urls: list[str], tls: ssl.SSLContext | TlsFiles | None, login: Login | None
    ) -> None:
        if not urls:
            raise ValueError("give the URL of at least one node")
        for url in urls:
            parts = urllib.parse.urlsplit(url)
            if parts.username is not None:
                raise ValueError("pass credentials as user and password, not in a URL")
            if parts.scheme not in ("http", "https") or not parts.hostname or parts.port == 0:
                raise ValueError(f"{url!r} is not a URL such as http://127.0.0.1:7601")
            if parts.scheme == "http" and (tls is not None or login is not None):
                raise ValueError(f"tls and a login need https, not {url!r}")
        self.urls = urls
        self._tls = tls
        self.login = login
        # The cluster's time in the last response, and this machine's monotonic and wall time then.
        self.reading = (0, 0.0, 0.0)
        self._idle: PerProcess[list[Connection]] = PerProcess(list)

    @property
    def tls(self) -> ssl.SSLContext | None:
        return self._tls.context if isinstance(self._tls, TlsFiles) else self._tls

    @contextlib.contextmanager
    def call(self, timeout_s: float) -> Iterator[Call]:
        idle = self._idle.get()
        try:
            connection = idle.pop()
        except IndexError:
            connection = Connection()
        try:
            yield Call(self, connection, timeout_s, time.monotonic() + timeout_s)
        except BaseException:
            connection.close()
            raise
        idle.append(connection)

    def leave(self, url: str) -> None:
        self.urls = sorted(self.urls, key=lambda each: each == url)

    def close(self) -> None:
        with contextlib.suppress(IndexError):
            while True:
                self._idle.get().pop().close()


@dataclass
class Call:
    """The requests of one call, which share its deadline."""

    _transport: Transport
    _connection: Connection
    timeout_s: float
    deadline: float
    # Whether a node may have applied a copy of the current write, or may still do so.
    is_in_doubt: bool = False

    def __post_init__(self) -> None:
        self._silence_s = _SILENCE_S

    @property
    def left_s(self) -> float:
        return self.deadline - time.monotonic()

    def cluster_time(self) -> int:
        """In microseconds. This machine's two clocks disagree after it was suspended."""
        micros, monotonic, wall = self._transport.reading
        age_s = time.monotonic() - monotonic
        if micros and 0 <= age_s < _READING_S and abs(time.time() - wall - age_s) < 1:
            return micros + int(age_s * 1e6)
        return int(self.send(Request("POST", "/v1/operations"))[0].headers["RingKV-Time"])

    def fetch(self, request: Request) -> Json:
        return dict(parse(self.send(request)[1]))

    def send(
        self, request: Request, *, accepted: str | None = None, is_stream: bool = False
    ) -> Response:
        """Resends a request unchanged until it succeeds, or its error is permanent.

        An error with the code `accepted` is a result. The body of a stream is left unread.
        """
        transport = self._transport
        login = None if request.target == LOGIN else transport.login
        token = rejected = None
        failed: set[str] = set()
        # These responded with a transient error, and keep a share of the time for another attempt.
        busy: set[str] = set()
        # These failed without delay, and need no share.
        down: set[str] = set()
        # Another attempt would not help at these: a certificate or a proxy is in the way.
        barred: set[str] = set()
        while True:
            if login is not None:
                token = login.token(self.fetch, self.deadline, rejected)
                request = with_headers(request, {"Authorization": f"Bearer {token.text}"})
            urls = transport.urls
            untried = [each for each in urls if each not in failed] or urls
            url = untried[0]
            shares = len(busy.union(untried) - down | {url})
            if shares == 1 and len(urls) > 1 and url not in down and not is_stream:
                # A frozen node ends up last, and must not take the time of one that has recovered.
                failed.add(url)
                url = next(filter(self._responds, dict.fromkeys([url, *urls[::-1]])), url)
            busy.discard(url)
            down.discard(url)
            is_reused = self._connection.is_open_to(url)
            try:
                self._prepare(url, is_reused, shares, request, is_stream)
                response, content = self._attempt(request, is_stream)
                if response.status == 200:
                    return response, content
                error = error_of(parse(content))
                # A read starts anew on each node, so a slow one needs its time in one piece.
                if request.method != "GET" or error.code not in _SLOW:
                    busy.add(url)
            except Exception as cause:
                self._connection.close()
                if not is_network_error(cause):
                    raise
                foreign = cause if isinstance(cause, _NotFromNode) else None
                if not isinstance(cause, socket.timeout):
                    # A healthy node closes idle connections too.
                    if is_reused and not foreign:
                        continue
                    down.add(url)
                if isinstance(cause, ssl.SSLCertVerificationError):
                    barred.add(url)
                    if barred.issuperset(urls) and not self.is_in_doubt:
                        raise
                problem = transient_problem("DEADLINE", f"no response from {url}: {cause}")
                if foreign:
                    problem.update(status=foreign.status, retryAfterMs=foreign.pause_s * 1000)
                    if 300 <= foreign.status < 500 and foreign.status not in (408, 429):
                        barred.add(url)
                        if barred.issuperset(urls):
                            problem.update(code="INTERNAL", retry="no")
                error = (RingKvError if problem["retry"] == "no" else NoResponseError)(problem)
                error.__cause__ = cause
            if error.code == accepted:
                return response, content
            if error.code == "UNAUTHENTICATED" and token is not None and rejected is None:
                rejected = token
                continue
            if error.problem["retry"] in ("no", "new-id"):
                raise error
            transport.leave(url)
            failed.add(url)
            have_all_failed = failed.issuperset(urls)
            if have_all_failed:
                failed.clear()
            self._back_off(error, have_all_failed, RECONNECT_S if is_stream else _PAUSE_S)

    def _responds(self, url: str) -> bool:
        connection = self._connection
        connection.deadline = self.deadline
        connection.reach_s = connection.silence_s = min(_SILENCE_S, self.left_s / 10)
        with contextlib.closing(connection), ignoring(OSError, http.client.HTTPException):
            connection.open(url, self._transport.tls)
            return "RingKV-Time" in connection.exchange(Request("HEAD", "/v1/openapi.json")).headers
        return False

    def _prepare(
        self, url: str, is_open: bool, shares: int, request: Request, is_stream: bool
    ) -> None:
        """Sets the time limits of an attempt, and connects."""
        connection = self._connection
        share_s = min(self.left_s, self.timeout_s) / min(shares, _SHARES_MAX)
        connection.deadline = self.deadline
        connection.reach_s = connection.silence_s = min(self._silence_s, share_s)
        if not is_open:
            connection.open(url, self._transport.tls)
        if shares == 1 and not is_stream:
            connection.silence_s = share_s
        if len(request.body) > PIECE_BYTES:
            # Buffers on the way hide some progress, and to leave is to upload everything again.
            limit_s = share_s if connection.shows_progress else self.timeout_s
            connection.reach_s = connection.silence_s = limit_s

    def _attempt(self, request: Request, is_stream: bool) -> Response:
        """Returns only a complete response of a node, or the start of its stream."""
        if request.target != LOGIN:
            silence_s = min(self._connection.silence_s, self.left_s)
            limit_ms = max(1, int(1000 * (silence_s - min(silence_s / 5, _NETWORK_S))))
            separator = "&" if "?" in request.target else "?"
            target = f"{request.target}{separator}timeoutMs={limit_ms}"
            request = Request(request.method, target, request.body, request.headers)
        was_in_doubt = self.is_in_doubt
        self.is_in_doubt |= "RingKV-Operation" in request.headers
        response = self._connection.exchange(request)
        media_type = response.headers.get_content_type
        if is_stream and (response.status, media_type()) == (200, "text/event-stream"):
            return response, b""
        if has_time := (reading := response.headers.get("RingKV-Time", "")).isdecimal():
            self._transport.reading = (int(reading), time.monotonic(), time.time())
        with response:
            # Without a length, a body that is cut short would look whole.
            has_length = response.length is not None or response.chunked
            if response.status == 200 and has_length and has_time and not is_stream:
                return response, response.read()
            is_problem = response.status != 200 and media_type() == "application/problem+json"
            if not is_problem or not _is_own(content := response.read()):
                raise _NotFromNode(response)
        # A proxy, which names itself, may have sent the write to another node before this one.
        is_relayed = "Server" in response.headers or "Via" in response.headers
        if response.status != 500 and not (is_relayed and response.status in (429, 503)):
            self.is_in_doubt = was_in_doubt
        return response, content

    def _back_off(self, error: RingKvError, have_all_failed: bool, least_s: float) -> None:
        """Waits until the next attempt. Raises the error if no time is left for one."""
        is_slow = type(error) is RingKvError and error.code in _SLOW
        if is_slow or have_all_failed:
            self._silence_s = min(
                2 * self._silence_s, max(_SILENCE_S, self.timeout_s / _SHARES_MAX)
            )
        pause_s = error.problem.get("retryAfterMs", 0) / 1000
        # The pause that one node asks for must not use up the time of those not yet tried.
        most_s = min(self.left_s, self.timeout_s) / 10
        pause_s = max(pause_s, least_s) if have_all_failed else min(pause_s, most_s)
        if pause_s >= self.left_s or self._connection.aborted.wait(pause_s):
            raise error


def _is_own(content: bytes) -> bool:
    """Whether problem details are a node's. Proxies use the format too."""
    try:
        problem = parse(content)
    except (json.JSONDecodeError, UnicodeDecodeError):
        return False
    names = ("code", "detail", "retry")
    return isinstance(problem, dict) and all(isinstance(problem.get(it), str) for it in names)


class _NotFromNode(ConnectionError):
    def __init__(self, response: http.client.HTTPResponse) -> None:
        super().__init__(f"HTTP status {response.status} {response.reason}, not from a node")
        self.status = response.status
        pause = response.headers.get("Retry-After", "")
        date = email.utils.parsedate_tz(pause)
        self.pause_s = email.utils.mktime_tz(date) - time.time() if date else 0
        if pause.isdecimal():
            self.pause_s = int(pause)
