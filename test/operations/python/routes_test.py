"""What each method does with its options, and what it returns."""

import dataclasses
import datetime
import pickle
import unittest

from ringkv import ConflictError, RingKvError
from support import admin, put

HOUR_MS = 3_600_000


class Routes(unittest.TestCase):
    def setUp(self):
        self.kv = admin()
        self.addCleanup(self.kv.close)

    def test_a_read_has_the_expiry_that_a_write_gave(self):
        kv = self.kv
        missing = kv.read("ttl")
        self.assertEqual((missing.value, missing.type, missing.timestamp), (None, None, None))
        first = kv.put("ttl", {"page": 1}, ttl_ms=HOUR_MS)["timestamp"]
        row = kv.read("ttl")
        self.assertAlmostEqual(row.expiry, first + HOUR_MS * 1000, delta=120e6)
        self.assertRaises(dataclasses.FrozenInstanceError, setattr, row, "value", 1)
        second = kv.merge("ttl", row.context, {"page": 2}, ttl_ms=2 * HOUR_MS)["timestamp"]
        self.assertAlmostEqual(kv.read("ttl").expiry, second + 2 * HOUR_MS * 1000, delta=120e6)
        kv.merge("ttl", kv.read("ttl").context, {"page": 3})
        self.assertIsNone(kv.read("ttl").expiry)
        self.assertEqual(kv.read("ttl", at=first), row)

    def test_a_false_precondition_changes_nothing(self):
        kv = self.kv
        self.assertRaises(ConflictError, kv.put, "guarded", {}, if_match="*")
        self.assertRaisesRegex(RingKvError, "NOT_FOUND", kv.patch, "guarded", {}, if_exists=True)
        old = kv.put("guarded", {"n": 1}, if_absent=True)["context"]
        patched = kv.patch("guarded", {"m": 2}, if_match=old)
        self.assertEqual((patched["value"], patched["type"]), ({"n": 1, "m": 2}, "json"))
        self.assertRaises(ConflictError, kv.put, "guarded", {}, if_absent=True)
        for stale in [old, ""]:
            self.assertRaises(ConflictError, kv.put, "guarded", {}, if_match=stale)
            self.assertRaises(ConflictError, kv.delete, "guarded", if_match=stale)
        kv.delete("guarded", if_match=patched["context"])
        self.assertIsNone(kv.read("guarded").type)

    def test_a_rejected_merge_has_its_three_sides(self):
        kv = self.kv
        context = kv.put("stock", {"left": 10})["context"]
        kv.merge("stock", context, {"left": 9}, actor="ada")
        with self.assertRaises(ConflictError) as raised:
            kv.merge("stock", context, {"left": 8}, actor="bob")
        error = pickle.loads(pickle.dumps(raised.exception))
        self.assertIn(error.conflicts[0].reason, str(error))
        for sides in [error, kv.conflicts("stock").conflicts[0]]:
            found = [side.value["left"] for side in (sides.base, sides.theirs, sides.mine)]
            self.assertEqual(found, [10, 9, 8])
        self.assertEqual(
            kv.merge("stock", context, {"left": 7}, on_conflict="lww")["outcome"], "WON"
        )

    def test_a_side_that_is_cut_has_only_a_preview(self):
        context = self.kv.put("long", "a" * 9000)["context"]
        self.kv.put("long", "short")
        with self.assertRaises(ConflictError) as raised:
            self.kv.merge("long", context, "b" * 9000)
        mine, theirs = raised.exception.mine, raised.exception.theirs
        self.assertEqual((set(mine.preview), theirs.value, theirs.preview), ({"b"}, "short", None))
        self.assertRaisesRegex(RingKvError, "^ANSWER_TOO_LARGE", lambda: mine.value)

    def test_an_edit_continues_from_what_was_stored(self):
        kv = self.kv
        context = kv.put("tags", ["a"])["context"]
        kv.merge("tags", context, ["a", b"b"])
        merged = kv.merge("tags", context, ["c", "a"])
        with self.assertRaisesRegex(ConflictError, "UNSEEN_VALUE"):
            kv.merge("tags", merged["context"], ["c", "a", "d"])
        kv.merge("tags", merged["stored"]["context"], [*merged["stored"]["value"], "d"])
        self.assertEqual(kv.read("tags").value, ["c", "a", b"b", "d"])

    def test_changes_of_an_integer_add_up_only_as_a_counter(self):
        context = self.kv.put("seats", 10)["context"]
        self.kv.merge("seats", context, 9)
        self.assertRaises(ConflictError, self.kv.merge, "seats", context, 8)
        self.assertEqual(self.kv.merge("seats", context, 8, {"": "counter"})["value"], 7)

    def test_a_condition_on_a_read_holds_until_the_key_changes(self):
        kv = self.kv
        for state in ["live", "deleted", "expired"]:
            kv.put(f"seen:{state}", 1, ttl_ms=1 if state == "expired" else None)
        kv.delete("seen:deleted")
        while kv.read("seen:expired").type:
            pass
        for key in ["seen:new", "seen:live", "seen:deleted", "seen:expired"]:
            same = {"key": key, "timestamp": kv.read(key).timestamp}
            steps = [{**same, "is": "!="}, same, same, {**same, "is": "!="}]
            found = [kv.transact({"if": [it], **put(key, 2)})["succeeded"] for it in steps]
            self.assertEqual(found, [False, True, False, True], key)

    def test_a_time_index_takes_dates_and_times(self):
        kv, east = self.kv, datetime.timezone(datetime.timedelta(hours=2, seconds=28))
        times = [datetime.datetime(2026, 3, day, 1, tzinfo=east) for day in (1, 2, 3)]
        for at, time in enumerate(times):
            written = kv.put(f"event:{at}", {"at": time})["timestamp"]
        for selection, wanted in [
            ({"gt": times[0]}, times[1:]),
            ({"equals": [times[1]]}, times[1:2]),
            ({"lt": datetime.date(2026, 3, 2)}, times[:2]),
        ]:
            rows = kv.query("events", "at", min_timestamp=written, **selection)
            found = [datetime.datetime.fromisoformat(row.value["at"]) for row in rows]
            self.assertEqual(found, wanted)
        with self.assertRaisesRegex(ValueError, "time zone"):
            kv.count(collection="events", index="at", gt=datetime.datetime(2026, 3, 1))

    def test_a_history_has_the_versions_newest_first(self):
        self.kv.put("versions", 1)
        self.kv.merge("versions", self.kv.read("versions").context, [2], type="json", actor="ada")
        self.kv.delete("versions")
        history = self.kv.history("versions")
        found = [(row.value, row.type) for row in history.rows]
        self.assertEqual(
            (found, history.complete), ([(None, None), ([2], "json"), (1, "int")], True)
        )
        merged, first = (row.clock for row in history.rows[1:])
        self.assertEqual([name[0] for name in first], ["@"])
        self.assertTrue(all(merged[name] >= counter for name, counter in first.items()))
        self.assertNotEqual(merged, first)
        self.assertFalse(self.kv.history("versions", limit=1).complete)

    def test_scans_and_queries_continue_across_pages(self):
        kv, keys = self.kv, [f"page:{at}" for at in range(7)]
        puts = [{"op": "put", "key": it, "value": {"n": at}} for at, it in enumerate(keys)]
        written = kv.transact({"then": puts})["timestamp"]
        for size in [1, 3, 100]:
            paging = {"page_size": size, "min_timestamp": written}
            for limit in [None, 0, 3, 4, 9]:
                scan = kv.scan("page:", limit=limit, **paging)
                query = kv.query("pages", "n", gte=0, reverse=True, limit=limit, **paging)
                self.assertEqual([row.key for row in scan], keys[:limit])
                self.assertEqual([row.key for row in query], keys[::-1][:limit])
            scan = kv.scan("page:", after="page:1", keys_only=True, **paging)
            self.assertEqual([(it.key, it.value) for it in scan], [(it, None) for it in keys[2:]])
        self.assertEqual(kv.count(collection="pages", index="n", lt=2, min_timestamp=written), 2)
        scan = kv.scan(collection="pages", page_size=2, min_timestamp=written)
        next(scan)
        kv.delete(keys[-1])
        self.assertEqual([row.key for row in scan], keys[1:])
        with self.assertRaisesRegex(RingKvError, "compared as text"):
            kv.count(collection="pages", index="n", gte="-1h")
