"""Makes the calls that its input describes, one at a time, and prints the seconds they took."""

from __future__ import annotations

import base64
import http.client
import json
import sys
import time
from typing import Any


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def decoded(text: str) -> str:
    return base64.b64decode(text).decode()


class Etcd:
    """etcd has no Python client of its own, so this is the least that its JSON gateway needs."""

    def __init__(self, port: int) -> None:
        self._connection = http.client.HTTPConnection("127.0.0.1", port)

    def get(self, key: str) -> Any:
        return decoded(self._call("range", key=key)["kvs"][0]["value"])

    def put(self, key: str, value: str) -> Any:
        return self._call("put", key=key, value=value)["header"]["revision"]

    def scan(self, prefix: str) -> list[Any]:
        end = prefix[:-1] + chr(ord(prefix[-1]) + 1)
        rows = self._call("range", key=prefix, range_end=end)["kvs"]
        return [(decoded(row["key"]), decoded(row["value"])) for row in rows]

    def _call(self, method: str, **members: str) -> Any:
        body = json.dumps({name: encoded(text) for name, text in members.items()})
        self._connection.request("POST", f"/v3/kv/{method}", body.encode())
        return json.loads(self._connection.getresponse().read())


class RingKv:
    def __init__(self, port: int, path: str) -> None:
        sys.path.insert(0, path)
        import ringkv

        self._kv = ringkv.RingKv([f"http://127.0.0.1:{port}"])

    def get(self, key: str) -> Any:
        return self._kv.read(key).value

    def put(self, key: str, value: str) -> Any:
        return self._kv.put(key, value)["timestamp"]

    def scan(self, prefix: str) -> list[Any]:
        return [(row.key, row.value) for row in self._kv.scan(prefix)]


def main() -> None:
    job = json.load(sys.stdin)
    store = RingKv(job["port"], job["path"]) if "path" in job else Etcd(job["port"])
    values = job["values"]
    rows = [(key, values[at % len(values)]) for at, key in enumerate(job["keys"])]
    # This opens the connection.
    store.get(rows[0][0])
    start = time.perf_counter()
    for call in range(job["count"]):
        key, value = rows[call % len(rows)]
        if job["operation"] == "get":
            assert store.get(key) == value, f"{key} has a wrong value"
        elif job["operation"] == "put":
            assert store.put(key, values[(call + 1) % len(values)]), f"{key} was not written"
        else:
            assert store.scan(job["prefix"]) == rows, "the scan has wrong rows"
    print(time.perf_counter() - start)


main()
