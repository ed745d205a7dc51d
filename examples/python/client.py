"""RingKV from Python: put, get, a transaction, a conflict and a safe retry.

    apt install python3-grpcio python3-grpc-tools
    python3 -m grpc_tools.protoc -I proto --python_out=. --grpc_python_out=. ringkv/v1/kv.proto
    PYTHONPATH=. python3 examples/python/client.py 127.0.0.1:7401 127.0.0.1:7402

After a fork, create new channels: see docs/reference/grpc.md "Retry writes safely".
"""

import os
import sys
import time

import grpc
from ringkv.v1 import kv_pb2 as kv
from ringkv.v1 import kv_pb2_grpc

TIMEOUT_S = 5
ID_LIFETIME_US = 60_000_000
RETRYABLE = {"NO_QUORUM", "OVERLOADED", "DEADLINE", "OUTCOME_UNKNOWN"}
# By default, gRPC receives only 4 MiB.
OPTIONS = [("grpc.max_receive_message_length", 17 << 20)]

nodes = [kv_pb2_grpc.KvStub(grpc.insecure_channel(address, OPTIONS)) for address in sys.argv[1:]]


def error_of(failure):
    """RingKV's error, or None if the node did not respond."""
    trailer = dict(failure.trailing_metadata() or ()).get("ringkv-error-bin")
    return None if trailer is None else kv.Error.FromString(trailer)


def call(method, request, attempts=10):
    """Retries across the nodes. A write's header makes it take effect at most once."""
    for attempt in range(1, attempts + 1):
        try:
            return getattr(nodes[attempt % len(nodes)], method)(request, timeout=TIMEOUT_S)
        except grpc.RpcError as failure:
            error = error_of(failure)
            if attempt == attempts or (error is not None and error.name not in RETRYABLE):
                raise
            time.sleep(0.1 * attempt)


def header():
    """A new operation id. It expires by the cluster's clock, not by this machine's.

    Each id has its own random client, because forked workers would share one that is stored.
    """
    now = call("Begin", kv.BeginRequest()).timestamp
    operation = kv.OperationId(client=os.urandom(16), sequence=1, expiry=now + ID_LIFETIME_US)
    return kv.WriteHeader(id=operation)


def put(key, value, **options):
    return call("Put", kv.PutRequest(header=header(), key=key, value=value, **options))


def get(key):
    """A missing key has a context too. A put with an empty context overwrites any value."""
    return call("Get", kv.GetRequest(key=key, context_if_missing=True)).row


put(b"greeting", kv.Value(string="hello"))
print("greeting:", get(b"greeting").value.string)

# Move 30 from one account to another if it has enough, atomically across shards.
put(b"account:a", kv.Value(int=100))
put(b"account:b", kv.Value(int=0))
enough = kv.Compare(key=b"account:a", relation=kv.Compare.RELATION_GREATER, value=kv.Value(int=29))
transfer = [
    kv.Operation(increment=kv.IncrementRequest(key=b"account:a", by=-30)),
    kv.Operation(increment=kv.IncrementRequest(key=b"account:b", by=30)),
]
response = call("Transact", kv.TransactRequest(header=header(), compare=[enough], then=transfer))
print("transfer:", response.succeeded, [result.written.value.int for result in response.results])

# A write with the context of a read conflicts with any write since that read.
context = get(b"greeting").context
put(b"greeting", kv.Value(string="hi"))
try:
    put(b"greeting", kv.Value(string="hey"), context=context)
except grpc.RpcError as failure:
    conflict = error_of(failure).conflicts[0]
    assert not (conflict.theirs.truncated or conflict.mine.truncated)  # else get the key
    print("conflict:", conflict.theirs.value.string, "against", conflict.mine.value.string)

# Resend a request, as after a lost response. The operation id deduplicates it.
deposit = kv.IncrementRequest(header=header(), key=b"account:b", by=5)
call("Increment", deposit)
call("Increment", deposit)
print("after a repeated deposit:", get(b"account:b").value.int)
