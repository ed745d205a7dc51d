"""Reads all results of a query, as docs/reference/http.md "Read all results" describes.

The pages are read at new timestamps, so a write can move a document across the cursor. One that
moves ahead is skipped if it was returned, or did not exist at the first page. One that moves behind
is found by a listing of the keys in one snapshot, and comes last.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Iterator
from typing import Any

from .errors import RingKvError
from .results import Row, row_of
from .values import Json, Key

# The rows of a listing's page. Other pages grow to it while skipping, to outrun the writers.
_PAGE_ROWS_MAX = 10_000


class QueryIteration:
    """`fetch` requests a page of the query with more parameters, and `read` is that of a client."""

    def __init__(self, fetch: Callable[..., Json], read: Callable[..., Row], keys_only: bool):
        self._fetch = fetch
        self._read = read
        self._keys_only = keys_only
        self._seen: set[Key] = set()
        self._started_at = 0
        # The timestamp of the last page.
        self._read_at = 0
        # Whether the nodes leave out the documents that were created since the first page.
        self._omits_created = True
        # Once they do not: the only written keys that may still come.
        self._remaining: set[Key] | None = None

    def rows(self, limit: int | None, page_size: int) -> Iterator[Row]:
        if limit == 0:
            return

        def wanted() -> int:
            return page_size if limit is None else min(page_size, limit - len(self._seen))

        for row in self._all(wanted):
            self._seen.add(row.key)
            yield row
            if len(self._seen) == limit:
                return

    def _all(self, wanted: Callable[[], int]) -> Iterator[Row]:
        cursor, skipped = None, 0
        while True:
            size = max(wanted(), min(2 * skipped, _PAGE_ROWS_MAX))
            page = self._page(limit=size, cursor=cursor, keys_only=self._keys_only)
            self._started_at = self._started_at or page["readAt"]
            rows = self._unseen(page)
            is_unbounded = not self._omits_created and self._remaining is None
            if is_unbounded and any(map(self._is_written, rows)):
                self._remaining = {row.key for row, _ in self._listing()}
            skipped = len(page["rows"]) - len(rows)
            yield from rows
            if (cursor := page["cursor"]) is None:
                break
        if self._read_at != self._started_at:
            yield from self._late_rows()

    def _late_rows(self) -> Iterator[Row]:
        late = [(row, at) for row, at in self._listing() if self._is_written(row)]
        self._remaining = {row.key for row, _ in late}
        for place, (row, at) in enumerate(late):
            try:
                found = row if self._keys_only else self._read(row.key, at=at)
            except RingKvError as error:
                if error.code != "SNAPSHOT_TOO_OLD" or place == 0:
                    raise
                # The loop has outlasted the snapshot of the listing.
                yield from self._late_rows()
                return
            if found.timestamp == row.timestamp and row.key not in self._seen:
                yield dataclasses.replace(found, author=row.author)

    def _listing(self) -> Iterator[tuple[Row, int]]:
        """The unseen matches of one new snapshot, without values, and its timestamp."""
        time: Json = {"min_timestamp": self._read_at}
        cursor = None
        while True:
            page = self._page(limit=_PAGE_ROWS_MAX, cursor=cursor, keys_only=True, **time)
            time = {"min_timestamp": None, "at": page["readAt"]}
            yield from ((row, page["readAt"]) for row in self._unseen(page))
            if (cursor := page["cursor"]) is None:
                return

    def _page(self, **parameters: Any) -> Json:
        existing_at = self._started_at if self._omits_created else 0
        try:
            page = self._fetch(**parameters, existing_at=existing_at or None)
        except RingKvError as error:
            if not existing_at or error.code != "SNAPSHOT_TOO_OLD":
                raise
            self._omits_created = False
            return self._page(**parameters)
        self._read_at = page["readAt"]
        return page

    def _unseen(self, page: Json) -> list[Row]:
        remaining = self._remaining
        return [
            row
            for row in map(row_of, page["rows"])
            if row.key not in self._seen
            and (remaining is None or row.key in remaining or not self._is_written(row))
        ]

    def _is_written(self, row: Row) -> bool:
        return (row.timestamp or 0) > self._started_at
