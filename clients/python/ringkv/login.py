"""The credentials of a client: its TLS files, and the token that its threads share."""

from __future__ import annotations

import math
import os
import ssl
import threading
import time
from collections.abc import Callable
from typing import Any, NamedTuple, Union

from .connection import Request, json_request
from .errors import NoResponseError, RingKvError, transient_problem
from .process import PerProcess
from .values import Json

Path = Union[str, os.PathLike[str]]

LOGIN = "/v1/login"
# The part of a token's lifetime after which it is replaced.
_RENEWAL = 0.8


class TlsFiles:
    """A TLS context that can be pickled, because a copy reads the files again."""

    def __init__(self, ca: Path | None, cert: Path | None, key: Path | None) -> None:
        if key is not None and cert is None:
            raise ValueError("key_file needs cert_file")
        self._paths = tuple(path and os.path.abspath(path) for path in (ca, cert, key))
        self.context = ssl.create_default_context(cafile=ca)
        if cert is not None:
            self.context.load_cert_chain(cert, key)

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), self._paths


class Token(NamedTuple):
    text: str
    # The monotonic time at which to replace it.
    renewal: float


class Login:
    """In each process, one thread logs in while the others wait for its result."""

    def __init__(self, user: str, password: str) -> None:
        self._request = json_request(LOGIN, {"user": user, "password": password})
        self._token = Token("", -math.inf)
        # The problem of the last login that a node refused.
        self._refusal: Json | None = None
        self._lock = PerProcess(threading.Semaphore)

    def token(
        self, fetch: Callable[[Request], Json], deadline: float, rejected: Token | None
    ) -> Token:
        """A current token other than the one that a node has `rejected`."""
        earlier_refusal = self._refusal
        if self._is_current(rejected):
            return self._token
        lock = self._lock.get()
        if not lock.acquire(timeout=min(deadline - time.monotonic(), threading.TIMEOUT_MAX)):
            raise NoResponseError(transient_problem("DEADLINE", "no response to the login"))
        try:
            if not self._is_current(rejected):
                # Each waiting thread would repeat a wrong password, until the nodes block the user.
                if self._refusal is not None and self._refusal is not earlier_refusal:
                    raise RingKvError(self._refusal)
                self._renew(fetch)
            return self._token
        finally:
            lock.release()

    def _is_current(self, rejected: Token | None) -> bool:
        return self._token != rejected and time.monotonic() < self._token.renewal

    def _renew(self, fetch: Callable[[Request], Json]) -> None:
        start = time.monotonic()
        try:
            grant = fetch(self._request)
        except RingKvError as error:
            if error.problem["retry"] == "no":
                self._refusal = error.problem
            raise
        self._token = Token(grant["token"], start + _RENEWAL * grant["expiresInMs"] / 1000)
