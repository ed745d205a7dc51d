"""Where a watch starts, how it resumes, and how it ends."""

import socket
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from ringkv import RingKv, RingKvError
from support import admin, problem
from transport_test import START, stub

STREAM = {"Content-Type": "text/event-stream"}


class Watches(unittest.TestCase):
    def test_it_starts_at_the_call_with_the_current_rows_or_after_a_token(self):
        with admin() as kv:
            kv.put("watched", 1)
            changes = kv.watch(key="watched")
            events = kv.watch("watched", initial=True, all_events=True)
            start = []
            while not start or start[-1]["event"] != "synced":
                start.append(next(events))
            self.assertEqual([it["value"] for it in start if it["event"] == "put"], [1])
            kv.put("watched", 2)
            resumed = kv.watch("watched", token=start[-1]["token"], initial=True)
            for watch in [changes, resumed]:
                self.assertEqual(next(watch)["value"], 2)

    def test_each_change_has_a_token_that_resumes_after_it(self):
        with admin() as kv:
            token = next(kv.watch(key="run", all_events=True))["token"]
            for value in range(3):
                kv.put("run", value)
            for value in range(3):
                change = next(kv.watch(key="run", token=token))
                self.assertEqual(change["value"], value)
                token = change["token"]

    def test_with_initial_an_expiry_is_a_delete(self):
        with admin() as kv:
            changes = kv.watch("lease", initial=True, all_events=True)
            next(it for it in changes if it["event"] == "synced")
            kv.put("lease", 1, ttl_ms=500)
            ended = next(it for it in changes if it["event"] == "delete")
            self.assertEqual((ended["key"], ended["expired"]), ("lease", True))

    def test_another_thread_ends_it_in_every_state(self):
        has_arrived = threading.Event()
        idle = START + b"Content-Type: text/event-stream\r\n\r\n"
        refused = problem(429, "OVERLOADED", "same-id", retryAfterMs=3_600_000)
        for state in [b"", idle, (200, STREAM, b"retry: 3600000\n\n"), refused]:

            def respond(request, state=state):
                has_arrived.set()
                if isinstance(state, tuple):
                    return state
                request.wfile.write(state)
                request.rfile.read()

            for closes_client in [False, True]:
                has_arrived.clear()
                with stub(respond) as url, ThreadPoolExecutor(1) as pool:
                    kv = RingKv(url)
                    watch = kv.watch("a", 1)
                    items = pool.submit(list, watch)
                    has_arrived.wait()
                    time.sleep(0.05)
                    (kv if closes_client else watch).close()
                    self.assertEqual(items.result(), [])

    def test_at_its_time_limit_it_ends_unless_no_node_serves_it(self):
        def idle(request):
            request.wfile.write(START + b"Content-Type: text/event-stream\r\n\r\n")
            request.wfile.write(b"event: progress\nid: a\ndata: {}\n\n")
            request.rfile.read()

        with stub(idle) as url:
            self.assertEqual(list(RingKv(url).watch("a", timeout=2)), [])
        with socket.create_server(("127.0.0.1", 0)) as silent:
            kv = RingKv(f"http://127.0.0.1:{silent.getsockname()[1]}")
            self.assertRaisesRegex(RingKvError, "^DEADLINE", kv.watch, "a", timeout=0.2)

    def test_the_pause_that_one_node_asks_for_does_not_keep_it_from_the_next(self):
        event = (200, STREAM, b'event: put\nid: a\ndata: {"key":"a","value":1}\n\n')
        refusal = (503, {"Retry-After": "3600"}, b"")
        with stub(lambda _: refusal) as first, stub(lambda _: event) as url:
            self.assertEqual(next(RingKv([first, url], timeout=2).watch("a"))["value"], 1)

    def test_it_keeps_the_pause_that_a_refusal_asks_for(self):
        for refusal in [
            (200, STREAM, b": OVERLOADED\nretry: 3600000\n\n"),
            (503, {"Retry-After": "3600"}, b""),
        ]:
            respond = mock.Mock(return_value=refusal)
            with stub(respond) as url:
                self.assertRaises(RingKvError, RingKv(url).watch, "a", timeout=60)
            self.assertEqual(respond.call_count, 1)
