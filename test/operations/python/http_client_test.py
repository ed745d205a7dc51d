"""The Python client against a secure cluster, which python-client.test.ts provides."""

import contextlib
import copy
import http.client
import http.server
import json
import multiprocessing
import os
import pickle
import random
import signal
import socket
import ssl
import threading
import unittest
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

from http_client import RingKv, RingKvError

CLUSTER = json.loads(os.environ["CLUSTER"])
URLS = CLUSTER["urls"]
ANONYMOUS = ssl.create_default_context(cafile=CLUSTER["ca"])
ADMIN = ssl.create_default_context(cafile=CLUSTER["ca"])
ADMIN.load_cert_chain(CLUSTER["certificate"], CLUSTER["key"])
FORK = multiprocessing.get_context("fork")


def admin(urls=URLS):
    return RingKv(urls, tls=ADMIN, timeout=120)


def put(key, value):
    return {"then": [{"op": "put", "key": key, "value": value}]}


def add(by, *keys):
    return {"then": [{"op": "increment", "key": key, "by": by} for key in keys]}


def problem(status, code, retry):
    body = {"status": status, "code": code, "detail": "injected", "retry": retry}
    return status, {"Content-Type": "application/problem+json"}, json.dumps(body).encode()


RETRY = problem(409, "RETRY", "new-id")
BAD_GATEWAY = (502, {"Content-Type": "text/html"}, b"<h1>Bad Gateway</h1>")


@contextlib.contextmanager
def relay(route, *faults):
    """Yields the URL of a proxy. Each request for the route takes the next fault, if any is left.

    A fault gets a function that forwards the request. It returns a response, or None to hang up.
    """
    left = list(faults)

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))

            def forward():
                node = http.client.HTTPSConnection(URLS[0].split("/")[2], context=ADMIN)
                with contextlib.closing(node):
                    node.request(self.command, self.path, body, dict(self.headers))
                    response = node.getresponse()
                    return response.status, response.headers, response.read()

            is_hit = left and urllib.parse.urlsplit(self.path).path.endswith(route)
            response = left.pop(0)(forward) if is_hit else forward()
            if response is not None:
                self.send_response(response[0])
                for name, value in response[1].items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(response[2])

        do_GET = do_POST

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()
    assert not left, "a fault was not injected"


def lose_response(forward):
    forward()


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


class Security(unittest.TestCase):
    def test_a_login_has_the_permissions_of_its_user_and_is_renewed(self):
        kv = RingKv(URLS, tls=ANONYMOUS, user="bob", password=CLUSTER["password"])
        start = kv.transact(put("note:1", "a"))["timestamp"]
        kv._token = ("rejected", float("inf"))
        self.assertEqual(next(kv.watch("note:", start - 1))["value"], "a")
        self.assertRaisesRegex(RingKvError, "PERMISSION_DENIED", kv.get, "secret")

    def test_wrong_credentials_and_unknown_nodes_fail(self):
        for login in [{}, {"user": "eve", "password": "wrong"}]:
            kv = RingKv(URLS, tls=ANONYMOUS, **login)
            self.assertRaisesRegex(RingKvError, "UNAUTHENTICATED", kv.get, "note:1")
        self.assertRaises(ssl.SSLCertVerificationError, RingKv(URLS).get, "note:1")
        self.assertRaises(ValueError, RingKv, ["http://127.0.0.1:1"], user="bob", password="x")


class Faults(unittest.TestCase):
    def test_a_silent_node_is_left(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            kv = admin([f"https://127.0.0.1:{silent.getsockname()[1]}", *URLS])
            kv.transact(add(5, "silent"))
        self.assertEqual(kv.get("silent")[0], 5)

    def test_a_write_counts_once_whatever_its_attempts_return(self):
        cases = [
            [lose_response],
            [lambda forward: forward() and BAD_GATEWAY],
            [lambda _: RETRY, lambda _: RETRY],
            [lose_response, lambda _: RETRY],
            [lambda _: RETRY, lose_response],
        ]
        for at, faults in enumerate(cases):
            keys = [f"once:{at}:{each}" for each in range(4)]
            with relay("/txn", *faults) as url:
                kv = RingKv([url])
                operation = kv.new_operation()
                for _ in range(2):
                    kv.transact(add(5, *keys), operation)
                    kv.transact(put("between", 1))
                self.assertEqual([kv.get(key)[0] for key in keys], [5] * 4, at)

    def test_a_delayed_copy_has_no_effect_after_the_call_has_ended(self):
        for key, error in [("late:a", RETRY), ("late:b", problem(507, "DISK_FULL", "no"))]:
            delayed = []
            with relay("/txn", delayed.append, lambda _, error=error: error) as url:
                kv = RingKv([url])
                if error is RETRY:
                    kv.transact(add(5, key))
                else:
                    self.assertRaisesRegex(RingKvError, "^DISK_FULL", kv.transact, add(5, key))
                delayed[0]()
                self.assertEqual(kv.get(key)[0], 5 if error is RETRY else None)

    def test_an_unknown_outcome_can_be_repeated_in_another_process(self):
        denied = problem(403, "PERMISSION_DENIED", "no")
        with relay("/merge", lose_response, lambda _: denied) as url:
            kv = RingKv([url])
            write = ("unknown", kv.get("unknown")[1], {"n": 5}, {"/n": "counter"})
            with self.assertRaisesRegex(RingKvError, "^OUTCOME_UNKNOWN") as raised:
                kv.merge(*write)
            kv.transact(put("unknown", {"n": 6}))
        admin().merge(*write, pickle.loads(pickle.dumps(raised.exception)).operation)
        self.assertEqual(admin().get("unknown")[0], {"n": 6})

    def test_a_copy_of_a_client_has_its_own_ids(self):
        kv = admin()
        kv.transact(add(5, "copied"))
        for each in [copy.copy(kv), copy.copy(kv), kv]:
            each.transact(add(5, "copied"))
        self.assertEqual(kv.get("copied")[0], 20)


class Workers(unittest.TestCase):
    def test_forked_workers_lose_no_write_when_the_leader_is_killed(self):
        processes, threads, rounds = 3, 2, 8
        accounts = [f"account:{at}" for at in range(6)]
        kv = admin()
        start = kv.transact(add(100, *accounts))["timestamp"]
        changes = kv.watch("account:", start - 1)
        versions = {(next(changes)["key"], start)}

        def transfers_of(worker):
            chance = random.Random(worker)
            return [(*chance.sample(accounts, 2), chance.randint(1, 9)) for _ in range(rounds)]

        def work(worker):
            for at, (source, target, amount) in enumerate(transfers_of(worker)):
                if (worker, at) == (0, rounds // 2):
                    os.kill(CLUSTER["leaderPid"], signal.SIGKILL)
                kv.transact({"then": add(-amount, source)["then"] + add(amount, target)["then"]})
                tally, context = kv.get("tally")
                kv.merge("tally", context, {"n": (tally or {"n": 0})["n"] + 1}, {"/n": "counter"})

        def serve(first):
            with ThreadPoolExecutor(threads) as pool:
                list(pool.map(work, range(first, first + threads)))

        children = [FORK.Process(target=serve, args=(at * threads,)) for at in range(processes)]
        for child in children:
            child.start()
        for child in children:
            child.join()
        self.assertEqual([child.exitcode for child in children], [0] * processes)

        expected = dict.fromkeys(accounts, 100)
        for worker in range(processes * threads):
            for source, target, amount in transfers_of(worker):
                expected[source] -= amount
                expected[target] += amount
        self.assertEqual({key: kv.get(key)[0] for key in accounts}, expected)
        self.assertEqual(kv.get("tally")[0], {"n": processes * threads * rounds})

        # The watch was open on the node that died.
        while len(versions) < len(accounts) + 2 * processes * threads * rounds:
            change = next(changes)
            versions.add((change["key"], change["timestamp"]))


if __name__ == "__main__":
    unittest.main()
