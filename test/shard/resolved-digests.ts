/**
 * Checks the invariant behind the online consistency check (src/shard/range-digest.ts): for a given
 * resolved state, every replica returns the same digest, now or at any later time, or none at all.
 */
import assert from 'node:assert/strict'
import { timestamp, type Key } from '../../src/base/ids.ts'
import {
  digestObstacle,
  headsBetween,
  historyBetween,
  RangeDigest,
  resolvedState,
  type DigestRequest,
} from '../../src/shard/range-digest.ts'
import { metaKey } from '../../src/shard/rows/keys.ts'
import { decodeMeta } from '../../src/shard/state/meta-row.ts'
import { KEYSPACE, SHARD, type TestReplica } from './replica.ts'

/** Maximum number of states that are tracked at once. */
const REQUESTS_MAX = 12

interface Asked {
  readonly request: DigestRequest
  digest: string | undefined
}

export class ResolvedDigests {
  private asked: Asked[] = []
  /** Number of digests that were compared with an earlier one. */
  compared = 0

  /**
   * Requests digests from all replicas for the first replica's current state and for earlier
   * states.
   */
  check(replicas: readonly TestReplica[]): void {
    const { machine } = replicas[0]!
    const resolved = resolvedState(machine)
    for (const collectedUpTo of [machine.gcPoint(KEYSPACE), resolved.settledAt]) {
      const range = { start: { token: 0, key: '' as Key }, end: undefined, cutBytes: 0 }
      const shard = { shard: SHARD, keyspace: KEYSPACE, rangeEpoch: machine.descriptor.epoch.range }
      const request = { ...resolved, ...shard, ...range, collectedUpTo: timestamp(collectedUpTo) }
      this.asked.push({ request, digest: undefined })
    }
    this.asked = this.asked.slice(-REQUESTS_MAX)
    for (const asked of this.asked) {
      for (const replica of replicas) this.compare(asked, replica)
    }
  }

  private compare(asked: Asked, replica: TestReplica): void {
    const digest = digestOf(replica, asked.request)
    if (digest === undefined) return
    if (asked.digest !== undefined) this.compared++
    asked.digest ??= digest
    assert.equal(digest, asked.digest, `digests differ for ${JSON.stringify(asked.request)}`)
  }
}

/** Returns undefined if the replica's engine cannot provide this state. */
export function digestOf({ engine }: TestReplica, request: DigestRequest): string | undefined {
  const meta = decodeMeta(engine.get(metaKey(SHARD))!)
  if (digestObstacle(meta, request) !== undefined) return undefined
  const { keyspace, start, end } = request
  const digest = new RangeDigest(request, meta)
  digest.addHeads(engine.read(headsBetween(meta, keyspace, start, end)))
  digest.addHistory(engine.read(historyBetween(meta, keyspace, start, end)))
  return `${digest.value} of ${digest.versions}`
}
