"""An example of the `ringkv` package (docs/guide/python.md), which needs no installation:

    python3 examples/python/http_client.py http://127.0.0.1:7601 http://127.0.0.1:7602

Programs of releases 0.13.0 and 0.14.0 import their client from this module, so it keeps their
names. New programs install the package, and use `from ringkv import RingKv`.
"""

from __future__ import annotations

import functools
import importlib.util
import secrets
import sys
import urllib.request
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING, Any, Union


def _load_package() -> Any:
    """The installed package, or else the one that is shipped with this file.

    The latter gets a private name, since a program may have its own module `ringkv`, such as the
    gRPC code that protoc generates.
    """
    found = importlib.util.find_spec("ringkv")
    if found and found.origin and Path(found.origin).with_name("operations.py").exists():
        return importlib.import_module("ringkv")
    source = Path(__file__).resolve().parent.parent.parent / "clients/python/ringkv/__init__.py"
    spec = importlib.util.spec_from_file_location(f"{__name__}._ringkv", source)
    if not (source.exists() and spec and spec.loader):
        raise ImportError(
            "a copy of http_client.py needs the package: pip install ./clients/python"
        )
    package = sys.modules[spec.name] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(package)
    return package


if TYPE_CHECKING:
    import ringkv
else:
    ringkv = _load_package()

Key = Union[str, bytes]
Json = dict[str, Any]
Headers = dict[str, str]
RingKvError = ringkv.RingKvError
NoResponseError = ringkv.NoResponseError
ConflictError = ringkv.ConflictError

# A program may assign these two before it creates a client.
TIMEOUT_S = ringkv.client.TIMEOUT_S
OPERATION_MICROS = ringkv.operations.OPERATION_MICROS


class RingKv(ringkv.RingKv):
    """The client of the package, with what only the earlier releases offered."""

    def __init__(self, urls: Iterable[str], keyspace: str = "default", **options: Any) -> None:
        if options.get("timeout") is None:
            options["timeout"] = min(TIMEOUT_S, ringkv.operations.TIMEOUT_S_MAX)
        super().__init__(urls, keyspace, **options)
        self._ids.lifetime_micros = OPERATION_MICROS
        # A program of 0.13.0 can send its own requests with these and `opener`.
        self.client = secrets.token_hex(16)
        self.sequence = 0

    @functools.cached_property
    def opener(self) -> urllib.request.OpenerDirector:
        return urllib.request.build_opener(urllib.request.ProxyHandler({}))

    @staticmethod
    def _key_bytes(key: object) -> bytes:
        """A key of another type, such as a number or a UUID, is its text."""
        is_text = not isinstance(key, (str, bytes, bytearray, memoryview, type(None)))
        return ringkv.values.key_bytes(str(key) if is_text else key)

    # These two calls take None for its text too. A transaction never did.
    def get(self, key: Key | None) -> tuple[Any, str]:
        return super().get("None" if key is None else key)

    def merge(self, key: Key | None, *arguments: Any, **options: Any) -> Json:
        return super().merge("None" if key is None else key, *arguments, **options)


def main(urls: list[str]) -> None:
    kv = RingKv(urls)
    start = kv.transact({"then": [{"op": "delete", "key": key} for key in ("py:cart", "py:sum")]})

    # Two devices change the cart that both have read.
    _, context = kv.get("py:cart")
    kv.merge("py:cart", context, {"tea": 1})
    merged = kv.merge("py:cart", context, {"jam": 2})
    print("merge:", merged["outcome"], merged["value"]["json"])

    deposit = {"then": [{"op": "increment", "key": "py:sum", "by": 5}]}
    operation = kv.new_operation()
    kv.transact(deposit, operation)
    print("after a repeated deposit:", kv.transact(deposit, operation)["results"][0]["value"])

    for change in kv.watch("py:cart", start["timestamp"]):
        print("change:", change["key"], change["value"]["json"])
        if change["timestamp"] == merged["timestamp"]:
            break
    kv.close()


if __name__ == "__main__":
    main(sys.argv[1:] or ["http://127.0.0.1:7601"])
