"""State that threads share, but that a forked child or a copy must not inherit."""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import Any, Generic, TypeVar

T = TypeVar("T")

_forks = 0


def _count_fork() -> None:
    global _forks
    _forks += 1


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_count_fork)


class PerProcess(Generic[T]):
    """An object that each process creates anew. A pickled or deep copy starts empty too."""

    def __init__(self, create: Callable[[], T]) -> None:
        self._create = create
        self._objects: dict[tuple[int, int], T] = {}

    def get(self) -> T:
        # Process ids are reused, and servers written in C can fork without running Python's hooks.
        process = (os.getpid(), _forks)
        for ancestor in set(self._objects) - {process}:
            self._objects.pop(ancestor, None)
        # This takes no lock, which a child could inherit while another thread holds it.
        return self._objects.setdefault(process, self._create())

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self._create,)
