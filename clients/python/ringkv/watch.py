"""Follows a stream of server-sent events, and resumes it on another node when it ends."""

from __future__ import annotations

import contextlib
import math
import time
from collections.abc import Iterable, Iterator

from .connection import Connection, Request
from .errors import error_of
from .transport import NETWORK_ERRORS, PAUSE_S, Call, Transport, with_headers
from .values import Json, decode_result, parse

# A node sends a comment to an idle watch every 15 s.
_SILENCE_S = 20.0


def follow(transport: Transport, target: str, timeout_s: float) -> Iterator[Json]:
    """Yields the data of each event, with its name as `event` and any id as `token`."""
    request = Request("GET", target)
    while True:
        with contextlib.closing(Connection()) as connection:
            call = Call(transport, connection, timeout_s, deadline=math.inf)
            stream, _ = call.send(request, is_stream=True)
            connection.silence_s = _SILENCE_S
            with stream, contextlib.suppress(*NETWORK_ERRORS):
                for event in _events(stream):
                    data = parse(event["data"])
                    if event["event"] == "failure":
                        # The next request renews credentials that have expired.
                        if data["retry"] == "no" and data["code"] != "UNAUTHENTICATED":
                            raise error_of(data)
                        break
                    if "id" in event:
                        request = with_headers(request, {"Last-Event-ID": event["id"]})
                        data["token"] = event["id"]
                    yield {"event": event["event"], **decode_result(data)}
            transport.leave(connection.url)
        time.sleep(PAUSE_S)


def changes_of(events: Iterable[Json]) -> Iterator[Json]:
    for event in events:
        if event["event"] in ("put", "delete"):
            yield {name: it for name, it in event.items() if name not in ("event", "token")}


def _events(stream: Iterable[bytes]) -> Iterator[dict[str, str]]:
    """An event counts only once its blank line has arrived."""
    event: dict[str, str] = {}
    for line in stream:
        if line == b"\n":
            if "event" in event:
                yield event
            event = {}
        else:
            name, _, value = line.decode(errors="replace").rstrip("\n").partition(": ")
            event[name] = value
