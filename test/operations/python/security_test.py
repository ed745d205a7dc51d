"""TLS and logins against real nodes."""

import multiprocessing
import ssl
import unittest

from ringkv import RingKv, RingKvError
from ringkv.login import Token
from support import ANONYMOUS, CLUSTER, URLS, add, admin, put


class Security(unittest.TestCase):
    def test_a_login_has_the_permissions_of_its_user_and_is_renewed(self):
        kv = RingKv(URLS, tls=ANONYMOUS, user="ada", password=CLUSTER["password"])
        start = kv.transact(put("note:1", "a"))["timestamp"]
        kv._transport.login._token = Token("rejected", float("inf"))
        self.assertEqual(next(kv.watch("note:", start - 1))["value"], "a")
        self.assertRaisesRegex(RingKvError, "PERMISSION_DENIED", kv.get, "secret")

    def test_wrong_credentials_and_unknown_nodes_fail(self):
        for login in [{}, {"user": "eve", "password": "wrong"}]:
            kv = RingKv(URLS, tls=ANONYMOUS, **login)
            self.assertRaisesRegex(RingKvError, "UNAUTHENTICATED", kv.get, "note:1")
        self.assertRaises(ssl.SSLCertVerificationError, RingKv(URLS).get, "note:1")
        self.assertRaises(ValueError, RingKv, ["http://127.0.0.1:1"], user="ada", password="x")

    def test_a_client_with_file_paths_can_be_passed_to_a_pool(self):
        files = {"cert_file": CLUSTER["certificate"], "key_file": CLUSTER["key"]}
        login = {"user": "ada", "password": CLUSTER["password"]}
        clients = [RingKv(URLS, ca_file=CLUSTER["ca"], timeout=120, **it) for it in (files, login)]
        for kv in clients:
            kv.transact(add(1, "note:pool"))
        with multiprocessing.get_context("spawn").Pool(1) as pool:
            pool.starmap(RingKv.transact, [(kv, add(1, "note:pool")) for kv in clients * 2], 1)
        self.assertEqual(admin().read("note:pool").value, 6)
