"""The package sends every data route and parameter of the OpenAPI document, or omits it here."""

import contextlib
import inspect
import json
import re
import unittest
import urllib.parse

from ringkv import RingKv, RingKvError
from support import PROJECT, problem
from transport_test import body_of, stub

DOCUMENT = json.loads((PROJECT / "docs/reference/openapi.json").read_text(encoding="utf-8"))

OMITTED_ROUTES = {
    *["listCollections", "getCollection", "defineCollection", "dropCollection", "dropIndex"],
    "head",  # `read` returns the same headers.
    *["login", "newOperation", "resolve"],  # The client calls these itself.
    "openApi",
}
# The client sets these itself.
AUTOMATIC = {"timeoutMs", "cursor", "partial", "existingAt", "ringkv-low-water", "last-event-id"}
OMITTED_PARAMETERS = {
    "get": {"if-match", "if-none-match"},  # They serve caches.
    "delete": {"if-none-match"},  # It would delete only what does not exist.
}
METHODS = {"get": "read"}
# The keywords that are not the parameter's name in snake case.
KEYWORDS = {
    "ringkv-operation": "operation",
    "if-none-match": "if_absent",
    "from": "after",
    "merge": "rules",
    "value": "document",
}
ARGUMENTS = {"operation": {"RingKV-Operation": "7"}, "rules": {"/a": "max"}, "patch": {}}
ARGUMENTS |= {"transaction": {}, "limit": 7}


def resolved(node):
    if "$ref" not in node:
        return node
    _, _, section, name = node["$ref"].split("/")
    return DOCUMENT["components"][section][name]


def routes():
    """Yields the name, method, last fixed path segment and parameters of each route."""
    for path, methods in DOCUMENT["paths"].items():
        for method, route in methods.items():
            parameters = [resolved(each) for each in route.get("parameters", [])]
            names = {it["name"] for it in parameters if it["in"] == "query"}
            names |= {it["name"].lower() for it in parameters if it["in"] == "header"}
            name = route["operationId"].removesuffix("ByQuery")
            # The body of a transaction is passed on as it is, and others are a single value.
            if name == "merge":
                schema = route["requestBody"]["content"]["application/json"]["schema"]
                names |= set(resolved(schema)["properties"])
            yield name, method.upper(), path.removesuffix("/{key}").rpartition("/")[2], names


class OpenApi(unittest.TestCase):
    def test_each_route_and_parameter_is_sent_or_listed_as_omitted(self):
        sent = []

        def record(request):
            target = urllib.parse.urlsplit(request.path)
            body = body_of(request)
            names = {*urllib.parse.parse_qs(target.query), *map(str.lower, request.headers)}
            names |= set(json.loads(body)) if target.path.endswith("/merge") else set()
            sent.append((request.command, target.path.rpartition("/")[2], names))
            return problem(400, "INVALID_ARGUMENT", "no")

        self.assertLess(OMITTED_ROUTES, {name for name, *_ in routes()})
        with stub(record) as url:
            for name, method, segment, names in routes():
                if name in OMITTED_ROUTES:
                    continue
                with self.subTest(name):
                    wanted = names - AUTOMATIC - OMITTED_PARAMETERS.get(name, set())
                    call = getattr(RingKv(url), METHODS.get(name, name))
                    parameters = inspect.signature(call).parameters.values()
                    keywords = {it.name for it in parameters if it.default is it.empty}
                    keywords |= {KEYWORDS.get(it, snake_case(it)) for it in wanted}
                    sent.clear()
                    with contextlib.suppress(RingKvError):
                        next(call(**{it: ARGUMENTS.get(it, "7") for it in keywords}))
                    self.assertEqual([it[:2] for it in sent], [(method, segment)])
                    self.assertEqual(wanted - sent[0][2], set())


def snake_case(name):
    return re.sub("[A-Z]", r"_\g<0>", name).replace("-", "_").lower()
