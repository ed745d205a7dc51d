/** Reading again at the timestamp that a strict read returned gives the same rows. */
import assert from 'node:assert/strict'
import { peekContext } from '../../../src/versions/context.ts'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

type Rows = readonly wire.Row.$Properties[]
type Read = (client: RigClient, keys: Buffer[]) => Promise<{ rows: Rows; at: number }>

const batchGet: Read = async (client, keys) => {
  const { rows, readAt } = (await client.ask({ batchGet: { keys } })).batchGet!
  return { rows: rows!, at: readAt! }
}

const scan = async (client: RigClient, partitionOf: Buffer | null): ReturnType<Read> => {
  const { rows, readAt } = (await client.ask({ scan: { partitionOf } })).scan!
  return { rows: rows!, at: readAt! }
}

const READS: Readonly<Record<string, Read>> = {
  Get: async (client, [key]) => {
    const { row, readAt } = (await client.ask({ get: { key: key! } })).get!
    return { rows: [row!], at: readAt! }
  },
  'BatchGet of one shard': (client, keys) => batchGet(client, keys.slice(0, 1)),
  'BatchGet of several shards': batchGet,
  'scan of one partition': (client, [key]) => scan(client, key!),
  'scan of several shards': (client) => scan(client, null),
  'read-only transaction': async (client, keys) => {
    const then = keys.slice(0, 2).map((key) => ({ get: { key } }))
    for (;;) {
      const { transact, error } = await client.exchange({
        transact: { header: client.header(), then },
      })
      if (transact)
        return { rows: transact.results!.map(({ row }) => row!), at: transact.timestamp! }
      assert.equal(error?.name, 'RETRY')
    }
  },
}

const ROUNDS = 40

describe('the timestamp of a strict read', () => {
  let cluster: RigCluster
  let keys: Buffer[]

  before(async () => {
    // Each leader takes timestamps from its own clock.
    cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true, seed: 5 })
    cluster.network.latencyMs = () => cluster.random.integer(1, 5)
    keys = [...keysOfShards(cluster).values()].map((key) => Buffer.from(key))
    for (const key of keys) await cluster.waitFor(cluster.client(1).put(key.toString(), 'first'))
  })

  afterEach(() => cluster.assertHealthy())

  const pause = (ms: number): Promise<void> =>
    new Promise((resolve) => cluster.time.after(ms, resolve))

  /** Reads repeatedly during writes to every key, and compares each result with its snapshot. */
  async function check(read: Read, write: (client: RigClient, key: Buffer) => Promise<unknown>) {
    let isWriting = true
    const writers = keys.map(async (key, i) => {
      const client = cluster.client(1 + (i % 3))
      while (isWriting) {
        await write(client, key)
        await pause(cluster.random.integer(0, 40))
      }
    })
    const seen = new Set<string>()
    try {
      for (let round = 0; round < ROUNDS; round++) {
        const client = cluster.client(1 + (round % 3))
        const { rows, at } = await cluster.waitFor(read(client, keys))
        const again = { keys: rows.map(({ key }) => key!), at }
        const { batchGet: snapshot } = await cluster.waitFor(client.ask({ batchGet: again }))
        assert.equal(versionsOf(rows), versionsOf(snapshot!.rows!), `round ${round}, at ${at}`)
        seen.add(versionsOf(rows))
      }
    } finally {
      isWriting = false
      await cluster.waitFor(Promise.all(writers))
    }
    assert(seen.size > ROUNDS / 8, 'the reads met too few writes')
  }

  for (const [name, read] of Object.entries(READS)) {
    it(`names a snapshot of the rows of a ${name} during writes`, async () => {
      await check(read, (client, key) => client.put(key.toString(), 'next'))
    })
  }

  it('names a snapshot of the rows of a BatchGet while values expire', async () => {
    await check(batchGet, (client, key) => {
      const expiry = cluster.node(1).node.clock.peek() + cluster.random.integer(5_000, 60_000)
      return client.ask({ put: { header: client.header(), key, value: { int: 1n }, expiry } })
    })
  })

  it('is not below the expiry of a value that a Get found expired while a write was in flight', async () => {
    const key = keys[0]!
    const { node } = cluster.leader(cluster.node(1).shardOf(key.toString()))
    const client = cluster.client(node.id)
    const expiry = node.node.clock.peek() + 60_000
    const put = { header: client.header(), key, value: { int: 1n }, expiry }
    await cluster.waitFor(client.ask({ put }))
    cluster.network.tap = ({ kind }) => (kind === 'raft' ? 'hold' : 'pass')
    const removal = { header: client.header(), key: Buffer.from(`{${key.toString()}}other`) }
    const inFlight = client.ask({ delete: removal })
    await cluster.time.until(() => node.node.clock.peek() > expiry, 'the expiry')
    const reading = client.ask({ get: { key } })
    cluster.network.tap = () => 'pass'
    cluster.network.release()
    const [{ get }] = await cluster.waitFor(Promise.all([reading, inFlight]))
    assert(!get!.row!.value)
    assert(get!.readAt! >= expiry)
  })
})

/** A strict read dates an expired row by its expiry, so the context identifies that version. */
function versionsOf(rows: Rows): string {
  const absent = (context: Uint8Array): string => `${peekContext(context)?.timestamp ?? 0} absent`
  return rows.map(({ timestamp, value, context }) => (value ? timestamp : absent(context!))).join()
}
