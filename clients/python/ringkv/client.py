"""One method for each data route of docs/reference/http.md.

A keyword is the route's parameter of the same name, in snake case. The node validates it.
"""

from __future__ import annotations

import contextlib
import math
import ssl
import urllib.parse
import weakref
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Literal

from . import values
from .connection import Headers, Request, json_request, with_headers
from .login import Login, Path, TlsFiles
from .operations import TIMEOUT_S_MAX, OperationIds, Write, single_id
from .process import PerProcess
from .query import QueryIteration
from .results import ConflictLog, History, Row, conflict_of, row_of
from .transport import Transport
from .values import Json, Key, ValueType
from .watch import Watch

Consistency = Literal["strict", "snapshot", "stale"]
Policy = Literal["auto", "lww", "abort", "text"]

# The default time limit of a call, with all its attempts.
TIMEOUT_S = 30
_PAGE_ROWS = 1000
_TIMES = ("timestamp", "expiry")
_READS = ("get", "length", "range")
_KEY_PARAMETERS = ("key", "prefix", "start", "end", "after", "partition", "partition_of")
_JSON_PARAMETERS = ("equals", "gt", "gte", "lt", "lte")


class RingKv(contextlib.AbstractContextManager["RingKv"]):
    """A client that threads and forked processes may share.

    For https URLs, give either the paths of PEM files or a `tls` context. Only a client without
    such a context can be pickled. `timeout` limits each call, in seconds.
    """

    def __init__(
        self,
        urls: Iterable[str],
        keyspace: str = "default",
        *,
        tls: ssl.SSLContext | None = None,
        ca_file: Path | None = None,
        cert_file: Path | None = None,
        key_file: Path | None = None,
        user: str | None = None,
        password: str | None = None,
        timeout: float | None = None,
    ) -> None:
        has_files = (ca_file, cert_file, key_file) != (None, None, None)
        if has_files and tls is not None:
            raise ValueError("give either tls or the paths of files")
        if (user is None) != (password is None):
            raise ValueError("give both user and password, or neither")
        if timeout is not None and not 0 < timeout <= TIMEOUT_S_MAX:
            raise ValueError(f"timeout must be above 0 and at most {TIMEOUT_S_MAX} seconds")
        self._base = f"/v1/keyspaces/{urllib.parse.quote(keyspace, safe='')}"
        self.timeout = TIMEOUT_S if timeout is None else timeout
        self._ids = OperationIds()
        self._watches: PerProcess[weakref.WeakSet[Watch]] = PerProcess(weakref.WeakSet)
        self._transport = Transport(
            [urls] if isinstance(urls, str) else list(urls),
            TlsFiles(ca_file, cert_file, key_file) if has_files else tls,
            None if user is None or password is None else Login(user, password),
        )

    def read(
        self,
        key: Key,
        *,
        at: int | None = None,
        consistency: Consistency | None = None,
        max_staleness_ms: int | None = None,
        min_timestamp: int | None = None,
    ) -> Row:
        """Reads a key. If it has no value, the row has no type, but a context for `merge`."""
        request = Request("GET", self._key_target("keys", **_arguments(locals())))
        with self._transport.call(self.timeout) as call:
            response, body = call.send(request, accepted="NOT_FOUND")
        headers = response.headers
        row: Json = {name: int(headers.get(f"RingKV-{name}", 0)) or None for name in _TIMES}
        if response.status == 200:
            row["value"] = values.notation_of(headers.get_content_type(), body)
        context = headers.get("RingKV-Context", "")
        return row_of({**row, "key": values.encode_key(key), "context": context})

    def get(self, key: Key) -> tuple[Any, str]:
        """Returns the value and the context of `read`."""
        row = self.read(key)
        return row.value, row.context

    def put(
        self,
        key: Key,
        value: Any,
        *,
        type: ValueType | None = None,
        ttl_ms: int | None = None,
        if_match: str | None = None,
        if_absent: bool = False,
        actor: str | None = None,
        operation: Headers | None = None,
    ) -> Json:
        """Overwrites a value and its TTL. `type="json"` stores any JSON data as a document."""
        target = self._key_target("keys", key, ttl_ms=ttl_ms, actor=actor)
        sent = values.encode_value(value, type, if_match)
        request = json_request(target, sent, "PUT", values.NOTATION_TYPE)
        return self._write_key(key, _guarded(request, if_match, if_absent), operation, sent)

    def delete(
        self,
        key: Key,
        *,
        if_match: str | None = None,
        actor: str | None = None,
        operation: Headers | None = None,
    ) -> Json:
        """Deletes a key."""
        request = Request("DELETE", self._key_target("keys", key, actor=actor))
        return self._write_key(key, _guarded(request, if_match), operation)

    def patch(
        self,
        key: Key,
        patch: Json | Sequence[Json],
        *,
        if_exists: bool = False,
        if_match: str | None = None,
        if_absent: bool = False,
        actor: str | None = None,
        operation: Headers | None = None,
    ) -> Json:
        """Changes parts of a document. A dict is a JSON Merge Patch, and a list a JSON Patch."""
        if not isinstance(patch, (dict, list, tuple)):
            raise TypeError(f"a patch must be a dict or a list, not {type(patch).__name__}")
        kind = "merge-patch" if isinstance(patch, dict) else "json-patch"
        target = self._key_target("keys", key, if_exists=if_exists, actor=actor)
        request = json_request(target, patch, "PATCH", f"application/{kind}+json")
        return self._write_key(key, _guarded(request, if_match, if_absent), operation)

    def merge(
        self,
        key: Key,
        context: str,
        document: Any,
        rules: Mapping[str, str] | None = None,
        operation: Headers | None = None,
        *,
        type: ValueType | None = None,
        ttl_ms: int | None = None,
        on_conflict: Policy | None = None,
        actor: str | None = None,
    ) -> Json:
        """Writes a value that is based on a read, and merges it with the changes since."""
        body = {
            "context": values.bare_context(context),
            "value": values.encode_value(document, type, context),
            "merge": dict(rules) if rules else None,
            "onConflict": on_conflict,
            "ttlMs": ttl_ms,
        }
        given = {name: member for name, member in body.items() if member is not None}
        request = json_request(self._key_target("merge", key, actor=actor), given)
        return self._write_key(key, request, operation, body["value"])

    def transact(self, transaction: Mapping[str, Any], operation: Headers | None = None) -> Json:
        """Runs a one-shot transaction. It is repeated if it loses to another one."""
        body = dict(transaction)
        steps: list[Json] = []
        for name in ("if", "then", "else"):
            if isinstance(body.get(name), (list, tuple)):
                body[name] = [values.encode_step(step) for step in body[name]]
                steps += body[name]
        request = json_request(self._target("txn"), body)
        may_write = any(step.get("op", "get") not in _READS for step in steps)
        write = Write(request, steps if may_write else [], self._target("resolve"), body)
        response = self._write(write, operation)
        if response["results"]:
            ran = zip(response["results"], body["then" if response["succeeded"] else "else"])
            response["results"] = [values.decode_result(it, step.get("value")) for it, step in ran]
        return response

    def scan(
        self,
        prefix: Key | None = None,
        *,
        collection: str | None = None,
        start: Key | None = None,
        end: Key | None = None,
        after: Key | None = None,
        partition: Key | None = None,
        partition_of: Key | None = None,
        reverse: bool = False,
        keys_only: bool = False,
        limit: int | None = None,
        page_size: int = _PAGE_ROWS,
        at: int | None = None,
        consistency: Consistency | None = None,
        max_staleness_ms: int | None = None,
        min_timestamp: int | None = None,
    ) -> Iterator[Row]:
        """Yields at most `limit` rows of one snapshot, in key order."""
        return self._rows("scan", **_arguments(locals()))

    def query(
        self,
        collection: str,
        index: str,
        *,
        equals: Sequence[Any] | None = None,
        gt: Any = None,
        gte: Any = None,
        lt: Any = None,
        lte: Any = None,
        starts_with: str | None = None,
        partition: Key | None = None,
        reverse: bool = False,
        keys_only: bool = False,
        limit: int | None = None,
        page_size: int = _PAGE_ROWS,
        at: int | None = None,
        min_timestamp: int | None = None,
    ) -> Iterator[Row]:
        """Yields at most `limit` documents of a collection, in the order of an index.

        Each comes at most once, and every one that matched throughout does. One that a write has
        moved behind the loop comes at the end. With `at`, all are of that one snapshot.
        """
        selection = _arguments(locals(), "limit", "page_size")
        if at is not None:
            return self._rows("query", limit, page_size, **selection)

        def fetch(**page: Any) -> Json:
            return self._fetch(self._target("query", **{**selection, **page}))

        return QueryIteration(fetch, self.read, keys_only).rows(limit, page_size)

    def count(
        self,
        prefix: Key | None = None,
        *,
        collection: str | None = None,
        index: str | None = None,
        equals: Sequence[Any] | None = None,
        gt: Any = None,
        gte: Any = None,
        lt: Any = None,
        lte: Any = None,
        starts_with: str | None = None,
        partition: Key | None = None,
        limit: int | None = None,
        min_timestamp: int | None = None,
    ) -> int:
        """Counts the keys of a prefix or collection, or the documents that a query selects."""
        selection = _arguments(locals())
        part: Json = {}
        while "count" not in part or "cursor" in part:
            target = self._target("count", **selection, partial=True, cursor=part.get("cursor"))
            part = self._fetch(target)
        return int(part["count"])

    def history(self, key: Key, *, limit: int | None = None, at: int | None = None) -> History:
        """Returns the retained versions of a key."""
        found = self._fetch(self._key_target("history", key, limit=limit, at=at))
        return History([row_of(row) for row in found["rows"]], found["complete"])

    def conflicts(
        self, key: Key, *, limit: int | None = None, at: int | None = None
    ) -> ConflictLog:
        """Returns the recent conflicts of a key."""
        found = self._fetch(self._key_target("conflicts", key, limit=limit, at=at))
        return ConflictLog([conflict_of(each) for each in found["conflicts"]], found["since"])

    def watch(
        self,
        prefix: Key | None = None,
        after: int | None = None,
        *,
        key: Key | None = None,
        collection: str | None = None,
        start: Key | None = None,
        end: Key | None = None,
        partition: Key | None = None,
        partition_of: Key | None = None,
        initial: bool = False,
        token: str | None = None,
        progress_interval_ms: int | None = None,
        all_events: bool = False,
        timeout: float = math.inf,
    ) -> Watch:
        """Yields the changes after a timestamp or token, or from now on, for `timeout` seconds.

        With `all_events` it also yields `progress` and `synced` events.
        """
        selection = _arguments(locals(), "after", "all_events", "timeout")
        if not timeout > 0:
            raise ValueError("timeout must be above 0 seconds")
        target = self._target("watch", **selection, from_=after)
        watch = Watch(self._transport, target, self.timeout, timeout, all_events)
        self._watches.get().add(watch)
        if after is None and token is None and not initial:
            watch._start()
        return watch

    def new_operation(self) -> Headers:
        """An id under which one write takes effect once, however often it is sent."""
        with self._transport.call(self.timeout) as call:
            return single_id(call)

    def close(self) -> None:
        """Ends the watches, and closes the idle connections. A later call opens a new one."""
        with contextlib.suppress(KeyError):
            while True:
                self._watches.get().pop().close()
        self._transport.close()

    def __exit__(self, *_: object) -> None:
        self.close()

    def _rows(
        self, route: str, limit: int | None, page_size: int, **parameters: Any
    ) -> Iterator[Row]:
        cursor = None
        while limit != 0:
            size = page_size if limit is None else min(page_size, limit)
            page = self._fetch(self._target(route, **parameters, limit=size, cursor=cursor))
            yield from map(row_of, page["rows"])
            if (cursor := page["cursor"]) is None:
                return
            if limit is not None:
                limit -= len(page["rows"])

    def _fetch(self, target: str) -> Json:
        with self._transport.call(self.timeout) as call:
            return call.fetch(Request("GET", target))

    def _write_key(
        self, key: Key, request: Request, operation: Headers | None, sent: Any = None
    ) -> Json:
        write = Write(request, [{"key": values.encode_key(key)}], self._target("resolve"))
        return values.decode_result(self._write(write, operation), sent)

    def _write(self, write: Write, operation: Headers | None) -> Json:
        with self._transport.call(self.timeout) as call:
            return self._ids.apply(call, write, operation)

    def _key_target(self, route: str, key: Key, **parameters: Any) -> str:
        """Unlike an optional parameter, this key is refused if it is None."""
        return self._target(route, key=values.key_bytes(key), **parameters)

    def _target(self, route: str, **parameters: Any) -> str:
        """Keys go into the query, because proxies rewrite paths. None is an absent parameter."""
        query = {}
        for name, given in parameters.items():
            if given is None:
                continue
            if name in _KEY_PARAMETERS:
                text = values.key_bytes(given)
            elif name in _JSON_PARAMETERS or isinstance(given, int):
                text = values.serialize(given)
            else:
                text = str.encode(given if isinstance(given, str) else str(given))
            query[values.camel_case(name)] = text
        return f"{self._base}/{route}?{urllib.parse.urlencode(query)}".rstrip("?")


def _arguments(variables: Json, *omitted: str) -> Json:
    """The arguments of a method, given its `locals()` before it has assigned any."""
    names = [name for name in variables if name[0] != "_" and name not in ("self", *omitted)]
    return {name: variables[name] for name in names}


def _guarded(request: Request, if_match: str | None, if_absent: bool = False) -> Request:
    headers = {"If-None-Match": "*"} if if_absent else {}
    if if_match is not None:
        headers["If-Match"] = "*" if if_match == "*" else f'"{values.bare_context(if_match)}"'
    return with_headers(request, headers)
