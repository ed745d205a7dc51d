"""Deadlines, slow links and shared logins, against stubs whose pace the tests control."""

import contextlib
import http.server
import json
import signal
import socket
import ssl
import sys
import threading
import time
import unittest
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from ringkv import NoResponseError, RingKv, RingKvError
from support import BAD_GATEWAY, CLUSTER, FORK, bytes_of, problem

OK = (200, {"Content-Type": "text/plain", "RingKV-Time": "1"}, b"{}")
START = b"HTTP/1.1 200 OK\r\nRingKV-Time: 1\r\n"


@contextlib.contextmanager
def stub(respond, tls=False, buffer_bytes=16384):
    """Yields the URL of a server. `respond` gets the handler, and returns a response or None."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            with contextlib.suppress(OSError):
                if response := respond(self):
                    self.wfile.write(bytes_of(response))

        do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        # A small buffer lets the sender see the pace at which the server reads.
        server.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer_bytes)
        server.socket.listen(128)
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(CLUSTER["node"]["certificate"], CLUSTER["node"]["key"])
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def body_of(request):
    return request.rfile.read(int(request.headers.get("Content-Length", 0)))


def healthy(request):
    body_of(request)
    return OK


@contextlib.contextmanager
def silent():
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield f"http://127.0.0.1:{server.getsockname()[1]}"


class Deadlines(unittest.TestCase):
    def test_a_short_timeout_leaves_time_for_the_last_node(self):
        with silent() as first, silent() as second, stub(healthy) as url:
            self.assertEqual(RingKv([first, url], timeout=2).read("a").value, "{}")
            self.assertEqual(RingKv([first, second, url], timeout=3).put("a", 1), {})

    def test_the_pause_that_one_node_asks_for_leaves_time_for_the_next(self):
        busy = problem(429, "OVERLOADED", "same-id", retryAfterMs=60_000)
        with stub(lambda _: busy) as first, stub(healthy) as url:
            self.assertEqual(RingKv([first, url], timeout=2).read("a").value, "{}")
            self.assertRaisesRegex(RingKvError, "OVERLOADED", RingKv([first]).read, "a")

    def test_a_silent_node_leaves_time_for_one_that_was_busy(self):
        for value in ["x", "x" * 100_000]:
            responses = [OK, problem(503, "UNAVAILABLE", "same-id"), OK]

            def busy_once(request, responses=responses):
                return healthy(request) and responses.pop(0)

            with stub(busy_once) as url, silent() as last:
                self.assertEqual(RingKv([url, last], timeout=2).put("a", value), {})

    def test_a_node_that_closed_an_idle_connection_is_not_left(self):
        def close_unannounced(request):
            request.wfile.write(START + b"Content-Length: 1\r\n\r\na")

        for tls in [False, True]:
            with stub(close_unannounced, tls) as url, silent() as last:
                urls = [url, last.replace("http", "https") if tls else last]
                kv = RingKv(urls, timeout=2, ca_file=CLUSTER["ca"] if tls else None)
                self.assertEqual([kv.read("a").value for _ in range(3)], ["a"] * 3)
                self.assertEqual(kv._transport.urls, urls)

    def test_a_response_that_trickles_for_ever_ends_at_the_deadline(self):
        for start in [START + b"Long: ", START + b"Content-Length: 9999\r\n\r\n"]:

            def trickle(request, start=start):
                request.wfile.write(start)
                while request.wfile.write(b"x"):
                    time.sleep(0.05)

            with stub(trickle) as url:
                self.assertRaises(NoResponseError, RingKv([url], timeout=0.5).read, "a")

    def test_the_last_node_that_may_succeed_gets_the_time_left(self):
        def needs_20_s(request):
            query = urllib.parse.parse_qs(urllib.parse.urlsplit(request.path).query)
            is_enough = request.command == "HEAD" or int(query["timeoutMs"][0]) > 20_000
            return OK if is_enough else problem(503, "DEADLINE", "same-id")

        with stub(needs_20_s) as url, stub(lambda _: None) as down:
            for urls in [[url], [url, f"{url}/b", f"{url}/c"], [url, down], [down, url]]:
                self.assertEqual(RingKv(urls).read("a").value, "{}")

    def test_a_frozen_last_node_leaves_the_time_to_one_that_responds(self):
        for failure in [problem(503, "DEADLINE", "same-id"), BAD_GATEWAY, None]:
            respond = mock.Mock(side_effect=[failure, OK, OK])
            with stub(respond) as url, silent() as frozen:
                self.assertEqual(RingKv([url, frozen], timeout=20).read("a").value, "{}")

    def test_a_node_that_responds_but_keeps_failing_is_asked_after_a_pause(self):
        respond = mock.Mock(side_effect=lambda it: OK if it.command == "HEAD" else refusal)
        refusal = (503, {"Retry-After": "3600"}, b"")
        with stub(respond) as url, stub(lambda _: None) as down:
            self.assertRaises(NoResponseError, RingKv([url, down], timeout=5).read, "a")
        self.assertEqual([it.args[0].command for it in respond.call_args_list].count("GET"), 2)

    def test_the_pause_that_a_proxy_asks_for_is_kept(self):
        for pause in ["3600", "Fri, 01 Jan 2100 00:00:00 GMT"]:
            respond = mock.Mock(return_value=(503, {"Retry-After": pause}, b""))
            with stub(respond) as url:
                self.assertRaises(NoResponseError, RingKv(url).read, "a")
            self.assertEqual(respond.call_count, 1)

    def test_the_exception_of_a_signal_handler_reaches_the_program(self):
        self.addCleanup(signal.signal, signal.SIGALRM, signal.SIG_DFL)
        main = threading.get_ident()

        def interrupt(request):
            if "/watch" in request.path:
                request.wfile.write(START + b"Content-Type: text/event-stream\r\n\r\n")
            time.sleep(0.05)
            signal.pthread_kill(main, signal.SIGALRM)
            request.rfile.read()

        for error in [TimeoutError("timed out"), socket.timeout(), ConnectionError(), OSError()]:

            def give_up(*_, error=error):
                raise error

            signal.signal(signal.SIGALRM, give_up)
            for call in [RingKv.read, RingKv.watch]:
                with stub(interrupt) as url, self.assertRaises(OSError) as raised:
                    call(RingKv(url), "a")
                self.assertIs(raised.exception, error)


class Requests(unittest.TestCase):
    def test_a_write_is_one_request_while_the_time_of_the_cluster_is_known(self):
        respond = mock.Mock(side_effect=healthy)
        with stub(respond) as url:
            kv = RingKv(url)
            for _ in range(5):
                kv.put("a", 1)
            with mock.patch("time.time", return_value=time.time() + 100):
                kv.put("a", 1)
        methods = [call.args[0].command for call in respond.call_args_list]
        self.assertEqual(methods, ["POST", *["PUT"] * 5, "POST", "PUT"])

    def test_a_line_break_in_a_header_is_refused_before_anything_is_sent(self):
        respond = mock.Mock(side_effect=healthy)
        with stub(respond) as url:
            for text in ["a\r\nIf-Match: *", "a\n", "a\r"]:
                with self.assertRaisesRegex(ValueError, "line break"):
                    RingKv(url).put("a", 1, operation={"RingKV-Operation": text})
        respond.assert_not_called()

    def test_calls_share_a_connection_and_name_the_host_and_path_of_the_url(self):
        seen = set()

        def keep_alive(request):
            request.close_connection = False
            path = request.path.partition("/v1/")[0]
            seen.add((request.client_address, request.headers["Host"], path))
            request.wfile.write(START + b"Content-Length: 1\r\n\r\na")

        with stub(keep_alive) as url, RingKv(f"{url}/a%20b/") as kv:
            self.assertEqual([kv.read("a").value for _ in range(3)], ["a"] * 3)
        self.assertEqual([it[1:] for it in seen], [(url.removeprefix("http://"), "/a%20b")])

    def test_the_time_that_a_body_takes_does_not_shorten_the_life_of_an_id(self):
        def slow_body(request):
            request.wfile.write(START + b"Content-Type: text/plain\r\nContent-Length: 1\r\n\r\n")

        def read(_):
            passed.append(50)
            return b"a"

        passed = []
        clock = mock.Mock(monotonic=lambda: time.monotonic() + sum(passed))
        clock.time = lambda: time.time() + sum(passed)
        with stub(slow_body) as url, mock.patch("ringkv.transport.time", clock):
            kv = RingKv(url)
            with mock.patch("http.client.HTTPResponse.read", read):
                kv.read("a")
            expiry = int(kv.new_operation()["RingKV-Operation"].split(".")[2])
        self.assertGreater(expiry, (50 + 60) * 1e6)

    def test_a_count_continues_after_each_part(self):
        parts = [(200, OK[1], it) for it in [b'{"count":4,"cursor":"c"}', b'{"count":9}']]
        respond = mock.Mock(side_effect=parts)
        with stub(respond) as url:
            self.assertEqual(RingKv(url).count("a"), 9)
        self.assertIn("partial=true&cursor=c", respond.call_args.args[0].path)


class Uploads(unittest.TestCase):
    def upload_slowly(self):
        """The upload takes 6 s, and the first of three nodes has a share of 5 s."""
        sizes = []

        def slow(request):
            size, start = int(request.headers.get("Content-Length", 0)), time.monotonic()
            sizes.append(size)
            for at in range(0, size, 10_000):
                time.sleep(max(0, start + at / 150_000 - time.monotonic()))
                request.rfile.read(min(10_000, size - at))
            return OK

        with stub(slow) as url:
            RingKv([url, f"{url}/b", f"{url}/c"], timeout=15).put("a", "x" * 900_000)
        self.assertEqual(sizes, [0, 900_002])

    def test_a_slow_upload_stays_with_its_node(self):
        self.upload_slowly()

    def test_a_slow_upload_stays_with_its_node_if_its_progress_is_invisible(self):
        with mock.patch("ringkv.connection._NOTSENT_LOWAT", None):
            self.upload_slowly()

    @unittest.skipUnless(sys.platform == "linux", "only Linux reports the bytes in flight")
    def test_a_small_body_stays_with_its_node_while_it_moves(self):
        """The upload takes 3 s, and a node may be silent for 1.5 s."""
        sizes = []

        def slow(request):
            sizes.append(left := int(request.headers.get("Content-Length", 0)))
            left -= len(request.rfile.read1(left))
            while left and (piece := request.rfile.read1(min(500, left))):
                left -= len(piece)
                time.sleep(len(piece) / 5000)
            return OK

        with stub(slow, buffer_bytes=1) as url, mock.patch("ringkv.transport._SILENCE_S", 1.5):
            RingKv(url).put("a", "x" * 16_000)
        self.assertEqual(sizes, [0, 16_002])

    def test_an_upload_leaves_a_node_that_stops_reading(self):
        done = threading.Event()
        with stub(lambda _: done.wait() and None) as stalled, stub(healthy) as url:
            kv = RingKv([stalled, url], timeout=4)
            self.assertEqual(kv.put("a", "x" * 900_000, operation={"RingKV-Operation": "a"}), {})
            done.set()


class Logins(unittest.TestCase):
    THREADS = 16

    def setUp(self):
        self.logins = 0
        self.valid = None
        self.has_arrived, self.may_respond = threading.Event(), threading.Event()
        stack = contextlib.ExitStack()
        self.url = stack.enter_context(stub(self.respond, tls=True))
        self.addCleanup(stack.close)
        self.addCleanup(self.may_respond.set)

    def respond(self, request):
        refused = problem(401, "UNAUTHENTICATED", "no")
        if request.path != "/v1/login":
            return OK if request.headers["Authorization"] == f"Bearer {self.valid}" else refused
        self.logins += 1
        if not self.has_arrived.is_set():
            self.has_arrived.set()
            self.may_respond.wait()
        if json.loads(body_of(request))["password"] != "right":
            return refused
        self.valid = "token"
        return 200, OK[1], json.dumps({"token": "token", "expiresInMs": 900_000}).encode()

    def client(self, password):
        return RingKv(self.url, ca_file=CLUSTER["ca"], user="ada", password=password)

    def read_together(self, kv):
        """No login ends before every thread needs one."""
        lock, together = kv._transport.login._lock, threading.Barrier(self.THREADS)

        def get(original=lock.get):
            together.wait(60)
            return original()

        self.may_respond.set()
        with mock.patch.object(lock, "get", get), ThreadPoolExecutor(self.THREADS) as pool:
            calls = [pool.submit(kv.read, "a") for _ in range(self.THREADS)]
        return {call.exception().code if call.exception() else "read" for call in calls}

    def test_threads_share_a_login_and_its_renewal(self):
        kv = self.client("right")
        self.assertEqual((self.read_together(kv), self.logins), ({"read"}, 1))
        self.valid = None
        self.assertEqual((self.read_together(kv), self.logins), ({"read"}, 2))

    def test_threads_share_a_refusal_but_a_later_call_tries_again(self):
        kv = self.client("wrong")
        self.assertEqual((self.read_together(kv), self.logins), ({"UNAUTHENTICATED"}, 1))
        self.assertRaisesRegex(RingKvError, "UNAUTHENTICATED", kv.read, "a")
        self.assertEqual(self.logins, 2)

    def test_a_login_in_progress_holds_up_a_thread_until_its_deadline_and_a_child_not_at_all(self):
        kv = self.client("right")
        with mock.patch("ringkv.transport._SILENCE_S", 60), ThreadPoolExecutor(1) as pool:
            first = pool.submit(kv.read, "a")
            self.has_arrived.wait()
            child = FORK.Process(target=kv.read, args=("a",))
            child.start()
            child.join()
            kv.timeout = 0.1
            self.assertRaisesRegex(NoResponseError, "to the login", kv.read, "a")
            self.may_respond.set()
            self.assertEqual((child.exitcode, first.result().value), (0, "{}"))
