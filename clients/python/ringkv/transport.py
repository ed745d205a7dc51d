"""Sends a request to one node after another, until it has a result or the deadline passes.

1. A call has one deadline, for all its requests and their attempts.
2. An attempt goes to the first node in the list. It continues for as long as bytes move.
3. A node that fails, or is silent for its share of the time left, moves to the end of the list.
"""

from __future__ import annotations

import contextlib
import http.client
import socket
import ssl
import time
import urllib.parse
from collections.abc import Iterator
from dataclasses import replace

from .connection import PIECE_BYTES, Connection, Request
from .errors import NoResponseError, RingKvError, error_of, transient_problem
from .login import Login, TlsFiles
from .process import PerProcess
from .values import Json, parse, serialize

NETWORK_ERRORS = (OSError, http.client.HTTPException)
# The least pause before the nodes are tried again.
PAUSE_S = 0.1

# How long a node may be silent at first. It doubles while the call needs more.
_SILENCE_S = 3.0
# The time left is divided among at most this many nodes, so that a long list starves no attempt.
_SHARES_MAX = 3
# The part of that silence that a node gets as its time limit. The rest is for the network.
_NODE_PART = 0.8
_LOGIN = "/v1/login"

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
        self.tls = tls
        self.login = login
        self._idle: PerProcess[list[Connection]] = PerProcess(list)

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


class Call:
    """The requests of one call, which share its deadline."""

    def __init__(
        self, transport: Transport, connection: Connection, timeout_s: float, deadline: float
    ) -> None:
        self.timeout_s = timeout_s
        self.deadline = deadline
        # Whether a node may have applied a copy of the current write, or may still do so.
        self.is_in_doubt = False
        self._transport = transport
        self._connection = connection
        self._silence_s = _SILENCE_S

    @property
    def left_s(self) -> float:
        return self.deadline - time.monotonic()

    def send(
        self, request: Request, *, accepted: str | None = None, is_stream: bool = False
    ) -> Response:
        """Resends a request unchanged until it succeeds, or its error is permanent.

        An error with the code `accepted` is a result. The body of a stream is left unread.
        """
        transport = self._transport
        login = None if request.target == _LOGIN else transport.login
        token = rejected = None
        failed: set[str] = set()
        # These responded with a transient error, and keep a share of the time for another attempt.
        busy: set[str] = set()
        untrusted: set[str] = set()
        while True:
            if login is not None:
                token = login.token(self._log_in, self.deadline, rejected)
                request = with_headers(request, {"Authorization": f"Bearer {token.text}"})
            urls = transport.urls
            untried = [each for each in urls if each not in failed] or urls
            url = untried[0]
            is_reused = self._connection.is_open_to(url)
            try:
                response, content = self._attempt(url, len(busy.union(untried)), request, is_stream)
                if response.status == 200:
                    return response, content
                error = error_of(_problem_of(response, content))
                busy.add(url)
            except NETWORK_ERRORS as cause:
                self._connection.close()
                # A healthy node closes idle connections too.
                if is_reused and not isinstance(cause, socket.timeout):
                    continue
                busy.discard(url)
                if isinstance(cause, ssl.SSLCertVerificationError):
                    untrusted.add(url)
                    if untrusted.issuperset(urls) and not self.is_in_doubt:
                        raise
                detail = f"no response from {url}: {cause}"
                error = NoResponseError(transient_problem("DEADLINE", detail))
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
            self._back_off(error, have_all_failed)

    def _attempt(self, url: str, shares: int, request: Request, is_stream: bool) -> Response:
        connection, tls = self._connection, self._transport.tls
        share_s = self.left_s / min(shares, _SHARES_MAX)
        silence_s = min(self._silence_s, share_s)
        context = tls.context if isinstance(tls, TlsFiles) else tls
        connection.open(url, context, silence_s, self.deadline)
        if len(request.body) > PIECE_BYTES:
            # Buffers on the way hide some progress, and to leave is to upload everything again.
            silence_s = share_s
            connection.silence_s = share_s if connection.shows_progress else self.timeout_s
        if request.target != _LOGIN:
            limit = f"timeoutMs={max(1, int(_NODE_PART * silence_s * 1000))}"
            separator = "&" if "?" in request.target else "?"
            request = replace(request, target=request.target + separator + limit)
        was_in_doubt = self.is_in_doubt
        self.is_in_doubt |= "RingKV-Operation" in request.headers
        response = connection.exchange(request)
        if is_stream and response.status == 200:
            return response, b""
        with response:
            content = response.read()
        if response.status != 500 and _is_problem(response):
            self.is_in_doubt = was_in_doubt
        return response, content

    def _back_off(self, error: RingKvError, have_all_failed: bool) -> None:
        """Waits until the next attempt. Raises the error if no time is left for one."""
        is_slow = type(error) is RingKvError and error.code in ("DEADLINE", "OUTCOME_UNKNOWN")
        if is_slow or have_all_failed:
            self._silence_s = min(
                2 * self._silence_s, max(_SILENCE_S, self.timeout_s / _SHARES_MAX)
            )
        pause_s = error.problem.get("retryAfterMs", 0) / 1000
        # The pause that one node asks for must not use up the time of those not yet tried.
        pause_s = max(pause_s, PAUSE_S) if have_all_failed else min(pause_s, self.left_s / 10)
        if pause_s >= self.left_s:
            raise error
        time.sleep(max(0, pause_s))

    def _log_in(self, credentials: Json) -> Json:
        return dict(parse(self.send(json_request(_LOGIN, credentials))[1]))


def json_request(target: str, body: Json) -> Request:
    return Request("POST", target, serialize(body), {"Content-Type": "application/json"})


def with_headers(request: Request, headers: dict[str, str]) -> Request:
    return replace(request, headers={**request.headers, **headers})


def _is_problem(response: http.client.HTTPResponse) -> bool:
    return response.headers.get_content_type() == "application/problem+json"


def _problem_of(response: http.client.HTTPResponse, content: bytes) -> Json:
    """A proxy sends errors in its own format."""
    if _is_problem(response):
        return dict(parse(content))
    detail = f"HTTP status {response.status} {response.reason}, which is not from a node"
    if response.status in (408, 429, 502, 503, 504):
        raise ConnectionError(detail)
    return {"code": "INTERNAL", "detail": detail, "retry": "no", "status": response.status}
