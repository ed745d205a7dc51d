"""Merges, a repeated transaction and a watch with the `ringkv` package (docs/guide/python.md).

pip install ./clients/python
python3 examples/python/cart.py http://127.0.0.1:7601 http://127.0.0.1:7602
"""

import sys

from ringkv import RingKv


def main(urls: list[str]) -> None:
    kv = RingKv(urls)
    start = kv.transact({"then": [{"op": "delete", "key": key} for key in ("py:cart", "py:sum")]})

    # Two devices change the cart that both have read.
    _, context = kv.get("py:cart")
    kv.merge("py:cart", context, {"tea": 1})
    merged = kv.merge("py:cart", context, {"jam": 2})
    print("merge:", merged["outcome"], merged["value"])

    deposit = {"then": [{"op": "increment", "key": "py:sum", "by": 5}]}
    operation = kv.new_operation()
    kv.transact(deposit, operation)
    print("after a repeated deposit:", kv.transact(deposit, operation)["results"][0]["value"])

    for change in kv.watch("py:cart", start["timestamp"]):
        print("change:", change["key"], change["value"])
        if change["timestamp"] == merged["timestamp"]:
            break
    kv.close()


if __name__ == "__main__":
    main(sys.argv[1:] or ["http://127.0.0.1:7601"])
