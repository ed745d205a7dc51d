"""Programs that import `http_client` from examples/python, as those of 0.13.0 and 0.14.0 do."""

import enum
import os
import pathlib
import pickle
import subprocess
import sys
import tempfile
import unittest
import uuid
from unittest import mock

import ringkv
from support import ADMIN, PROJECT, URLS, put, relay

EXAMPLES = str(PROJECT / "examples/python")
sys.path.append(EXAMPLES)
import http_client  # noqa: E402


def run_beside(files, path, program):
    """Runs a program in a directory with these files, and with only `path` on its module path."""
    with tempfile.TemporaryDirectory() as directory:
        for name in files:
            file = pathlib.Path(directory, name)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text("OWN = True")
        command = [sys.executable, "-S", "-B", "-c", program]
        subprocess.run(command, cwd=directory, env={"PYTHONPATH": path}, check=True)


class EarlierReleases(unittest.TestCase):
    def test_every_public_name_exists(self):
        names = {"RingKv", "RingKvError", "NoResponseError", "Key", "Json", "Headers", "main"}
        self.assertLess(names | {"TIMEOUT_S", "OPERATION_MICROS"}, set(dir(http_client)))
        self.assertIs(http_client.RingKvError, ringkv.RingKvError)
        with relay("") as url:
            kv = http_client.RingKv(urls=[url], keyspace="default")
            kv.transact(transaction=put("own request", "a"), operation=kv.new_operation())
            with kv.opener.open(f"{kv.urls[0]}{kv.base}/keys/own%20request") as response:
                self.assertEqual(response.read(), b"a")
        self.assertEqual((len(kv.client), kv.sequence, kv.timeout), (32, 0, 30))

    def test_the_constants_of_the_module_can_be_assigned(self):
        def expiry(kv):
            return int(kv.new_operation()["RingKV-Operation"].split(".")[2])

        before = expiry(http_client.RingKv(URLS, tls=ADMIN))
        with mock.patch.multiple(http_client, TIMEOUT_S=100, OPERATION_MICROS=500_000_000):
            kv = http_client.RingKv(URLS, tls=ADMIN)
        self.assertEqual(kv.timeout, 100)
        self.assertGreater(expiry(kv) - before, 430_000_000)
        self.assertEqual(pickle.loads(pickle.dumps(http_client.RingKv(URLS))).urls, URLS)

    def test_an_object_of_another_type_is_still_the_key_of_its_text(self):
        kv = http_client.RingKv(URLS, tls=ADMIN, timeout=120)
        members = [enum.Enum("Plain", {"KEY": "a"}).KEY, enum.IntEnum("Number", "ONE").ONE]
        for key in [4711, uuid.UUID(int=1), *members]:
            kv.merge(key, kv.get(key)[1], {"a": 1})
            self.assertEqual(kv.get(str(key))[0], {"a": 1})
            kv.transact(put(key, 2))
            self.assertEqual(kv.get(str(key))[0], 2)

    def test_none_is_still_the_key_of_its_text_except_in_a_transaction(self):
        kv = http_client.RingKv(URLS, tls=ADMIN, timeout=120)
        kv.merge(key=None, context=kv.get(key=None)[1], document={"a": 1})
        self.assertEqual([kv.get(None)[0], kv.get("None")[0]], [{"a": 1}] * 2)
        self.assertRaises(TypeError, kv.transact, put(None, 2))
        self.assertRaises(TypeError, ringkv.RingKv(URLS, tls=ADMIN).get, None)

    def test_a_program_keeps_its_own_module_ringkv(self):
        installed = os.environ["PYTHONPATH"].split(os.pathsep)[0]
        client = "from http_client import RingKv; RingKv('http://a')"
        stubs = "from ringkv.v1.kv_pb2 import OWN"
        run_beside(["ringkv.py"], EXAMPLES, f"{client}; from ringkv import OWN")
        for path in [EXAMPLES, os.pathsep.join([EXAMPLES, installed])]:
            run_beside(["ringkv/v1/kv_pb2.py"], path, f"{stubs}; {client}")
