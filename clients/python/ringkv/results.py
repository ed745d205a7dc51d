"""What reads and conflicts return. Values are plain data, and times are microseconds since 1970."""

from __future__ import annotations

from dataclasses import dataclass, field, fields
from typing import Any, TypeVar

from .errors import RingKvError
from .values import Json, Key, ValueType, camel_case, decode_result, decode_value, typed_context

T = TypeVar("T")
_SIDES = ("base", "theirs", "mine", "merged")


@dataclass(frozen=True)
class Row:
    """A version of a key. `type` is None if it has no value, or if only keys were requested."""

    key: Key
    value: Any
    type: ValueType | None
    context: str
    timestamp: int | None = None
    expiry: int | None = None
    author: str | None = None
    # Only in a history: the vector clock, and the counter up to which its entries were pruned.
    clock: dict[str, int] | None = None
    clock_dropped: int | None = None


@dataclass(frozen=True)
class History:
    """Versions, newest first. It is `complete` if no older one is retained."""

    rows: list[Row]
    complete: bool


@dataclass(frozen=True)
class Side:
    """One version in a conflict. If it is `truncated`, it has a `preview` in place of a value."""

    _value: Any
    preview: Any
    type: ValueType | None
    timestamp: int
    author: str | None
    clock: dict[str, int]
    clock_dropped: int | None
    truncated: bool
    # If the side has no value because that has expired: when.
    expired_at: int | None = None

    @property
    def value(self) -> Any:
        if self.truncated:
            detail = "the value of this side was cut: show its preview, or read the key"
            raise RingKvError({"code": "ANSWER_TOO_LARGE", "detail": detail, "retry": "no"})
        return self._value


@dataclass(frozen=True)
class Conflict:
    """A write (`mine`) that started from `base` and met `theirs`."""

    key: Key
    reason: str
    base: Side | None
    theirs: Side | None
    mine: Side | None
    # Only the conflict log has these three.
    at: int | None
    outcome: str | None
    merged: Side | None
    # The conflict as the node sent it, with members such as `relation` and `fields`.
    details: Json = field(repr=False)


@dataclass(frozen=True)
class ConflictLog:
    """Conflicts, newest first. The log of the key's shard starts at `since`."""

    conflicts: list[Conflict]
    since: int


class ConflictError(RingKvError):
    """A rejected write, which changed nothing.

    `base`, `theirs` and `mine` are the sides of the first conflict. A failed precondition may
    have none.
    """

    def __init__(self, problem: Json) -> None:
        super().__init__(problem)
        self.conflicts = [conflict_of(each) for each in problem.get("conflicts", [])]
        first = self.conflicts[0] if self.conflicts else None
        self.base = first.base if first else None
        self.theirs = first.theirs if first else None
        self.mine = first.mine if first else None
        if first:
            why = ", ".join(filter(None, [first.reason, first.details.get("cause")]))
            self.args = (f"{self} ({why})",)


def error_of(problem: Json) -> RingKvError:
    return ConflictError(problem) if problem["code"] == "CONFLICT" else RingKvError(problem)


def row_of(row: Json) -> Row:
    member = row.get
    value, kind = decode_value(member("value"))
    return Row(
        decode_value(row["key"])[0],
        value,
        kind,
        typed_context(member("context", ""), value, kind),
        member("timestamp"),
        member("expiry"),
        member("author"),
        member("clock"),
        member("clockDropped"),
    )


def conflict_of(conflict: Json) -> Conflict:
    sides = {name: _side_of(conflict[name]) for name in _SIDES if conflict.get(name)}
    return _build(Conflict, decode_result(conflict), details=conflict, **sides)


def _side_of(side: Json) -> Side:
    value, kind = decode_value(side.get("preview", side.get("value")))
    whole, preview = (None, value) if side["truncated"] else (value, None)
    return _build(Side, side, _value=whole, preview=preview, type=kind)


def _build(kind: type[T], members: Json, **given: Any) -> T:
    """A field that is not given has the member of the same name, or None."""
    names = [each.name for each in fields(kind)]  # type: ignore[arg-type]
    return kind(**{name: given.get(name, members.get(camel_case(name))) for name in names})
