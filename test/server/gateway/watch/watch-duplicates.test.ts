/** Watches whose requests or responses are duplicated, delayed or lost. */
import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE, keyOfText, type NodeId } from '../../../../src/base/ids.ts'
import { tokenOf } from '../../../../src/model/token.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { Watching } from '../../../cluster/rig/watching.ts'

const PREFIX = Buffer.from('p:')
const tokenOfKey = (key: string): number =>
  tokenOf(DEFAULT_KEYSPACE, keyOfText(key), { kind: 'key' })
/** In ring order, in which a search of history finds them. */
const [FIRST, ...OTHERS] = Array.from({ length: 21 }, (_, i) => `p:${i}`).sort(
  (a, b) => tokenOfKey(a) - tokenOfKey(b),
) as [string, ...string[]]

describe('a watch that catches up over several pages', () => {
  let cluster: RigCluster
  let leader: NodeId
  let gateway: NodeId
  let from: number

  const write = (key: string, value: string): Promise<number> =>
    cluster.waitFor(cluster.client(leader).put(key, value))
  const valuesOfFirst = ({ events }: Watching): unknown[] =>
    events.filter(({ key }) => key === FIRST).map(({ value }) => value)

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1 } })
    await cluster.time.pass(5_000)
    leader = cluster.leader(cluster.shards[0]!).node.id
    gateway = cluster.running.find(({ id }) => id !== leader)!.id
    from = await write('start', '')
    await write(FIRST, '1')
    for (const key of OTHERS) await write(key, 'x'.repeat(10_000))
  })

  afterEach(() => {
    cluster.assertHealthy()
  })

  /** The first request waits behind a cut link, and a second copy goes through the third node. */
  async function watchAcrossCut(): Promise<Watching> {
    let relayed = 0
    cluster.network.tap = ({ from: sender, to, kind, request }) => {
      if (request?.read !== undefined && sender !== gateway && to === leader) relayed++
      if (sender !== gateway || to !== leader) return 'pass'
      return kind === 'forward' ? 'hold' : 'drop'
    }
    const watch = new Watching(cluster, gateway, { prefix: PREFIX, from })
    watch.paused = true
    await cluster.time.until(() => relayed > 0, 'a second copy of the request')
    await cluster.time.pass(100)
    assert.ok(cluster.network.heldPackets.some(({ request }) => request?.read !== undefined))
    return watch
  }

  async function heal(): Promise<void> {
    cluster.network.tap = () => 'pass'
    cluster.network.release()
    await cluster.time.pass(500)
  }

  it('skips no write when a request reaches a leader twice', async () => {
    const watch = await watchAcrossCut()
    await write(FIRST, '2')
    await heal()
    watch.goOn()
    const last = await write(FIRST, '3')
    await cluster.time.until(() => watch.resolved >= last, 'the last write to be resolved')
    assert.deepEqual([...new Set(valuesOfFirst(watch))], ['1', '2', '3'])
  })

  it('repeats no event when a copy of its first request arrives after it has caught up', async () => {
    const watch = await watchAcrossCut()
    watch.goOn()
    await watch.until(1 + OTHERS.length)
    await heal()
    await write(FIRST, '2')
    await cluster.time.until(() => watch.values.includes('2'), 'the second value')
    assert.equal(watch.events.length, 2 + OTHERS.length)
  })

  it('sends a page again if the client missed it and retries with the same token', async () => {
    const client = cluster.client(gateway)
    const ask = async (token: Uint8Array | null) => {
      const request = { watch: { watch: 1, prefix: PREFIX, from, token } }
      const { watch } = await cluster.waitFor(client.ask(request))
      return { token: watch!.token!, keys: watch!.events!.map(({ key }) => String(key)) }
    }
    const { token } = await ask(null)
    const lost = await ask(token)
    assert.ok(lost.keys.length > 0 && lost.keys.length <= OTHERS.length)
    assert.deepEqual((await ask(token)).keys, lost.keys)
  })
})
