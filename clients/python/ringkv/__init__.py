"""The Python client of RingKV, a thin binding of its HTTP API. See docs/guide/python.md.

A call passes through these modules:

    client      has one method for each route, with `values` and `results` for the conversions
    operations  gives a write the id under which it takes effect once
    transport   sends a request to one node after another, with a token from `login`
    connection  exchanges one request and response with one node
"""

import pkgutil

from .client import RingKv
from .errors import NoResponseError, RingKvError
from .results import Conflict, ConflictError, ConflictLog, History, Row, Side
from .values import Key, ValueType
from .watch import Watch

__version__ = "0.18.0"

__all__ = [
    "Conflict",
    "ConflictError",
    "ConflictLog",
    "History",
    "Key",
    "NoResponseError",
    "RingKv",
    "RingKvError",
    "Row",
    "Side",
    "ValueType",
    "Watch",
]

# The gRPC code that protoc generates is `ringkv.v1`, which this package would otherwise hide.
__path__ = pkgutil.extend_path(__path__, __name__)
