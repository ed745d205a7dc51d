/**
 * Workload: keys that are written once and never change. A replica that answers a get, scan or
 * export of them must return all that it owns [DUR]. A snapshot install, a removal or a split
 * deletes rows within a few engine operations, which a client's requests would rarely hit. So the
 * reads go straight to a node's replicas, and start when its engine writes or flushes.
 */
import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE, timestamp, type Key } from '../../../src/base/ids.ts'
import { tokenOf } from '../../../src/model/token.ts'
import { DEFAULT_KEYSPACE_SPEC } from '../../../src/placement/state/keyspaces.ts'
import type { KvReplica } from '../../../src/server/store/replica/kv-replica.ts'
import { rangeContains } from '../../../src/shard/descriptor.ts'
import type { Read, ReadReply } from '../../../src/shard/messages/request.ts'
import { opened, rowsOf } from '../../cluster/rig/rig-backup.ts'
import type { RigNode } from '../../cluster/rig/rig-node.ts'
import type { World } from '../world.ts'
import { startWorkers, type Workload } from './workload.ts'

const KEYS = 16
const TIMEOUT_MS = 2_000
/** The share of engine writes that start reads. Every flush does. */
const WRITE_SHARE = 0.1
const NO_KEY = '' as Key

export class Constant implements Workload {
  readonly name = 'constant'
  private readonly world: World
  private readonly written: { readonly key: Key; readonly at: number }[] = []

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const { world, written } = this
    const worker = (await startWorkers(world, 1, 2100))[0]!
    await worker.loop(20, async () => {
      // Repeated because nodes may join.
      for (const node of world.cluster.all) node.engineTap = (kind) => this.onEngine(node, kind)
      if (written.length === KEYS) return
      const key = `constant-${written.length}` as Key
      const ended = await worker.ask(`put ${key}`, TIMEOUT_MS, () =>
        worker.client.put(key, key, { timeoutMs: TIMEOUT_MS }),
      )
      if (ended.type === 'ok') written.push({ key, at: ended.response.timestamp })
    })
  }

  verify(): Promise<void> {
    // Every read was checked when it completed.
    return Promise.resolve()
  }

  private onEngine(node: RigNode, operation: string): void {
    const isSampled = operation === 'write' && this.world.random.float() < WRITE_SHARE
    if (operation !== 'flush' && !isSampled) return
    node.time.after(0, () => {
      if (!node.isUp) return
      for (const replica of node.node.store.replicas()) this.read(node, replica)
    })
  }

  private read(node: RigNode, replica: KvReplica): void {
    const { range, epoch } = replica.descriptor
    const keyspace = DEFAULT_KEYSPACE
    const at = replica.machine.closedUpTo
    const keys = this.written
      .filter((write) => write.at <= at && rangeContains(range, tokenOfKey(write.key)))
      .map(({ key }) => key)
    if (keys.length === 0) return
    const from = { token: range.start, key: NO_KEY, since: undefined }
    const page = { keyspace, at, maxBytes: 1 << 15 }
    const reads: Read[] = [
      { kind: 'get', keyspace, at, keys, anyReplica: true },
      { kind: 'export', ...page, after: timestamp(0), liveAt: at, from, end: range.end },
      {
        kind: 'scan',
        ...page,
        start: NO_KEY,
        end: NO_KEY,
        token: undefined,
        after: undefined,
        limit: 100,
        keysOnly: true,
        anyReplica: true,
      },
      {
        kind: 'ordered',
        ...page,
        ranges: [range],
        shards: [],
        limit: 100,
        keysOnly: true,
        reverse: false,
        anyReplica: true,
        start: 'constant-' as Key,
        end: 'constant.' as Key,
      },
    ]
    for (const read of reads) {
      // A crash may be timed to the engine operations of the previous read.
      if (!node.isUp) return
      node.node.store.read(replica.shard, {
        read,
        rangeEpoch: epoch.range,
        mapVersion: undefined,
        deadlineMs: node.time.monotonicMs() + TIMEOUT_MS,
        onReadOutcome: (outcome) => {
          if (outcome.kind !== 'read') return
          const { found, end } = contentsOf(outcome.reply)
          const missing = keys.filter((key) => tokenOfKey(key) < end && !found.includes(key))
          if (missing.length === 0) return
          const where = `node ${node.id}, shard ${replica.shard}`
          this.world.violation(`${where}: the ${read.kind} at ${at} lacks ${missing.join()}`)
        },
      })
    }
  }
}

function tokenOfKey(key: Key) {
  return tokenOf(DEFAULT_KEYSPACE, key, DEFAULT_KEYSPACE_SPEC.partition)
}

/** The keys in a reply, and the token below which it claims to be complete. */
function contentsOf(reply: ReadReply): { found: Key[]; end: number } {
  if (reply.kind === 'export') {
    const rows = rowsOf(Buffer.from(reply.block))
    return { found: rows.map((row) => opened(row).key), end: reply.next.token }
  }
  if (reply.kind === 'ordered') {
    const end = reply.isIndexed ? (reply.covered[0]?.end ?? 0) : 0
    return { found: reply.rows.map(({ key }) => key), end }
  }
  assert(reply.kind === 'rows' || reply.kind === 'page')
  const found = reply.rows.filter((row) => row.timestamp !== 0).map(({ key }) => key)
  return { found, end: reply.kind === 'page' ? (reply.next?.token ?? Infinity) : Infinity }
}
