/** What the commit model shows holds for the product only if their participants agree. */
import assert from 'node:assert/strict'
import { timestamp, type Timestamp } from '../../src/base/ids.ts'
import { SeededRandom } from '../../src/base/random.ts'
import type { Command } from '../../src/shard/messages/command.ts'
import type { LastStep } from '../../src/txn/last-step.ts'
import * as real from '../shard/replica.ts'
import { ModelShard, type Request } from './model-shard.ts'

const { PARTICIPANTS, SECOND, T0 } = real
const EXPIRIES = [10, 20, 30].map((seconds) => timestamp(T0 + seconds * SECOND))
/** Makes the model accept every valid prepare, and leave its clock alone. */
const NO_CHANCE = { float: () => 0.5, integer: () => 0 }

function commandOf(expiry: Timestamp, request: Request): Command {
  const id = real.operationId(1, expiry)
  switch (request.kind) {
    case 'prepare': {
      const { requestHash, last } = request
      const facts = { requestHash, ...(last && { last: { ...last, compares: [] } }) }
      return { ...real.prepare(id, [real.put('k', 'v')], { participants: request.list }), ...facts }
    }
    case 'resolve':
      return real.resolve(id, request.list)
    case 'abort':
      return real.abort(id, request.list)
    case 'commit':
      return real.commit(id, request.at)
    case 'forget':
      return { kind: 'forget', ids: [id] }
  }
}

/** One that commits, one that aborts, and one with a vote that expires at that very moment. */
function lastStepsAt(now: number): LastStep[] {
  const step = { after: timestamp(now - 1), leastExpiry: timestamp(now + SECOND) }
  const abortRecord = { code: 'CONFLICT', message: '' } as const
  return [step, { ...step, abortRecord }, { ...step, leastExpiry: timestamp(now) }]
}

describe('a shard that receives the commands of three uses of an id', () => {
  it('responds like the participant of the commit model, also after restarts', () => {
    const seen = new Set<string>()
    for (let seed = 1; seed <= 150; seed++) {
      const random = new SeededRandom(seed)
      const pick = <T>(from: readonly T[]): T => from[random.integer(0, from.length - 1)]!
      const [shard, model] = [new real.TestShard(), new ModelShard(NO_CHANCE)]
      for (let second = 1; second < 35; second += random.integer(1, 3)) {
        shard.now = model.clock = T0 + second * SECOND
        const list = pick([PARTICIPANTS, PARTICIPANTS, PARTICIPANTS.toReversed()])
        const request = pick<Request>([
          { kind: 'prepare', list, requestHash: 1 },
          { kind: 'prepare', list, requestHash: 2 },
          { kind: 'prepare', list, requestHash: 1, last: pick(lastStepsAt(shard.now)) },
          { kind: 'resolve', list: pick([list, []]) },
          { kind: 'abort', list, rejection: { code: 'RETRY', message: '' } },
          { kind: 'commit', at: timestamp(shard.now - pick([1, 5 * SECOND])) },
          { kind: 'forget' },
        ])
        const expiry = pick(EXPIRIES)
        const { kind } = model.apply(expiry, request)
        const reply = shard.one(commandOf(expiry, request))
        assert.equal(real.kindOf(reply), kind, `seed ${seed}, second ${second}`)
        seen.add(kind)
        if (random.float() < 0.05) shard.restart()
      }
    }
    assert.equal(seen.size, 7, [...seen].join())
  })
})
