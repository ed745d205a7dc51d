/** The locks of a failed coordinator delay a request no longer than a failover may. */
import assert from 'node:assert/strict'
import { hasCode } from '../../../src/base/errors.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { keysOfShards, RigCluster, type RigOptions } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'

/** The guaranteed maximum unavailability. */
const GAP_MS = 1_500
const TRANSACTIONS = 40

type Pair = readonly [string, string]

let cluster: RigCluster

const FAULTS: Readonly<Record<string, (victim: RigNode) => Promise<void> | void>> = {
  dies: ({ id }) => cluster.crash(id),
  'is stopped': ({ time }) => time.pause(),
  'cannot receive': ({ id }) => {
    for (const other of cluster.all) if (other.id !== id) cluster.network.cut(other.id, id)
  },
  'restarts at once': ({ id }) => {
    cluster.crash(id)
    return cluster.start(id)
  },
}

/** Each makes one request for the keys of a pair. */
const REQUESTS: readonly ((client: RigClient, pair: Pair) => Promise<unknown>)[] = [
  (client, pair) => Promise.all(pair.map((key) => client.put(key, 'later'))),
  async (client, pair) => {
    const [one, other] = await Promise.all(pair.map((key) => client.get(key)))
    assert.equal(one, other, 'half of a transaction is visible')
  },
  // A younger prepare does not wait for a lock, but loses.
  async function transfer(client, pair): Promise<void> {
    await client
      .putAll({ [pair[0]]: 'later', [pair[1]]: 'later' })
      .catch(async (error: unknown) => {
        if (!hasCode(error, 'RETRY')) throw error
        await new Promise<void>((resolve) => cluster.time.after(50, resolve))
        await transfer(client, pair)
      })
  },
]

const locks = (): number =>
  cluster.shards.reduce((sum, shard) => sum + cluster.leader(shard).replica.machine.locks.size, 0)

/** Returns the coordinator and the keys of transactions that have just prepared. */
async function prepared(
  options: RigOptions,
  isLeader: boolean,
): Promise<{ victim: RigNode; pairs: Pair[] }> {
  cluster = await RigCluster.started({ settings: { initialShards: 2 }, ...options })
  const leaders = cluster.shards.map((shard) => cluster.leader(shard).node)
  const victim = isLeader ? leaders[0]! : cluster.all.findLast((node) => !leaders.includes(node))!
  const pairs = Array.from({ length: TRANSACTIONS }, (_, i): Pair => {
    const [one, other] = keysOfShards(cluster, `pair${i}:`).values()
    return [one!, other!]
  })
  const client = cluster.client(victim.id)
  for (const [one, other] of pairs)
    client.putAll({ [one]: 'first', [other]: 'first' }).catch(() => undefined)
  await cluster.time.until(() => locks() > TRANSACTIONS, 'the prepares')
  return { victim, pairs }
}

async function longestWaitMs(victim: RigNode, pairs: readonly Pair[]): Promise<number> {
  const client = cluster.client(cluster.all.find((node) => node !== victim)!.id)
  const sinceMs = cluster.time.nowMs
  const requests = pairs.map((pair, i) => REQUESTS[i % REQUESTS.length]!(client, pair))
  await cluster.waitFor(Promise.all(requests))
  return cluster.time.nowMs - sinceMs
}

describe('the keys of a failed coordinator', () => {
  for (const [what, happens] of Object.entries(FAULTS)) {
    for (const isLeader of [true, false]) {
      it(`are free within ${GAP_MS} ms when a node that leads ${isLeader ? 'them' : 'nothing'} ${what}`, async () => {
        const { victim, pairs } = await prepared({ nodes: isLeader ? 3 : 5 }, isLeader)
        const sinceMs = cluster.time.nowMs
        await happens(victim)
        await longestWaitMs(victim, pairs)
        const waitedMs = cluster.time.nowMs - sinceMs
        assert(waitedMs > 20 && waitedMs <= GAP_MS, `${waitedMs} ms`)
      })
    }
  }

  it('stay locked for the usual time if no request needs them', async () => {
    const { victim } = await prepared({ nodes: 3 }, false)
    cluster.crash(victim.id)
    await cluster.time.pass(2_000)
    assert(locks() > TRANSACTIONS)
    await cluster.time.until(() => locks() === 0, 'the sweep', 3_000)
  })
})
