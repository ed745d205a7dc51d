"""The secure cluster that python-client.test.ts provides, and a proxy that injects faults."""

import contextlib
import http.client
import http.server
import json
import multiprocessing
import os
import pathlib
import ssl
import threading
import urllib.parse

from ringkv import RingKv

CLUSTER = json.loads(os.environ["CLUSTER"])
PROJECT = pathlib.Path(__file__).parents[3]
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


def problem(status, code, retry, **more):
    body = {"status": status, "code": code, "detail": "injected", "retry": retry, **more}
    return status, {"Content-Type": "application/problem+json"}, json.dumps(body).encode()


RETRY = problem(409, "RETRY", "new-id")
BAD_GATEWAY = (502, {"Content-Type": "text/html"}, b"<h1>Bad Gateway</h1>")


def bytes_of(response):
    status, headers, body = response
    fields = {name.lower(): value for name, value in headers.items()}
    fields |= {"content-length": len(body), "connection": "close"}
    lines = [f"HTTP/1.1 {status} Status", *(f"{name}: {it}" for name, it in fields.items())]
    return "\r\n".join([*lines, "", ""]).encode() + body


@contextlib.contextmanager
def relay(route, *faults):
    """Yields the URL of a proxy. Each request for the route takes the next fault, if any is left.

    A fault gets a function that forwards the request. It returns a response, bytes or None.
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
                self.wfile.write(response if isinstance(response, bytes) else bytes_of(response))

        do_GET = do_PUT = do_PATCH = do_DELETE = do_POST

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()
    assert not left, "a fault was not injected"


def lose_response(forward):
    forward()
