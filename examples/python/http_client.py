"""Merges, retries and watches over the HTTP API, with only the standard library.

    python3 examples/python/http_client.py http://127.0.0.1:7601 http://127.0.0.1:7602
"""

import http.client
import json
import secrets
import sys
import time
import urllib.error
import urllib.parse
import urllib.request

TIMEOUT_S = 30
OPERATION_MICROS = 60_000_000


class RingKvError(Exception):
    def __init__(self, problem):
        super().__init__(f"{problem['code']}: {problem['detail']}")
        self.code = problem["code"]


class RingKv:
    """A client for one thread."""

    def __init__(self, urls, keyspace="default"):
        self.urls = list(urls)
        self.base = f"/v1/keyspaces/{keyspace}"
        self.client = secrets.token_hex(16)
        self.sequence = 0
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def get(self, key):
        """Returns a value and its context. The value is None if the key has none."""
        path = f"{self.base}/keys?{urllib.parse.urlencode({'key': key})}"
        status, headers, body = self._send("GET", path, accepted="NOT_FOUND")
        return (body if status == 200 else None), headers["RingKV-Context"]

    def merge(self, key, context, document, rules=None):
        """Writes a document that is based on a read. Returns the outcome and the stored value."""
        path = f"{self.base}/merge?{urllib.parse.urlencode({'key': key})}"
        body = {"context": context, "value": {"json": document}, "merge": rules or {}}
        return self._send("POST", path, body, self.new_operation())[2]

    def transact(self, transaction, operation=None):
        path = f"{self.base}/txn"
        return self._send("POST", path, transaction, operation or self.new_operation())[2]

    def new_operation(self):
        """The headers under which a write takes effect once, however often it is sent."""
        # A busy client would instead add the time since its last response to that response's time.
        now = int(self._send("POST", "/v1/operations")[1]["RingKV-Time"])
        self.sequence += 1
        return {
            "RingKV-Operation": f"{self.client}.{self.sequence}.{now + OPERATION_MICROS}",
            "RingKV-Low-Water": str(self.sequence),
        }

    def watch(self, prefix, after):
        """Yields the changes after a timestamp, at least once, and resumes on another node."""
        path = f"{self.base}/watch?{urllib.parse.urlencode({'prefix': prefix, 'from': after})}"
        resume = {}
        while True:
            request = urllib.request.Request(self.urls[0] + path, headers=resume)
            try:
                with self.opener.open(request, timeout=TIMEOUT_S) as stream:
                    for event in _events(stream):
                        if event["event"] in ("put", "delete"):
                            yield json.loads(event["data"])
                        if "id" in event:
                            resume = {"Last-Event-ID": event["id"]}
            except urllib.error.HTTPError as error:
                raise RingKvError(json.load(error)) from None
            except (OSError, http.client.HTTPException):
                pass
            self._fail_over()

    def _send(self, method, path, body=None, operation=None, accepted=None):
        """Resends the request unchanged, to one node after another, until its outcome is known."""
        data = None if body is None else json.dumps(body).encode()
        headers = {"Content-Type": "application/json", **(operation or {})}
        deadline = time.monotonic() + TIMEOUT_S
        while True:
            request = urllib.request.Request(self.urls[0] + path, data, headers, method=method)
            try:
                with self.opener.open(request, timeout=TIMEOUT_S) as response:
                    return response.status, response.headers, _decode(response)
            except urllib.error.HTTPError as error:
                problem = json.load(error)
                if problem["code"] == accepted:
                    return error.code, error.headers, problem
                if problem["retry"] in ("no", "new-id") or time.monotonic() > deadline:
                    raise RingKvError(problem) from None
                time.sleep(problem.get("retryAfterMs", 0) / 1000)
            except (OSError, http.client.HTTPException):
                if time.monotonic() > deadline:
                    raise
            self._fail_over()

    def _fail_over(self):
        self.urls.append(self.urls.pop(0))
        time.sleep(0.1)


def _decode(response):
    """The media type tells a string and bytes from a document, an integer or a list."""
    media_type, body = response.headers.get_content_type(), response.read()
    if media_type == "application/octet-stream":
        return body
    if media_type == "text/plain":
        return body.decode()
    return json.loads(body)


def _events(stream):
    """Parses server-sent events. An event counts only once its blank line has arrived."""
    event = {}
    for line in stream:
        if line == b"\n":
            if "event" in event:
                yield event
            event = {}
        else:
            name, _, value = line.decode(errors="replace").rstrip("\n").partition(": ")
            event[name] = value


def main(urls):
    kv = RingKv(urls)
    start = kv.transact({"then": [{"op": "delete", "key": key} for key in ("py:cart", "py:sum")]})

    # Two devices change the cart that both have read.
    _, context = kv.get("py:cart")
    kv.merge("py:cart", context, {"tea": 1})
    merged = kv.merge("py:cart", context, {"jam": 2})
    print("merge:", merged["outcome"], merged["value"]["json"])

    deposit = {"then": [{"op": "increment", "key": "py:sum", "by": 5}]}
    operation = kv.new_operation()
    kv.transact(deposit, operation)
    print("after a repeated deposit:", kv.transact(deposit, operation)["results"][0]["value"])

    for change in kv.watch("py:cart", start["timestamp"]):
        print("change:", change["key"], change["value"]["json"])
        if change["timestamp"] == merged["timestamp"]:
            break


if __name__ == "__main__":
    main(sys.argv[1:] or ["http://127.0.0.1:7601"])
