"""The errors of calls. docs/reference/errors.md lists their codes."""

from __future__ import annotations

from typing import Any

from .results import conflict_of
from .values import Json


class RingKvError(Exception):
    """A failed call. `problem` has the details of its `code`.

    After OUTCOME_UNKNOWN, repeating the write with `operation` applies it at most once.
    """

    def __init__(self, problem: Json) -> None:
        super().__init__(f"{problem['code']}: {problem['detail']}")
        self.code: str = problem["code"]
        self.problem = problem
        self.operation: dict[str, str] | None = None

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.problem,), self.__dict__


class NoResponseError(RingKvError, OSError):
    """The last node that was tried did not respond."""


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


class RingKvWarning(UserWarning):
    """A node reports that a read probably does not select what was meant."""


def error_of(problem: Json) -> RingKvError:
    return ConflictError(problem) if problem["code"] == "CONFLICT" else RingKvError(problem)


def transient_problem(code: str, detail: str) -> Json:
    return {"code": code, "detail": detail, "retry": "same-id"}
