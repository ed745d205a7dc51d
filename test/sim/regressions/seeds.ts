/**
 * Regression runs: simulations that once failed, each with the bug that it found. A seed produces a
 * different run whenever code that consumes randomness or time changes, so the drawn values are
 * recorded: `recorded/SEED.jsonl` has the run's options on its first line and one fault on each
 * other line. `npm run sim -- --seed N --record` prints this for any seed.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Fault } from '../faults.ts'
import type { SimulationOptions } from '../simulation.ts'

export interface Regression {
  /** The bug that the run found. */
  readonly name: string
  readonly options: SimulationOptions
}

export const REGRESSIONS: readonly Regression[] = [
  {
    name: 'after one wall clock had been ahead, nodes rejected timestamps that other nodes had issued',
    options: recorded(214),
  },
  {
    name: 'entries after a snapshot were acknowledged before it, and appeared lost until it was installed',
    options: recorded(108),
  },
  {
    name: 'a snapshot transfer whose offer was replaced kept its slot, until no follower could get a snapshot',
    options: recorded(9035),
  },
  {
    name: 'a node with a wrong clock kept leading: it chose a transferee just when the core had reset its liveness flags',
    options: recorded(9095),
  },
  {
    name: 'the same with a shard that two blocked transactions kept awake, and a snapshot transfer to a dead node',
    options: recorded(9074),
  },
  {
    name: 'a value that had expired before it was committed was swept at its expiry, was not collected there, and ended the node',
    options: recorded(23008),
  },
  {
    name: 'a node that replayed a split put its halves into an incomplete map, leaving tokens and watches without a shard',
    options: recorded(48),
  },
  {
    name: 'a leader was elected before its disk had the term, and after a crash once more in the same term, with another log',
    options: recorded(194),
  },
  {
    name: 'a shard whose live nodes all had wrong clocks accepted no commands, since it had no transferee',
    options: recorded(180),
  },
  {
    name: 'a stale read was checked against just-corrected clocks that its gateway did not know yet',
    options: recorded(90014),
  },
  {
    name: 'the placement group lost a voter while it grew, and the growth held up the repair for a minute',
    options: recorded(270),
  },
  {
    name: 'the simulator waited for the response of a node that was being removed',
    options: recorded(332),
  },
  {
    name: 'the simulator asked a node for placement whose packets were still delayed',
    options: recorded(439),
  },
  {
    name: 'the last batch of a graceful stop swept a key that had been written again, since the cache was closed',
    options: recorded(5),
  },
  {
    name: 'the initial scan of a watch failed for good at a leader that had just woken from suspension',
    options: recorded(72063),
  },
  {
    name: 'an undrain succeeded without effect on a node whose map did not show the drain yet',
    options: recorded(72098),
  },
  {
    name: 'a receipt above the threshold for omitted values was loaded as an outline, and ended the node',
    options: recorded(2),
  },
  {
    name: 'a client asked for an outcome to be kept on the session that had just broken',
    options: recorded(16),
  },
]

function recorded(seed: number): SimulationOptions {
  const text = readFileSync(join(import.meta.dirname, 'recorded', `${seed}.jsonl`), 'utf8')
  const [options, ...plan] = text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown)
  return {
    largeValues: false,
    randomSteps: false,
    hosts: 0,
    ...(options as SimulationOptions),
    plan: plan as Fault[],
  }
}
