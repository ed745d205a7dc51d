"""Keys and values come back as they were written, also between Python and the SDK."""

import ast
import enum
import os
import pathlib
import subprocess
import sys
import tempfile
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

    def test_a_value_that_is_written_back_with_its_context_keeps_its_type(self):
        kv = admin()
        documents = [{"int": "5"}, {"bytes": "2048"}, {"json": 1}, [1, "a"], [], 5, "5", True, None]
        documents += [{"n": 2**53 + 1, "x": 1.2345678901234567e20, "deep": {"int": "5"}}, 0.1]
        cases = [(it, "json") for it in documents]
        cases += [(5, "int"), ("5", "string"), ([1, "a"], "list"), (b"5", "bytes")]
        for at, (value, kind) in enumerate(cases):
            key = f"back:{at}"

            def check(result, value=value, kind=kind):
                wanted = (value, type(value), kind)
                self.assertEqual((result["value"], type(result["value"]), result["type"]), wanted)
                return result["context"]

            first = kv.put(key, value, type=kind)
            merged = kv.merge(key, first["context"], value)
            check(merged)
            kv.put(key, value, if_match=check(merged["stored"]))
            step = {"op": "put", "key": key, "value": value, "context": check(vars(kv.read(key)))}
            context = kv.transact({"then": [step], "contexts": True})["results"][0]["context"]
            kv.merge(key, context, kv.get(key)[0])
            check(kv.transact({"then": [{"op": "get", "key": key}]})["results"][0])
            self.assertEqual({row.type for row in kv.history(key).rows}, {kind})
            check(next(kv.watch(key=key, after=first["timestamp"])))

    def test_every_write_gives_a_value_the_same_type(self):
        kv = admin()
        cases = [("5", "string"), (5, "int"), (b"5", "bytes"), ([], "list"), ([1, b""], "list")]
        dicts = [{"int": "5"}, {"bytes": "2048"}, {"json": 1}, [{"int": "5"}]]
        cases += [(it, "json") for it in [*dicts, [True], True, 0.5]]
        for at, (value, kind) in enumerate(cases):
            keys = [f"typed:{at}:{call}" for call in range(3)]
            kv.put(keys[0], value)
            kv.merge(keys[1], kv.read(keys[1]).context, value)
            self.assertTrue(
                kv.transact({"if": [{"key": keys[0], "value": value}], **put(keys[2], value)})[
                    "succeeded"
                ]
            )
            for row in map(kv.read, keys):
                self.assertEqual((row.value, type(row.value), row.type), (value, type(value), kind))

    def test_bad_input_is_refused(self):
        kv = admin()
        for value in [{"a": b"x"}, [b"x", 1.5]]:
            self.assertRaises(TypeError, kv.transact, put("bad", value))
        for value in [2**63, {"n": 2**64 + 1}, "\ud800", float("nan")]:
            self.assertRaisesRegex(RingKvError, "INVALID_ARG", kv.transact, put("bad", value))
        self.assertRaisesRegex(RingKvError, "TOO_LARGE", kv.transact, put("bad", "x" * (17 << 20)))
        self.assertIsNone(kv.get("bad")[0])
        for urls in [[], ["db1:7600"], ["https://ada:secret@db1"]]:
            self.assertRaises(ValueError, RingKv, urls)

    def test_a_value_must_fit_the_type_that_is_given(self):
        kv = admin()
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

    def test_the_package_does_not_hide_generated_grpc_code(self):
        with tempfile.TemporaryDirectory() as directory:
            os.makedirs(f"{directory}/ringkv/v1")
            pathlib.Path(directory, "ringkv/v1/kv_pb2.py").touch()
            program = "import ringkv.v1.kv_pb2; from ringkv import RingKv"
            subprocess.run([sys.executable, "-S", "-B", "-c", program], cwd=directory, check=True)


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
