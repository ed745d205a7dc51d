"""Keys and values come back as they were written, also between Python and the SDK."""

import ast
import enum
import unittest
import uuid

from ringkv import RingKv, RingKvError
from support import add, admin, put


class Values(unittest.TestCase):
    def test_values_come_back_from_every_call(self):
        kv = admin()
        values = ["", "5", "é\u2028😀", 0, 2**53 + 1, -(2**63), b"", b"\0\xff"]
        values += [[], [2**63 - 1, "a", b"\xff"], "x" * 500_000]
        for at, value in enumerate(values):
            key = b"value:\xff/../#?&+%d" % at
            start = kv.transact(put(key, value))["timestamp"]
            row = kv.transact({"then": [{"op": "get", "key": key}]})["results"][0]
            change = next(kv.watch(key, start - 1))
            self.assertEqual([kv.get(key)[0], row["value"], change["value"]], [value] * 3)
            self.assertEqual([row["key"], change["key"]], [key] * 2)
        self.assertEqual(kv.transact(add(2**53 + 1, "sum"))["results"][0]["value"], 2**53 + 1)

    def test_a_document_that_is_read_and_put_stays_a_document(self):
        kv = admin()
        documents = [{"int": "5"}, {"bytes": "AA=="}, {"json": 1}, [1, "a"], [], 5, "5", True]
        documents += [{"n": 2**53 + 1, "x": 1.2345678901234567e20, "deep": {"int": "5"}}, 0.1]
        for at, document in enumerate(documents):
            key = f"document:{at}"
            merged = kv.merge(key, kv.get(key)[1], document)
            self.assertEqual(merged["value"], {"json": document})
            self.assertEqual(kv.get(key)[0], document)
            kv.transact(put("copy", kv.get(key)[0]))
            row = kv.transact({"then": [{"op": "get", "key": "copy"}]})["results"][0]
            self.assertEqual(row["value"], {"json": document})

    def test_bad_input_is_refused(self):
        kv = admin()
        for value in [{"a": b"x"}, [b"x", 1.5]]:
            self.assertRaises(TypeError, kv.transact, put("bad", value))
        for value in [2**63, "\ud800", float("nan")]:
            self.assertRaisesRegex(RingKvError, "INVALID_ARG", kv.transact, put("bad", value))
        self.assertRaisesRegex(RingKvError, "TOO_LARGE", kv.transact, put("bad", "x" * (17 << 20)))
        self.assertIsNone(kv.get("bad")[0])
        for urls in [[], ["db1:7600"], ["https://ada:secret@db1"]]:
            self.assertRaises(ValueError, RingKv, urls)

    def test_put_stores_the_type_that_read_reports(self):
        kv = admin()
        cases = [("5", "string"), (5, "int"), (b"5", "bytes"), ([], "list"), ([1, b""], "list")]
        cases += [(it, "json") for it in [{"int": "5"}, {"json": 1}, [{"a": 1}], [True], True, 0.5]]
        for value, kind in cases:
            kv.put("typed", value)
            row = kv.read("typed")
            self.assertEqual((row.value, type(row.value), row.type), (value, type(value), kind))
        for document in [None, 5, "5", [1]]:
            kv.put("typed", document, type="json")
            kv.put("typed", kv.get("typed")[0], type="json" if document is None else None)
            row = kv.read("typed")
            self.assertEqual((row.value, type(row.value)), (document, type(document)))
            self.assertEqual(row.type, "json")
        for value, kind in [
            (None, None),
            ("5", "int"),
            (True, "int"),
            ([0.5], "list"),
            ({1}, None),
        ]:
            self.assertRaises(TypeError, kv.put, "typed", value, type=kind)

    def test_every_call_takes_an_enum_member_for_its_value(self):
        class Text(str, enum.Enum):
            KEY = "enum:text"

        class Binary(bytes, enum.Enum):
            KEY = b"enum:binary"

        kv = admin()
        for key in [Text.KEY, Binary.KEY, bytearray(b"enum:array")]:
            start = kv.transact(put(key, {"a": 1}))["timestamp"]
            kv.merge(key, kv.get(key)[1], {"a": 1, "b": 2})
            kv.patch(key, {"c": 3})
            self.assertEqual(kv.read(key).value, {"a": 1, "b": 2, "c": 3})
            self.assertEqual(next(kv.watch(key, start - 1))["timestamp"], start)
            self.assertEqual([len(kv.history(key).rows), kv.count(key)], [3, 1])
            self.assertEqual(len(list(kv.scan(key))), 1)
        self.assertEqual(kv.count("enum:"), 3)

    def test_every_call_refuses_a_key_of_another_type(self):
        kv = admin()
        calls = [kv.get, kv.read, kv.delete, kv.history, kv.conflicts]
        calls += [lambda key: kv.put(key, 1), lambda key: kv.patch(key, {})]
        calls += [lambda key: kv.merge(key, "c", {}), lambda key: kv.transact(put(key, 1))]
        for key in [None, 5, uuid.UUID(int=1), enum.Enum("Plain", {"KEY": "a"}).KEY, ("a",)]:
            for call in calls:
                self.assertRaisesRegex(TypeError, "a key must be", call, key)
        for call in [kv.watch, kv.count, lambda prefix: next(kv.scan(prefix))]:
            self.assertRaisesRegex(TypeError, "a key must be", call, 5)


class Exchange(unittest.TestCase):
    def test_reads_the_samples_of_the_sdk_and_writes_them_back(self):
        kv = admin()
        with open("samples.txt", encoding="utf-8") as file:
            samples = ast.literal_eval(file.read())
        scanned = {row.key: row for row in kv.scan("sdk:", page_size=7)}
        self.assertEqual(len(scanned), len(samples))
        for key, kind, value in samples:
            for row in [kv.read(key), scanned[key]]:
                self.assertEqual((row.key, row.type), (key, kind))
                self.assertEqual(typed(row.value), typed(value))
            kv.put(b"py:" + key if isinstance(key, bytes) else "py:" + key, value, type=kind)


def typed(value):
    """Tells True from 1, and a plain value from one of a subclass. JSON has one type of number."""
    if type(value) is dict:
        return {name: typed(member) for name, member in value.items()}
    if type(value) is list:
        return [typed(element) for element in value]
    return int if type(value) is float else type(value), value
