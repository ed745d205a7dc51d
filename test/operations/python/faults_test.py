"""A write takes effect once, whatever happens to its attempts."""

import copy
import pickle
import socket
import time
import unittest
from unittest import mock

from ringkv import RingKv, RingKvError
from support import (
    BAD_GATEWAY,
    RETRY,
    URLS,
    add,
    admin,
    bytes_of,
    lose_response,
    problem,
    put,
    relay,
)

PROBLEM = {"Content-Type": "application/problem+json"}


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

    def test_a_response_that_is_cut_or_not_from_a_node_is_a_failed_attempt(self):
        def cut(end):
            return lambda forward: (whole := bytes_of(forward()))[: end(whole)]

        foreign = [(502, PROBLEM, body) for body in [b'{"title":"a"}', b'{"code":7}', b"[]", b"<"]]
        foreign += [(500, {}, b""), (200, {"Content-Type": "text/plain"}, b"Please log in")]
        foreign += [b"HTTP/1.0 200 OK\r\nRingKV-Time: 1\r\n\r\n1"]
        faults = [lambda forward, it=it: forward() and it for it in foreign]
        faults += [cut(lambda whole: whole.index(b"\n") + 1), cut(lambda _: -1)]
        faults += [cut(lambda whole: whole.index(b"\r\n\r\n") + 2)]
        with relay("/txn", *faults) as url:
            self.assertEqual(RingKv(url).transact(add(5, "cut"))["results"][0]["value"], 5)
        with relay("/keys", *faults) as url:
            self.assertEqual(RingKv(url).read("cut").value, 5)
        admin().put("empty", "", ttl_ms=3_600_000)
        early = b"HTTP/1.1 200 OK\r\nRingKV-Time: 1\r\nContent-Length: 0\r\n"
        with relay("/keys", lambda _: early) as url:
            self.assertEqual(RingKv(url).read("empty"), admin().read("empty"))

    def test_the_refusal_of_a_proxy_is_final_only_if_no_other_url_is_left(self):
        with relay("/keys", *[lambda _: (403, {}, b"")] * 2) as url, relay("") as other:
            self.assertRaisesRegex(RingKvError, "^INTERNAL.*403", RingKv(url).read, "none")
            self.assertIsNone(RingKv([url, other]).read("none").type)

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

    def test_a_repeat_that_arrives_too_slowly_does_not_report_a_stored_write_as_failed(self):
        too_slow = problem(408, "INVALID_ARGUMENT", "no")
        with relay("/txn", lose_response, lambda _: too_slow) as url:
            kv = RingKv([url])
            self.assertRaisesRegex(RingKvError, "^OUTCOME_UNKNOWN", kv.transact, add(5, "slow"))
            self.assertEqual(kv.get("slow")[0], 5)

    def test_a_copy_of_a_client_has_its_own_ids(self):
        kv = admin()
        kv.transact(add(5, "copied"))
        for each in [copy.copy(kv), copy.copy(kv), kv]:
            each.transact(add(5, "copied"))
        self.assertEqual(kv.get("copied")[0], 20)

    def test_clients_that_resume_from_one_snapshot_have_their_own_ids(self):
        for jump_s in [3600, -3600]:
            key, kv = f"restored:{jump_s}", admin()
            kv.transact(add(5, key))
            snapshot = copy.deepcopy(kv._ids._idle.get())
            for _ in range(2):
                kv._ids._idle.get()[:] = snapshot
                with mock.patch("time.time", return_value=time.time() + jump_s):
                    kv.transact(add(5, key))
            self.assertEqual(kv.get(key)[0], 15)

    def test_a_refusal_behind_a_proxy_that_repeats_writes_is_resolved(self):
        for status, code, name in [(503, "NO_QUORUM", "Server"), (429, "OVERLOADED", "Via")]:
            _, headers, body = problem(status, code, "same-id", retryAfterMs=3_600_000)
            refusal = (status, {**headers, name: "proxy"}, body)
            with relay("/txn", lambda forward, it=refusal: forward() and it) as url:
                self.assertEqual(RingKv(url).transact(add(5, code))["results"][0]["value"], 5)
            with relay("/txn", lambda _, it=refusal: it) as url:
                self.assertRaisesRegex(RingKvError, f"^{code}", RingKv(url).transact, add(5, code))
            self.assertEqual(admin().get(code)[0], 5)

    def test_a_conditional_write_whose_response_is_lost_does_not_conflict_with_itself(self):
        with relay("/keys", lose_response) as url:
            RingKv([url]).put("own", {"n": 1}, if_absent=True)
        increment = [{"op": "increment", "path": "/n", "value": 1}]
        with relay("/keys", lose_response) as url:
            RingKv([url]).patch("own", increment, if_match=admin().read("own").context)
        with relay("/keys", lambda _: RETRY, lose_response) as url:
            RingKv([url]).delete("own", if_match=admin().read("own").context)
        self.assertEqual(
            [it.value for it in admin().history("own").rows], [None, {"n": 2}, {"n": 1}]
        )
