"""Converts keys and values to and from the notation of docs/reference/http.md "Values"."""

from __future__ import annotations

import base64
import json
from collections.abc import Callable, Mapping
from typing import Any, Literal, Union

Key = Union[str, bytes]
Json = dict[str, Any]
ValueType = Literal["string", "int", "bytes", "list", "json"]

NOTATION_TYPE = "application/vnd.ringkv.value+json"

_BYTES = (bytes, bytearray, memoryview)
# The members of steps and results that are in the notation.
_NOTATION_MEMBERS = ("key", "value", "elements", "by")


def key_bytes(key: object) -> bytes:
    """The bytes of a key. A member of a `str` enum stands for its value, not for its name."""
    if isinstance(key, str):
        return str.encode(key)
    if isinstance(key, _BYTES):
        return bytes(key)
    raise TypeError(f"a key must be str or bytes, not {type(key).__name__}")


def encode_key(key: bytes) -> str | Json:
    try:
        return key.decode()
    except UnicodeDecodeError:
        return _encode_bytes(key)


def encode_value(value: Any, wanted: ValueType | None) -> Any:
    """The notation of plain data. A dict is a document, even if it looks like the notation."""
    if value is None and wanted != "json":
        raise TypeError('None is not a value: delete the key, or pass type="json" to store null')
    actual = _type_of(value)
    if wanted == "json" or (wanted is None and (actual == "json" or isinstance(value, _Document))):
        return {"json": value}
    if wanted not in (None, actual):
        raise TypeError(f"type is {wanted!r}, but the value has the type {actual!r}")
    if actual == "list":
        return [_encode_scalar(element) for element in value]
    return _encode_scalar(value)


def decode_value(notation: Any) -> tuple[Any, ValueType | None]:
    """Plain data and its type. Both are None if there is no value."""
    if notation is None:
        return None, None
    if isinstance(notation, dict) and "json" in notation:
        return notation["json"], "json"
    value = _decode_scalars(notation)
    return value, _type_of(value)


def decode_body(media_type: str, body: bytes) -> tuple[Any, ValueType | None]:
    """Like `decode_value`, for the response to a get."""
    if media_type == "application/octet-stream":
        return body, "bytes"
    if media_type == "text/plain":
        return body.decode(), "string"
    if media_type == "application/json":
        return parse(body), "json"
    return decode_value(parse(body))


def encode_step(step: Any, bytes_of: Callable[[Any], bytes]) -> Any:
    """A condition or operation of a transaction, whose members may already be in the notation."""
    if not isinstance(step, Mapping):
        return step
    encoded = dict(step)
    if "key" in step and not isinstance(step["key"], dict):
        encoded["key"] = encode_key(bytes_of(step["key"]))
    for name in ("value", "elements", "by"):
        if name in step:
            encoded[name] = _encode_member(step[name])
    if isinstance(step.get("value"), _Document):
        encoded["value"] = {"json": step["value"]}
    return encoded


def decode_result(result: Json) -> Json:
    """The result of a write, or a change. A document keeps its {"json": ...} wrapper."""
    return {
        name: _decode_scalars(member) if name in _NOTATION_MEMBERS else member
        for name, member in result.items()
    }


def serialize(data: Any) -> bytes:
    # A lone surrogate becomes an escape, which the node rejects.
    text = json.dumps(data, ensure_ascii=False, separators=(",", ":"))
    return text.encode(errors="backslashreplace")


def parse(text: str | bytes) -> Any:
    return json.loads(text, parse_int=_number_of)


def _number_of(digits: str) -> int | float:
    """In a document, a number beyond 64 bits is a double, even if it has only digits."""
    number = int(digits)
    return number if -(2**63) <= number < 2**63 else float(digits)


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


def _encode_bytes(data: bytes | bytearray | memoryview) -> Json:
    return {"bytes": base64.b64encode(data).decode()}


def _encode_scalar(value: Any) -> Any:
    return _encode_bytes(value) if isinstance(value, _BYTES) else value


def _encode_member(value: Any) -> Any:
    if isinstance(value, (list, tuple)) and any(isinstance(it, _BYTES) for it in value):
        if _type_of(value) != "list":
            raise TypeError("a list with bytes can hold only strings, integers and bytes")
        return [_encode_scalar(element) for element in value]
    return _encode_scalar(value)


def _decode_scalars(notation: Any) -> Any:
    if isinstance(notation, list):
        return [_decode_scalars(element) for element in notation]
    if isinstance(notation, dict) and "int" in notation:
        return int(notation["int"])
    if isinstance(notation, dict) and "bytes" in notation:
        return base64.b64decode(notation["bytes"])
    return notation


def mark_document(document: Any) -> Any:
    """For `get`, which returns no type: a marked document stays one when it is written back."""
    if isinstance(document, dict) and list(document) in (["int"], ["bytes"], ["json"]):
        return _Object(document)
    marked = {list: _Array, int: _Integer, str: _String}.get(type(document))
    return document if marked is None else marked(document)


class _Document:
    """Marks a document that a write would otherwise take for a value of another type."""


class _Object(_Document, dict[str, Any]):
    pass


class _Array(_Document, list[Any]):
    pass


class _Integer(_Document, int):
    pass


class _String(_Document, str):
    pass
