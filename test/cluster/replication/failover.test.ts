/**
 * Client-visible failover time when a leader's node becomes unreachable: from request to response,
 * over all shards and every reachable gateway. Simulated time makes the bound exact. The client
 * does not retry, and every request must succeed, except a transaction that loses to another one.
 */
import assert from 'node:assert/strict'
import { hasCode } from '../../../src/base/errors.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'

/** The guaranteed maximum unavailability. */
const GAP_MS = 1_500
const ASK_EVERY_MS = 100
const WATCHED_MS = 2_000

type Fault = (cluster: RigCluster, victim: RigNode) => void

const FAULTS: Readonly<Record<string, Fault>> = {
  'is stopped': (_cluster, { time }) => time.pause(),
  dies: (cluster, { id }) => cluster.crash(id),
  'is cut off': ({ network }, { id }) => network.isolate(id),
  'cannot receive': ({ network, all }, { id }) => {
    for (const other of all) if (other.id !== id) network.cut(other.id, id)
  },
  'cannot send': ({ network, all }, { id }) => {
    for (const other of all) if (other.id !== id) network.cut(id, other.id)
  },
}

function allowConflict(error: unknown): void {
  if (!hasCode(error, 'RETRY')) throw error
}

const neighbour = ({ all }: RigCluster, { id }: RigNode): RigNode => all[id % all.length]!

/** The leader stays in place, but one other node's requests or responses are lost. */
const CUT_LINKS: Readonly<Record<string, Fault>> = {
  'and one other node do not reach each other': (cluster, victim) => {
    cluster.network.cut(victim.id, neighbour(cluster, victim).id)
    cluster.network.cut(neighbour(cluster, victim).id, victim.id)
  },
  'cannot receive from one other node': (cluster, victim) => {
    cluster.network.cut(neighbour(cluster, victim).id, victim.id)
  },
  'cannot send to one other node': (cluster, victim) => {
    cluster.network.cut(victim.id, neighbour(cluster, victim).id)
  },
}

describe('a failover as clients see it', () => {
  const layouts = [
    [3, false],
    [5, false],
    [3, true],
    [5, true],
  ] as const
  for (const [nodes, spreadLeaders] of layouts) {
    for (const [what, happens] of Object.entries({ ...FAULTS, ...CUT_LINKS })) {
      it(`takes at most ${GAP_MS} ms when a leader of ${nodes} nodes ${what}${spreadLeaders ? '' : ', with gathered leaders'}`, async () => {
        const cluster = await RigCluster.started({
          nodes,
          seed: nodes,
          settings: { initialShards: 5 },
          spreadLeaders,
        })
        const { time } = cluster
        const keys = [...keysOfShards(cluster).values()]
        const victim = cluster.leader(cluster.shards[0]!).node
        const gateways = cluster.all.filter(({ id }) => what in CUT_LINKS || id !== victim.id)
        const waits: { readonly ms: number; readonly what: string }[] = []
        const failures: string[] = []
        let open = 0
        let pairs = 0
        const ask = (what: string, run: () => Promise<unknown>): void => {
          const sinceMs = time.nowMs
          open++
          void run()
            .catch((error: unknown) => failures.push(`${what}: ${String(error)}`))
            .then(() => {
              open--
              waits.push({ ms: time.nowMs - sinceMs, what })
            })
        }
        const askAll = (): void => {
          for (const { id } of gateways) {
            const client = cluster.client(id)
            for (const [at, key] of keys.entries()) {
              ask(`put ${key} through ${id}`, () => client.put(key, 'v'))
              ask(`get ${key} through ${id}`, () => client.get(key))
              const next = keys[(at + 1) % keys.length]!
              const pair = { [key]: 'a', [next]: 'b' }
              if (at % 3 === 0)
                ask(`contended pair through ${id}`, () => client.putAll(pair).catch(allowConflict))
            }
            // These keys have no other writer, and the first is in a shard that the victim led.
            const fresh = keysOfShards(cluster, `pair${pairs++}`)
            const own = cluster.shards.slice(0, 2).map((shard) => [fresh.get(shard)!, 'v'] as const)
            ask(`pair through ${id}`, () => client.putAll(Object.fromEntries(own)))
          }
        }
        askAll()
        await time.pass(500)
        happens(cluster, victim)
        const endMs = time.nowMs + WATCHED_MS
        while (time.nowMs < endMs) {
          askAll()
          await time.pass(ASK_EVERY_MS)
        }
        await time.until(() => open === 0, 'all responses', 12_000)
        assert.deepEqual(failures, [])
        const longest = waits.reduce((one, other) => (other.ms > one.ms ? other : one))
        const late = waits.filter(({ ms }) => ms > GAP_MS)
        assert(
          longest.ms <= GAP_MS,
          `${late.length} of ${waits.length} waited longer, at most ${Math.round(longest.ms)} ms: ${longest.what}`,
        )
      })
    }
  }
})
