"""Queries whose collection changes while they are read."""

import random
import unittest
import urllib.parse

from ringkv import RingKv, RingKvError
from support import ADMIN, URLS


class Client(RingKv):
    """Calls `before` with the parameters of each request, which may raise a node's error."""

    before = staticmethod(lambda parameters: None)
    retained_from = 0

    def read(self, key, *, at):
        if at < self.retained_from:
            raise refusal("SNAPSHOT_TOO_OLD")
        return super().read(key, at=at)

    def _fetch(self, target):
        self.before(dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(target).query)))
        return super()._fetch(target)


def refusal(code, detail="injected"):
    return RingKvError({"code": code, "detail": detail, "retry": "no"})


def without_history(parameters):
    if "existingAt" in parameters:
        raise refusal("SNAPSHOT_TOO_OLD")


class Queries(unittest.TestCase):
    rounds = 0

    def setUp(self):
        self.kv = Client(URLS, tls=ADMIN, timeout=120)
        self.addCleanup(self.kv.close)

    def fill(self, count):
        """Writes documents with the prices 0, 1, 2 and so on, to a shelf that is new."""
        Queries.rounds += 1
        self.shelf = Queries.rounds
        keys = [f"product:{{{self.shelf}}}{at:02}" for at in range(count)]
        self.written = self.write(dict(zip(keys, range(count))))
        return keys

    def write(self, prices):
        puts = [
            {"op": "put", "key": key, "value": {"shelf": self.shelf, "price": price}}
            for key, price in prices.items()
        ]
        return self.kv.transact({"then": puts})["timestamp"]

    def query(self, **options):
        options = {"page_size": 2, "min_timestamp": self.written, **options}
        return self.kv.query("products", "byPrice", equals=[self.shelf], **options)

    def test_the_results_are_those_of_a_model_whatever_the_loop_writes(self):
        draw = random.Random(3)
        for turn in range(12):
            self.kv.before = Client.before if turn % 3 == 0 else without_history
            keys = self.fill(8)
            limit = draw.choice([None, None, 8, 3])
            options = {"reverse": turn % 2 == 1, "keys_only": turn % 4 == 3, "limit": limit}
            if turn >= 6:
                options["partition"] = str(self.shelf)
            throughout, versions, found = set(keys), set(zip(keys, range(8))), []
            for row in self.query(lt=20, **options):
                found.append(row.key)
                self.assertLess(len(found), 30, "the iteration does not end")
                if not options["keys_only"]:
                    self.assertIn((row.key, row.value["price"]), versions)
                    self.assertLess(row.value["price"], 20)
                changed = [row.key, row.key + "+", *draw.sample(keys, 2)]
                prices = {key: draw.randint(-10, 21) for key in changed}
                self.write(prices)
                versions |= set(prices.items())
                throughout -= {key for key, price in prices.items() if price >= 20}
            with self.subTest(turn=turn, found=found):
                self.assertEqual(len(set(found)), len(found))
                self.assertLessEqual(len(found), limit or 30)
                if len(found) != limit:
                    self.assertLessEqual(throughout, set(found))
                if turn % 3 == 0:
                    self.assertLessEqual(set(found), set(keys))

    def test_a_document_that_moves_behind_the_loop_comes_last_as_a_whole_row(self):
        keys = self.fill(5)
        rows = self.query()
        next(rows)
        written = self.write({keys[2]: -1})
        *others, last = rows
        self.assertEqual([row.key for row in others], [keys[1], keys[3], keys[4]])
        self.assertEqual([last], list(self.query(limit=1, min_timestamp=written)))

    def test_the_final_listing_is_one_snapshot(self):
        keys = self.fill(5)
        fetch, moves = self.kv._fetch, []

        def move_between_pages(target):
            if "limit=10000" in target and "cursor=" in target:
                moves.append(self.write({keys[4]: -10 - len(moves)}))
            return fetch(target.replace("limit=10000", "limit=1"))

        self.kv._fetch = move_between_pages
        rows = self.query()
        next(rows)
        self.write({keys[4]: 0.5})
        self.assertEqual([row.key for row in rows], keys[1:])
        self.assertGreater(len(moves), 1)

    def test_late_documents_are_listed_again_once_their_snapshot_has_expired(self):
        keys = self.fill(5)
        rows = self.query()
        next(rows)
        self.write(dict.fromkeys(keys, -1))
        self.assertEqual([next(rows).key, next(rows).key], keys[1:3])
        self.kv.retained_from = self.write(dict.fromkeys(keys, -2))
        self.assertEqual(
            [(it.key, it.value["price"]) for it in rows], [(it, -2) for it in keys[3:]]
        )

    def test_at_reads_one_snapshot(self):
        keys = self.fill(5)
        self.write({keys[4]: -1})
        self.assertEqual([row.key for row in self.query(at=self.written, min_timestamp=None)], keys)
