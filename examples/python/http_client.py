"""A RingKV client for Python 3.9 or newer, over the HTTP API, with only the standard library.

Copy this file into your program. docs/guide/python.md describes its calls. To try it:

    python3 examples/python/http_client.py http://127.0.0.1:7601 http://127.0.0.1:7602
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import http.client
import json
import os
import secrets
import ssl
import sys
import time
import urllib.parse
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, Union

Key = Union[str, bytes]
Json = dict[str, Any]
Headers = dict[str, str]

# The default time limit of a call, with all its attempts.
TIMEOUT_S = 30
# The least lifetime of an operation id.
OPERATION_MICROS = 60_000_000
# An id lives for two time limits, and nodes allow it ten minutes.
_TIMEOUT_S_MAX = 270
# The first time limit of one attempt. It doubles while the call needs more.
_ATTEMPT_S = 2.0
# A node that has not responded this long after the limit of an attempt counts as silent.
_GRACE_S = 1.0
# The slowest upload that does not count as silence.
_UPLOAD_BYTES_PER_S = 1 << 20
# A node sends a comment to an idle watch every 15 s.
_WATCH_SILENCE_S = 20.0
_PAUSE_S = 0.1

_NETWORK_ERRORS = (OSError, http.client.HTTPException)
_READS = ("get", "length", "range")
_VALUE_MEMBERS = ("key", "value", "elements", "by")


class RingKvError(Exception):
    """A failed call. `code` is one of docs/reference/errors.md, and `problem` has the details.

    After OUTCOME_UNKNOWN, repeating the write with `operation` applies it at most once.
    """

    def __init__(self, problem: Json) -> None:
        super().__init__(f"{problem['code']}: {problem['detail']}")
        self.code: str = problem["code"]
        self.problem = problem
        self.operation: Headers | None = None

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.problem,), self.__dict__


class NoResponseError(RingKvError, OSError):
    """The last node that was tried did not respond."""


class RingKv:
    """A client that threads and forked processes may share.

    `tls` holds the CA and any client certificate for https URLs. `timeout` is in seconds.
    """

    def __init__(
        self,
        urls: Iterable[str],
        keyspace: str = "default",
        *,
        tls: ssl.SSLContext | None = None,
        user: str | None = None,
        password: str | None = None,
        timeout: float | None = None,
    ) -> None:
        self.urls = [urls] if isinstance(urls, str) else list(urls)
        self.base = f"/v1/keyspaces/{urllib.parse.quote(keyspace, safe='')}"
        self.timeout = TIMEOUT_S if timeout is None else timeout
        if not self.urls:
            raise ValueError("give the URL of at least one node")
        if (user is None) != (password is None):
            raise ValueError("give both user and password, or neither")
        if timeout is not None and not 0 < timeout <= _TIMEOUT_S_MAX:
            raise ValueError(f"timeout must be above 0 and at most {_TIMEOUT_S_MAX} seconds")
        for url in self.urls:
            parts = urllib.parse.urlsplit(url)
            if parts.username is not None:
                raise ValueError("pass credentials as user and password, not in a URL")
            if parts.scheme not in ("http", "https") or not parts.hostname or parts.port == 0:
                raise ValueError(f"{url!r} is not a URL such as http://127.0.0.1:7601")
            if parts.scheme == "http" and (tls is not None or user is not None):
                raise ValueError(f"tls and a login need https, not {url!r}")
        self._tls = tls
        self._login = None if user is None else {"user": user, "password": password}
        # The token, and the monotonic time at which to replace it.
        self._token = ("", 0.0)
        # Threads share state only through single list operations and assignments. A lock could be
        # inherited by a forked child while another thread holds it.
        self._idle: list[_Session] = []

    def get(self, key: Key) -> tuple[Any, str]:
        """Returns a value and its context. The value is None if the key has none."""
        with self._call() as call:
            response, body = call.send("GET", self._path("keys", key=key), accepted="NOT_FOUND")
        value = _value_of_body(response.headers.get_content_type(), body)
        return value, response.headers["RingKV-Context"]

    def merge(
        self,
        key: Key,
        context: str,
        document: Any,
        rules: Mapping[str, str] | None = None,
        operation: Headers | None = None,
    ) -> Json:
        """Writes a document that is based on a read. Returns the outcome and the stored value."""
        body = {"context": context, "value": {"json": document}, "merge": dict(rules or {})}
        with self._call() as call:
            path = self._path("merge", key=key)
            return _decoded(call.write(path, body, [_encoded({"key": key})], operation))

    def transact(self, transaction: Mapping[str, Any], operation: Headers | None = None) -> Json:
        """Runs a one-shot transaction. It is repeated if it loses to another one."""
        body = dict(transaction)
        steps: list[Json] = []
        for name in ("if", "then", "else"):
            if isinstance(body.get(name), (list, tuple)):
                body[name] = [_encoded(step) for step in body[name]]
                steps += [step for step in body[name] if isinstance(step, dict)]
        keys = [{name: it[name] for name in ("keyspace", "key") if name in it} for it in steps]
        may_write = any(step.get("op", "get") not in _READS for step in steps)
        with self._call() as call:
            path = f"{self.base}/txn"
            response = call.write(path, body, keys if may_write else [], operation, {"lock": True})
        if response["results"] is not None:
            response["results"] = [_decoded(result) for result in response["results"]]
        return response

    def new_operation(self) -> Headers:
        """The headers under which one write takes effect once, however often it is sent."""
        with self._call() as call:
            return {"RingKV-Operation": f"{secrets.token_hex(16)}.1.{call.new_expiry()}"}

    def watch(self, prefix: Key, after: int) -> Iterator[Json]:
        """Yields the changes after a timestamp, at least once, and resumes on another node."""
        path = self._path("watch", **{"prefix": prefix, "from": after})
        resume: Headers = {}
        while True:
            with contextlib.closing(_Session()) as session:
                call = _Call(self, session, float("inf"))
                stream, _ = call.send("GET", path, headers=resume, is_stream=True)
                with stream, contextlib.suppress(*_NETWORK_ERRORS):
                    for event in _events(stream):
                        if event["event"] in ("put", "delete"):
                            yield _decoded(_parse(event["data"]))
                        elif event["event"] == "failure":
                            problem = _parse(event["data"])
                            # The next request renews credentials that have expired.
                            if problem["retry"] == "no" and problem["code"] != "UNAUTHENTICATED":
                                raise RingKvError(problem)
                        if "id" in event:
                            resume = {"Last-Event-ID": event["id"]}
                self._leave(session.url)
            time.sleep(_PAUSE_S)

    def close(self) -> None:
        """Closes the idle connections. A later call opens a new one."""
        with contextlib.suppress(IndexError):
            while True:
                self._idle.pop().close()

    def __enter__(self) -> RingKv:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __getstate__(self) -> Json:
        """A copy must not continue the operation ids of the original."""
        return {**self.__dict__, "_idle": [], "_token": ("", 0.0)}

    def _path(self, route: str, **query: Key | int) -> str:
        return f"{self.base}/{route}?{urllib.parse.urlencode(query)}"

    def _leave(self, url: str) -> None:
        self.urls = sorted(self.urls, key=lambda each: each == url)

    @contextlib.contextmanager
    def _call(self) -> Iterator[_Call]:
        try:
            while (session := self._idle.pop()).process != _this_process():
                session.close()
        except IndexError:
            session = _Session()
        try:
            yield _Call(self, session, self.timeout)
        except BaseException:
            # The session is dropped, since its next low-water mark would erase an unknown outcome.
            session.close()
            raise
        self._idle.append(session)


_forks = 0


def _count_fork() -> None:
    global _forks
    _forks += 1


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_count_fork)


def _this_process() -> tuple[int, int]:
    """Process ids are reused, and servers written in C can fork without running Python's hooks."""
    return os.getpid(), _forks


class _Session:
    """A connection and a sequence of operation ids, for one call at a time in one process."""

    def __init__(self) -> None:
        self.process = _this_process()
        self.client = secrets.token_hex(16)
        self.sequence = 0
        self.url = ""
        self._connection: http.client.HTTPConnection | None = None

    def connect(
        self, url: str, tls: ssl.SSLContext | None, timeout_s: float
    ) -> http.client.HTTPConnection:
        connection = self._connection
        if url != self.url or connection is None or connection.sock is None:
            self.close()
            self.url = url
            parts = urllib.parse.urlsplit(url)
            if parts.scheme == "https":
                connection = http.client.HTTPSConnection(parts.netloc, context=tls)
            else:
                connection = http.client.HTTPConnection(parts.netloc)
            self._connection = connection
            connection.timeout = timeout_s
            connection.connect()
        return connection

    def close(self) -> None:
        if self._connection is not None:
            self._connection.close()


class _Call:
    """The requests of one call, which share its deadline."""

    def __init__(self, client: RingKv, session: _Session, timeout_s: float) -> None:
        self.client = client
        self.session = session
        self.deadline = time.monotonic() + timeout_s
        self.attempt_s = _ATTEMPT_S
        # Whether a node may have applied a copy of the current write, or may still do so.
        self.is_in_doubt = False

    def new_expiry(self) -> int:
        """An id expires by the cluster's clock, not by this machine's."""
        now = int(self.send("POST", "/v1/operations")[0].headers["RingKV-Time"])
        return now + max(OPERATION_MICROS, int(2 * self.client.timeout * 1e6))

    def write(
        self,
        path: str,
        body: Json,
        keys: list[Any],
        operation: Headers | None,
        on_retry: Json | None = None,
    ) -> Json:
        """Applies a write at most once.

        `keys` is empty if the request writes nothing. `on_retry` joins the body after RETRY.
        """
        first = operation or self._next_operation()
        headers = first
        while True:
            try:
                written: Json = _parse(self.send("POST", path, body, headers)[1])
                return written
            except RingKvError as error:
                is_lost = error.code == "RETRY"
                # An error describes only its own attempt, unless the request itself is invalid.
                is_open = self.is_in_doubt and error.code not in ("INVALID_ARGUMENT", "KEY_INVALID")
                outcome = self._resolve(headers, keys) if is_lost or is_open else None
                if outcome == "committed" and error.problem["retry"] != "no":
                    self.is_in_doubt = True
                    continue
                if is_open and outcome != "aborted":
                    problem = _problem("OUTCOME_UNKNOWN", f"the write may be applied ({error})")
                    unknown = type(error)(problem)
                    unknown.operation = first
                    raise unknown from error
                if not is_lost or outcome != "aborted" or time.monotonic() >= self.deadline:
                    raise
            self.is_in_doubt = False
            headers, body = _successor_of(headers), {**body, **(on_retry or {})}

    def send(
        self,
        method: str,
        path: str,
        body: Json | None = None,
        headers: Headers | None = None,
        *,
        accepted: str | None = None,
        is_stream: bool = False,
    ) -> tuple[http.client.HTTPResponse, bytes]:
        """Resends a request unchanged, to one node after another, until its error is permanent."""
        data = None if body is None else _serialize(body)
        headers = {"Content-Type": "application/json", **(headers or {})}
        client = self.client
        needs_token = client._login is not None and path != "/v1/login"
        is_token_new = False
        failed: set[str] = set()
        untrusted: set[str] = set()
        while True:
            if needs_token:
                if time.monotonic() >= client._token[1]:
                    self._log_in()
                    is_token_new = True
                headers["Authorization"] = f"Bearer {client._token[0]}"
            url = client.urls[0]
            try:
                response, content = self._attempt(url, method, path, data, headers, is_stream)
                if response.status == 200:
                    return response, content
                error = RingKvError(_problem_of(response, content))
            except _NETWORK_ERRORS as cause:
                self.session.close()
                if isinstance(cause, ssl.SSLCertVerificationError):
                    untrusted.add(url)
                    if untrusted.issuperset(client.urls):
                        raise
                error = NoResponseError(_problem("DEADLINE", f"no response from {url}: {cause}"))
                error.__cause__ = cause
            if error.code == accepted:
                return response, content
            if error.code == "UNAUTHENTICATED" and needs_token and not is_token_new:
                client._token = ("", 0.0)
                continue
            if error.problem["retry"] in ("no", "new-id"):
                raise error
            client._leave(url)
            failed.add(url)
            is_slow = type(error) is RingKvError and error.code in ("DEADLINE", "OUTCOME_UNKNOWN")
            if is_slow or failed.issuperset(client.urls):
                self.attempt_s = min(2 * self.attempt_s, max(_ATTEMPT_S, client.timeout / 3))
                failed.clear()
            pause_s = max(_PAUSE_S, error.problem.get("retryAfterMs", 0) / 1000)
            if time.monotonic() + pause_s >= self.deadline:
                raise error
            time.sleep(pause_s)

    def _attempt(
        self,
        url: str,
        method: str,
        path: str,
        data: bytes | None,
        headers: Headers,
        is_stream: bool,
    ) -> tuple[http.client.HTTPResponse, bytes]:
        left_s = max(_PAUSE_S, self.deadline - time.monotonic())
        limit_s = min(left_s, self.attempt_s + len(data or b"") / _UPLOAD_BYTES_PER_S)
        target = urllib.parse.urlsplit(url).path.rstrip("/") + path
        if path != "/v1/login":
            target += f"{'&' if '?' in path else '?'}timeoutMs={int(limit_s * 1000)}"
        connection = self.session.connect(url, self.client._tls, limit_s)
        sock = connection.sock
        sock.settimeout(limit_s + _GRACE_S)
        was_in_doubt = self.is_in_doubt
        self.is_in_doubt |= "RingKV-Operation" in headers
        # A node that refuses a large body responds before it closes the connection.
        with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
            connection.request(method, target, data, headers)
        response = connection.getresponse()
        if is_stream and response.status == 200:
            sock.settimeout(_WATCH_SILENCE_S)
            return response, b""
        content = response.read()
        if response.status != 500 and _is_problem(response):
            self.is_in_doubt = was_in_doubt
        return response, content

    def _log_in(self) -> None:
        start = time.monotonic()
        grant = _parse(self.send("POST", "/v1/login", self.client._login)[1])
        self.client._token = (grant["token"], start + 0.8 * grant["expiresInMs"] / 1000)

    def _next_operation(self) -> Headers:
        session = self.session
        session.sequence += 1
        return {
            "RingKV-Operation": f"{session.client}.{session.sequence}.{self.new_expiry()}",
            "RingKV-Low-Water": str(session.sequence),
        }

    def _resolve(self, headers: Headers, keys: list[Any]) -> str | None:
        """The outcome of an operation, if it can be learned. An aborted one can never commit."""
        if not keys:
            return "aborted"
        if time.monotonic() >= self.deadline:
            return None
        distinct = list({json.dumps(key): key for key in keys}.values())
        body = {"operation": headers["RingKV-Operation"], "keys": distinct}
        try:
            return str(_parse(self.send("POST", f"{self.client.base}/resolve", body)[1])["outcome"])
        except RingKvError:
            return None


def _successor_of(operation: Headers) -> Headers:
    """The id that follows an aborted one. It is derived, so that a repeated call finds it again."""
    aborted = operation["RingKV-Operation"]
    client = hashlib.sha256(aborted.encode()).hexdigest()[:32]
    return {"RingKV-Operation": f"{client}.1.{aborted.rpartition('.')[2]}"}


def _problem(code: str, detail: str) -> Json:
    return {"code": code, "detail": detail, "retry": "same-id"}


def _is_problem(response: http.client.HTTPResponse) -> bool:
    return response.headers.get_content_type() == "application/problem+json"


def _problem_of(response: http.client.HTTPResponse, content: bytes) -> Json:
    """A proxy sends errors in its own format."""
    if _is_problem(response):
        return dict(_parse(content))
    detail = f"HTTP status {response.status} {response.reason}, which is not from a node"
    if response.status in (408, 429, 502, 503, 504):
        raise ConnectionError(detail)
    return {"code": "INTERNAL", "detail": detail, "retry": "no", "status": response.status}


class _Document:
    """Marks a document that a transaction would otherwise take for a value of another type."""


class _Object(_Document, dict[str, Any]):
    pass


class _Array(_Document, list[Any]):
    pass


class _Integer(_Document, int):
    pass


class _String(_Document, str):
    pass


def _value_of_body(media_type: str, body: bytes) -> Any:
    if media_type == "application/problem+json":
        return None
    if media_type == "application/octet-stream":
        return body
    if media_type == "text/plain":
        return body.decode()
    value = _parse(body)
    if media_type != "application/json":
        return _value_of(value)
    if isinstance(value, dict) and list(value) in (["int"], ["bytes"], ["json"]):
        return _Object(value)
    marked = {list: _Array, int: _Integer, str: _String}.get(type(value))
    return value if marked is None else marked(value)


def _value_of(notation: Any) -> Any:
    """A document keeps its {"json": ...} wrapper."""
    if isinstance(notation, list):
        return [_value_of(element) for element in notation]
    if isinstance(notation, dict) and "int" in notation:
        return int(notation["int"])
    if isinstance(notation, dict) and "bytes" in notation:
        return base64.b64decode(notation["bytes"])
    return notation


def _notation_of(value: Any) -> Any:
    if isinstance(value, _Document):
        return {"json": value}
    if isinstance(value, (bytes, bytearray)):
        return {"bytes": base64.b64encode(value).decode()}
    if isinstance(value, (list, tuple)) and any(isinstance(it, (bytes, bytearray)) for it in value):
        if any(type(it) not in (str, int, bytes, bytearray) for it in value):
            raise TypeError("a list with bytes can hold only strings, integers and bytes")
        return [_notation_of(element) for element in value]
    return value


def _encoded(step: Any) -> Any:
    if not isinstance(step, Mapping):
        return step
    encoded = dict(step)
    for name in _VALUE_MEMBERS:
        # A key or an amount that was read from a document is not one itself.
        if name in step and (name == "value" or not isinstance(step[name], _Document)):
            encoded[name] = _notation_of(step[name])
    return encoded


def _decoded(result: Json) -> Json:
    return {name: _value_of(it) if name in _VALUE_MEMBERS else it for name, it in result.items()}


def _serialize(body: Json) -> bytes:
    # A lone surrogate becomes an escape, which the node rejects.
    text = json.dumps(body, ensure_ascii=False, separators=(",", ":"))
    return text.encode(errors="backslashreplace")


def _parse(text: str | bytes) -> Any:
    return json.loads(text, parse_int=_number_of)


def _number_of(digits: str) -> int | float:
    """In a document, a number beyond 64 bits is a double, even if it has only digits."""
    number = int(digits)
    return number if -(2**63) <= number < 2**63 else float(digits)


def _events(stream: Iterable[bytes]) -> Iterator[dict[str, str]]:
    """Parses server-sent events. An event counts only once its blank line has arrived."""
    event: dict[str, str] = {}
    for line in stream:
        if line == b"\n":
            if "event" in event:
                yield event
            event = {}
        else:
            name, _, value = line.decode(errors="replace").rstrip("\n").partition(": ")
            event[name] = value


def main(urls: list[str]) -> None:
    kv = RingKv(urls)
    start = kv.transact({"then": [{"op": "delete", "key": key} for key in ("py:cart", "py:sum")]})

    # Two devices change the cart that both have read.
    _, context = kv.get("py:cart")
    kv.merge("py:cart", context, {"tea": 1})
    merged = kv.merge("py:cart", context, {"jam": 2})
    print("merge:", merged["outcome"], merged["value"]["json"])

    deposit = {"then": [{"op": "increment", "key": "py:sum", "by": 5}]}
    operation = kv.new_operation()
    kv.transact(deposit, operation)
    print("after a repeated deposit:", kv.transact(deposit, operation)["results"][0]["value"])

    for change in kv.watch("py:cart", start["timestamp"]):
        print("change:", change["key"], change["value"]["json"])
        if change["timestamp"] == merged["timestamp"]:
            break
    kv.close()


if __name__ == "__main__":
    main(sys.argv[1:] or ["http://127.0.0.1:7601"])
