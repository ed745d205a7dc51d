"""Follows a stream of server-sent events, and resumes it on another node when it ends."""

from __future__ import annotations

import contextlib
import http.client
import itertools
import time
from collections.abc import Generator, Iterable, Iterator

from .connection import Connection, Request, ignoring, with_headers
from .errors import NoResponseError, RingKvError, transient_problem
from .results import error_of
from .transport import RECONNECT_S, Call, Transport
from .values import Json, decode_result, parse

# A node sends a comment to an idle watch every 15 s.
_SILENCE_S = 20.0


class Watch(Iterator[Json], contextlib.AbstractContextManager["Watch"]):
    """The data of each event, with its name as `event`, and a `token` that resumes after it."""

    def __init__(
        self, transport: Transport, target: str, timeout_s: float, limit_s: float, is_all: bool
    ) -> None:
        self._connection = Connection()
        self._deadline = time.monotonic() + limit_s
        self._is_all = is_all
        self._source = _follow(transport, self._connection, target, timeout_s, self._deadline)
        self._events: Iterator[Json] = self._source

    def _start(self) -> None:
        """Waits for the first event, so that the watch has every later change."""
        with self._ending_if_closed():
            self._events = itertools.chain(list(itertools.islice(self._source, 1)), self._source)

    def __next__(self) -> Json:
        with self._ending_if_closed():
            for event in self._events:
                if self._connection.aborted.is_set() or time.monotonic() >= self._deadline:
                    break
                if self._is_all or event["event"] in ("put", "delete"):
                    return event
        self.close()
        raise StopIteration

    def close(self) -> None:
        """Ends the iteration, also while another thread waits in it."""
        self._connection.abort()
        # The thread that runs the generator closes the connection itself.
        with contextlib.suppress(ValueError):
            self._source.close()

    def __exit__(self, *_: object) -> None:
        self.close()

    @contextlib.contextmanager
    def _ending_if_closed(self) -> Iterator[None]:
        try:
            yield
        except (RingKvError, ValueError):
            if not self._connection.aborted.is_set():
                raise


def _follow(
    transport: Transport, connection: Connection, target: str, timeout_s: float, deadline: float
) -> Generator[Json, None, None]:
    request, token, pause_s = Request("GET", target), {}, RECONNECT_S
    while True:
        with contextlib.closing(connection):
            stream, _ = Call(transport, connection, timeout_s, deadline).send(
                request, is_stream=True
            )
            connection.silence_s = _SILENCE_S
            with stream, ignoring(OSError, http.client.HTTPException):
                for event in _events(stream):
                    if event.get("retry", "").isdecimal():
                        pause_s = int(event["retry"]) / 1000
                    if "event" not in event:
                        continue
                    data = parse(event["data"])
                    if event["event"] == "failure":
                        # The next request renews credentials that have expired.
                        if data["retry"] == "no" and data["code"] != "UNAUTHENTICATED":
                            raise error_of(data)
                        pause_s = max(pause_s, data.get("retryAfterMs", 0) / 1000)
                        break
                    if "id" in event:
                        request = with_headers(request, {"Last-Event-ID": event["id"]})
                        token = {"token": event["id"]}
                    yield {"event": event["event"], **decode_result(data), **token}
        left_s = deadline - time.monotonic()
        if connection.aborted.is_set() or (token and left_s <= 0):
            return
        transport.leave(connection.url)
        # To end quietly would report that nothing has changed.
        if pause_s >= left_s or connection.aborted.wait(pause_s):
            raise NoResponseError(transient_problem("DEADLINE", "no node serves the watch"))


def _events(stream: Iterable[bytes]) -> Iterator[dict[str, str]]:
    """An event counts only once its blank line has arrived."""
    event: dict[str, str] = {}
    for line in stream:
        if line == b"\n":
            yield event
            event = {}
        else:
            name, _, value = line.decode(errors="replace").rstrip("\n").partition(": ")
            event[name] = value
