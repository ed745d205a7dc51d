"""Applies a write at most once, by the rules of docs/reference/http.md "Retries".

1. The write gets an operation id, and every attempt carries it. Nodes apply an id once.
2. An error describes only its own attempt. If an earlier one had no response, the client resolves
   the id, which commits or aborts it for good, before it reports a failure.
3. After RETRY, the id is aborted, and the write runs again under the next one.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import secrets
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from .connection import Headers, Request
from .errors import NoResponseError, RingKvError, transient_problem
from .process import PerProcess
from .transport import Call, json_request, with_headers
from .values import Json, parse

# The least lifetime of an operation id.
_LIFETIME_MICROS = 60_000_000
# An id lives for two time limits, and nodes allow it ten minutes.
TIMEOUT_S_MAX = 270


@dataclass(frozen=True)
class Write:
    request: Request
    # The keys by which its outcome is resolved. It has none if it writes nothing.
    keys: list[Json]
    resolve_target: str
    # Creates the request that replaces it after RETRY.
    on_retry: Callable[[], Request] | None = None


class OperationIds:
    """Sequences of ids. Each serves one call at a time, so its last id is its low-water mark."""

    def __init__(self) -> None:
        # The client id and last sequence number of each sequence that no call is using.
        self._idle: PerProcess[list[tuple[str, int]]] = PerProcess(list)

    @contextlib.contextmanager
    def next(self, call: Call) -> Iterator[Headers]:
        """After an error the sequence ends, since its next id would erase an unknown outcome."""
        idle = self._idle.get()
        try:
            client, sequence = idle.pop()
        except IndexError:
            client, sequence = secrets.token_hex(16), 0
        sequence += 1
        yield {
            "RingKV-Operation": f"{client}.{sequence}.{_expiry(call)}",
            "RingKV-Low-Water": str(sequence),
        }
        idle.append((client, sequence))


def single_id(call: Call) -> Headers:
    """An id outside every sequence, whose outcome no later write erases."""
    return {"RingKV-Operation": f"{secrets.token_hex(16)}.1.{_expiry(call)}"}


def _expiry(call: Call) -> int:
    """An id expires by the cluster's clock, not by this machine's."""
    return call.cluster_time() + max(_LIFETIME_MICROS, int(2 * call.timeout_s * 1e6))


def apply_once(call: Call, write: Write, first: Headers) -> Json:
    request, operation = write.request, first
    while True:
        try:
            return dict(parse(call.send(with_headers(request, operation))[1]))
        except RingKvError as error:
            is_lost = error.code == "RETRY"
            # An error describes only its own attempt, unless the request itself is invalid.
            is_open = call.is_in_doubt and not _is_invalid(error)
            outcome = _resolve(call, write, operation) if is_lost or is_open else None
            if outcome == "committed" and error.problem["retry"] != "no":
                call.is_in_doubt = True
                continue
            if is_open and outcome != "aborted":
                raise _unknown_outcome(error, first) from error
            if not is_lost or outcome != "aborted" or call.left_s <= 0:
                raise
        call.is_in_doubt = False
        operation = _successor_of(operation)
        if write.on_retry is not None:
            request = write.on_retry()


def _is_invalid(error: RingKvError) -> bool:
    """Status 408 means that only this copy of the request arrived too slowly."""
    return error.code == "INVALID_ARGUMENT" and error.problem.get("status") != 408


def _resolve(call: Call, write: Write, operation: Headers) -> str | None:
    """The outcome of an operation, if it can be learned. An aborted one can never commit."""
    if not write.keys:
        return "aborted"
    if call.left_s <= 0:
        return None
    distinct = list({json.dumps(key): key for key in write.keys}.values())
    body = {"operation": operation["RingKV-Operation"], "keys": distinct}
    try:
        return str(parse(call.send(json_request(write.resolve_target, body))[1])["outcome"])
    except RingKvError:
        return None


def _unknown_outcome(cause: RingKvError, operation: Headers) -> RingKvError:
    kind = NoResponseError if isinstance(cause, NoResponseError) else RingKvError
    error = kind(transient_problem("OUTCOME_UNKNOWN", f"the write may be applied ({cause})"))
    error.operation = operation
    return error


def _successor_of(operation: Headers) -> Headers:
    """The id that follows an aborted one. It is derived, so that a repeated call finds it again."""
    aborted = operation["RingKV-Operation"]
    client = hashlib.sha256(aborted.encode()).hexdigest()[:32]
    return {"RingKV-Operation": f"{client}.1.{aborted.rpartition('.')[2]}"}
