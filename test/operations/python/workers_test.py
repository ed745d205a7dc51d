"""Forked workers with threads, while the leader is killed."""

import os
import random
import signal
import unittest
from concurrent.futures import ThreadPoolExecutor

from support import CLUSTER, FORK, add, admin


class Workers(unittest.TestCase):
    def test_forked_workers_lose_no_write_when_the_leader_is_killed(self):
        processes, threads, rounds = 3, 2, 8
        accounts = [f"account:{at}" for at in range(6)]
        kv = admin()
        start = kv.transact(add(100, *accounts))["timestamp"]
        changes = kv.watch("account:", start - 1)
        versions = {(next(changes)["key"], start)}

        def transfers_of(worker):
            chance = random.Random(worker)
            return [(*chance.sample(accounts, 2), chance.randint(1, 9)) for _ in range(rounds)]

        def work(worker):
            for at, (source, target, amount) in enumerate(transfers_of(worker)):
                if (worker, at) == (0, rounds // 2):
                    os.kill(CLUSTER["leaderPid"], signal.SIGKILL)
                kv.transact({"then": add(-amount, source)["then"] + add(amount, target)["then"]})
                tally, context = kv.get("tally")
                kv.merge("tally", context, {"n": (tally or {"n": 0})["n"] + 1}, {"/n": "counter"})

        def serve(first):
            with ThreadPoolExecutor(threads) as pool:
                list(pool.map(work, range(first, first + threads)))

        children = [FORK.Process(target=serve, args=(at * threads,)) for at in range(processes)]
        for child in children:
            child.start()
        for child in children:
            child.join()
        self.assertEqual([child.exitcode for child in children], [0] * processes)

        expected = dict.fromkeys(accounts, 100)
        for worker in range(processes * threads):
            for source, target, amount in transfers_of(worker):
                expected[source] -= amount
                expected[target] += amount
        self.assertEqual({key: kv.get(key)[0] for key in accounts}, expected)
        self.assertEqual(kv.get("tally")[0], {"n": processes * threads * rounds})

        # The watch was open on the node that died.
        while len(versions) < len(accounts) + 2 * processes * threads * rounds:
            change = next(changes)
            versions.add((change["key"], change["timestamp"]))
