"""Converts keys and values to and from the notation of docs/reference/http.md "Values".

Plain data does not show that a list, a string or an integer is a document. The context of such a
document therefore has a suffix, by which a write that is based on it keeps the type.
"""

from __future__ import annotations

import base64
import datetime
import functools
import json
import re
from collections.abc import Mapping
from typing import Any, Literal, Union

Key = Union[str, bytes]
Json = dict[str, Any]
ValueType = Literal["string", "int", "bytes", "list", "json"]

NOTATION_TYPE = "application/vnd.ringkv.value+json"

_BYTES = (bytes, bytearray, memoryview)
_DOCUMENT_SUFFIX = ".json"


def key_bytes(key: object) -> bytes:
    """The bytes of a key. A member of a `str` enum stands for its value, not for its name."""
    if isinstance(key, str):
        return str.encode(key)
    if isinstance(key, _BYTES):
        return bytes(key)
    raise TypeError(f"a key must be str or bytes, not {type(key).__name__}")


def encode_key(key: object) -> Any:
    try:
        return key_bytes(key).decode()
    except UnicodeDecodeError:
        return _encode_scalars(key)


def encode_value(value: Any, wanted: ValueType | None, context: str | None = None) -> Any:
    """The notation of plain data. A dict is a document, even if it looks like the notation."""
    if wanted is None and context is not None and context.endswith(_DOCUMENT_SUFFIX):
        wanted = "json"
    if value is None and wanted != "json":
        raise TypeError('None is not a value: delete the key, or pass type="json" to store null')
    actual = _type_of(value)
    if (wanted or actual) == "json":
        return {"json": value}
    if wanted not in (None, actual):
        raise TypeError(f"type is {wanted!r}, but the value has the type {actual!r}")
    return _encode_scalars(value)


def decode_value(notation: Any) -> tuple[Any, ValueType | None]:
    """Plain data and its type. Both are None if there is no value."""
    if isinstance(notation, str):
        return notation, "string"
    if notation is None:
        return None, None
    if isinstance(notation, dict) and "json" in notation:
        return notation["json"], "json"
    value = _decode_scalars(notation)
    return value, _type_of(value)


def notation_of(media_type: str, body: bytes) -> Any:
    """The value in the response to a get."""
    if media_type == "application/octet-stream":
        return body
    if media_type == "text/plain":
        return body.decode()
    return {"json": parse(body)} if media_type == "application/json" else parse(body)


def typed_context(context: str, value: Any, kind: ValueType | None) -> str:
    needs_suffix = context and kind == "json" and not isinstance(value, dict)
    return context + _DOCUMENT_SUFFIX if needs_suffix else context


def bare_context(context: str) -> str:
    return str.removesuffix(context, _DOCUMENT_SUFFIX)


def encode_step(step: Any) -> Json:
    """A condition or operation of a transaction."""
    if not isinstance(step, Mapping):
        raise TypeError(f"a condition or operation must be a dict, not {type(step).__name__}")
    encoded = {**step, "key": encode_key(step.get("key"))}
    if "value" in step:
        wanted = encoded.pop("type", None)
        encoded["value"] = encode_value(step["value"], wanted, step.get("context"))
    if "elements" in step:
        encoded["elements"] = encode_value(step["elements"], "list")
    if "context" in step:
        encoded["context"] = bare_context(step["context"])
    # A row without a value has no timestamp, and is current for as long as the key has none.
    if step.get("timestamp", 0) is None and step.get("is", "=") in ("=", "!="):
        del encoded["timestamp"]
        encoded["exists"] = encoded.pop("is", "=") == "!="
    return encoded


def decode_result(result: Json, sent: Any = None) -> Json:
    """A row, a change or the result of an operation. `sent` is the notation that a put sent."""
    decoded = dict(result)
    for name in {"key", "elements"}.intersection(result):
        decoded[name] = decode_value(result[name])[0]
    value, kind = decode_value(result.get("value", sent))
    if "value" in result:
        decoded.update(value=value, type=kind)
    if "context" in result:
        decoded["context"] = typed_context(result["context"], value, kind)
    if "stored" in result:
        decoded["stored"] = decode_result(result["stored"])
    return decoded


@functools.cache
def camel_case(name: str) -> str:
    return re.sub("_(.?)", lambda match: match[1].upper(), name)


def serialize(data: Any) -> bytes:
    # A lone surrogate becomes an escape, which the node rejects.
    return _ENCODER.encode(data).encode(errors="backslashreplace")


def parse(text: str | bytes) -> Any:
    return _DECODER.decode(text if isinstance(text, str) else text.decode())


def _time_text(value: object) -> str:
    if not isinstance(value, datetime.date):
        raise TypeError(f"a document cannot hold a value of the type {type(value).__name__}")
    if not isinstance(value, datetime.datetime):
        return value.isoformat()
    if value.utcoffset() is None:
        raise ValueError("a datetime needs a time zone, such as tzinfo=timezone.utc")
    return value.astimezone(datetime.timezone.utc).isoformat(timespec="microseconds")


def _number_of(digits: str) -> int | float:
    """In a document, a number beyond 64 bits is a double, even if it has only digits."""
    number = int(digits)
    return number if -(2**63) <= number < 2**63 else float(digits)


_ENCODER = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), default=_time_text)
_DECODER = json.JSONDecoder(parse_int=_number_of)


def _type_of(value: Any) -> ValueType:
    if isinstance(value, str):
        return "string"
    if isinstance(value, int) and not isinstance(value, bool):
        return "int"
    if isinstance(value, _BYTES):
        return "bytes"
    if isinstance(value, (list, tuple)) and all(map(_is_scalar, value)):
        return "list"
    return "json"


def _is_scalar(value: Any) -> bool:
    return isinstance(value, (str, int, *_BYTES)) and not isinstance(value, bool)


def _encode_scalars(value: Any) -> Any:
    if isinstance(value, (list, tuple)):
        return [_encode_scalars(element) for element in value]
    return {"bytes": base64.b64encode(value).decode()} if isinstance(value, _BYTES) else value


def _decode_scalars(notation: Any) -> Any:
    if isinstance(notation, list):
        return [_decode_scalars(element) for element in notation]
    if isinstance(notation, dict) and "int" in notation:
        return int(notation["int"])
    if isinstance(notation, dict) and "bytes" in notation:
        return base64.b64decode(notation["bytes"])
    return notation
