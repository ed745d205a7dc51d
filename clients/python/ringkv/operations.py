"""Applies a write at most once, by the rules of docs/reference/http.md "Retries".

1. The write gets an operation id, and every attempt carries it. Nodes apply an id once.
2. An error describes only its own attempt. If an earlier one had no response, the client resolves
   the id, which commits or aborts it for good, before it reports a failure.
3. After RETRY, the id is aborted, and the write runs again under the next one.
"""

from __future__ import annotations

import hashlib
import json
import math
import secrets
import time
from dataclasses import dataclass

from .connection import Headers, Request, json_request, with_headers
from .errors import NoResponseError, RingKvError, transient_problem
from .process import PerProcess
from .transport import Call
from .values import Json

# The least lifetime of an operation id.
_LIFETIME_MICROS = 60_000_000
# An id lives for two time limits, and nodes allow it ten minutes.
TIMEOUT_S_MAX = 270
# A sequence that has been idle for longer is not continued.
_IDLE_S = 10


@dataclass(frozen=True)
class Write:
    request: Request
    # The steps by whose keys its outcome is resolved. It has none if it writes nothing.
    steps: list[Json]
    resolve_target: str
    # The body of a transaction, which reserves its keys after RETRY.
    transaction: Json | None = None


class OperationIds:
    """Sequences of ids. Each serves one call at a time, so its last id is its low-water mark."""

    def __init__(self) -> None:
        # The client id, next number and last wall time of each sequence that no call is using.
        self._idle: PerProcess[list[tuple[str, int, float]]] = PerProcess(list)

    def apply(self, call: Call, write: Write, operation: Headers | None) -> Json:
        """After an error the sequence ends, since its next id would erase an unknown outcome."""
        if operation:
            return _apply_once(call, write, operation)
        idle = self._idle.get()
        try:
            client, sequence, used = idle.pop()
        except IndexError:
            used = -math.inf
        # Every machine that was restored from one snapshot would continue the same sequence.
        if abs(time.time() - used) > _IDLE_S:
            client, sequence = secrets.token_hex(16), 1
        id_text = f"{client}.{sequence}.{_expiry(call)}"
        headers = {"RingKV-Operation": id_text, "RingKV-Low-Water": str(sequence)}
        result = _apply_once(call, write, headers)
        idle.append((client, sequence + 1, time.time()))
        return result


def single_id(call: Call) -> Headers:
    """An id outside every sequence, whose outcome no later write erases."""
    return {"RingKV-Operation": f"{secrets.token_hex(16)}.1.{_expiry(call)}"}


def _expiry(call: Call) -> int:
    """An id expires by the cluster's clock, not by this machine's."""
    return call.cluster_time() + max(_LIFETIME_MICROS, int(2 * call.timeout_s * 1e6))


def _apply_once(call: Call, write: Write, first: Headers) -> Json:
    request, operation = write.request, first
    while True:
        try:
            return call.fetch(with_headers(request, operation))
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
        if write.transaction is not None:
            request = json_request(request.target, {**write.transaction, "lock": True})


def _is_invalid(error: RingKvError) -> bool:
    """Status 408 means that only this copy of the request arrived too slowly."""
    return error.code == "INVALID_ARGUMENT" and error.problem.get("status") != 408


def _resolve(call: Call, write: Write, operation: Headers) -> str | None:
    """The outcome of an operation, if it can be learned. An aborted one can never commit."""
    if not write.steps:
        return "aborted"
    if call.left_s <= 0:
        return None
    keys = [{name: it[name] for name in ("keyspace", "key") if name in it} for it in write.steps]
    distinct = list({json.dumps(key): key for key in keys}.values())
    body = {"operation": operation["RingKV-Operation"], "keys": distinct}
    try:
        return str(call.fetch(json_request(write.resolve_target, body))["outcome"])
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
