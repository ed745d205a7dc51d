"""The errors of calls. docs/reference/errors.md lists their codes."""

from __future__ import annotations

from typing import Any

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


def transient_problem(code: str, detail: str) -> Json:
    return {"code": code, "detail": detail, "retry": "same-id"}
