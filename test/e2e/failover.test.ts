/**
 * Pauses or partitions a leader, so that no connection to it breaks. Other nodes must take over its
 * shards, and every other gateway must find them, including one without a replica of the shard.
 * It only checks that no request waits for the old leader; `npm run bench -- failover` measures
 * the delay, and test/cluster/replication/failover.test.ts bounds it in simulated time.
 */
import assert from 'node:assert/strict'
import { useCluster } from './harness/cluster.ts'
import { keysIn } from './harness/keys.ts'
import { namespacesAllowed } from './harness/namespaces.ts'
import { GatewayPuts } from './harness/probes.ts'
import type { ClusterNode } from './harness/real-cluster.ts'

/** The request timeout, far below the time after which an unresponsive connection is closed. */
const TIMEOUT_MS = 5_000
/** Each round is 32 puts. At a higher rate, five new nodes on busy cores time out from overload. */
const REQUEST_INTERVAL_MS = 300
const OBSERVATION_MS = 3_000

const NETWORKS = namespacesAllowed()

describe('a failover', () => {
  const cluster = useCluster({ nodes: 5, namespaces: NETWORKS })
  const stopped = (node: ClusterNode): void => node.pause()
  const isolated = (node: ClusterNode): void => node.isolate()
  for (const [what, injectFault] of [
    ['is paused', stopped],
    ['is partitioned', isolated],
  ] as const) {
    if (injectFault === isolated && !NETWORKS) {
      it.skip('when a leader is partitioned: needs root and network namespaces')
      continue
    }
    describe(`when a leader among five nodes ${what}`, () => {
      it('leaves no request at another gateway waiting for the old leader', async () => {
        const { nodes } = cluster.current
        const keys: string[] = []
        for (const shard of await cluster.current.shardIds()) {
          keys.push(...(await keysIn(cluster.current, shard, `${what}:`, 1)))
        }
        const victim = await cluster.current.leaderOf((await cluster.current.shardIds())[0]!)
        const others = nodes.filter((node) => node !== victim)
        const gateways = others.map(({ listen }) => new GatewayPuts(listen, TIMEOUT_MS))
        try {
          const all: Promise<unknown>[] = []
          const sendAll = (): void => {
            for (const { put } of gateways) all.push(...keys.map((key) => put(key)))
          }
          sendAll()
          await Promise.all(all)
          injectFault(victim)
          for (let ms = 0; ms < OBSERVATION_MS; ms += REQUEST_INTERVAL_MS) {
            sendAll()
            await new Promise((wake) => setTimeout(wake, REQUEST_INTERVAL_MS))
          }
          const failed = (await Promise.allSettled(all)).filter(
            ({ status }) => status === 'rejected',
          )
          assert.deepEqual(failed, [])
        } finally {
          for (const gateway of gateways) gateway.close()
        }
      })
    })
  }
})
