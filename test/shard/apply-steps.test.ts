/** No result depends on where a replica pauses, which values it keeps, or how it stores them. */
import assert from 'node:assert/strict'
import { keyOfText, timestamp, type Key } from '../../src/base/ids.ts'
import { SeededRandom } from '../../src/base/random.ts'
import { tokenOf } from '../../src/model/token.ts'
import { decodeBatch } from '../../src/shard/entries/command-codec.ts'
import {
  EVALUATION_VERSION,
  type Command,
  type WriteOperation,
} from '../../src/shard/messages/command.ts'
import { encodeCommandReply } from '../../src/shard/messages/reply-codec.ts'
import { IndexTable, NO_EXPIRY } from '../../src/shard/rows/index-rows.ts'
import type { IndexWriter } from '../../src/shard/rows/index-writer.ts'
import { chunksOf } from '../../src/versions/types/list-chunks.ts'
import type { Value } from '../../src/versions/value.ts'
import { JoinedReplica } from './joined-replica.ts'
import { assertPointersMatch } from './pointers.ts'
import { randomLimits } from './random-limits.ts'
import * as shard from './replica.ts'

const { KEYSPACE, RULES, T0, SECOND } = shard
const ONE_PARTITION = { ...RULES, partition: { kind: 'all' } } as const
const NAMES = ['a', 'b', 'c', 'd', 'e', 'f']
const NO_KEY = '' as Key
const RANGE = {
  keyspace: KEYSPACE,
  token: tokenOf(KEYSPACE, keyOfText('a'), ONE_PARTITION.partition),
  start: NO_KEY,
  end: NO_KEY,
}
/** Values above 128 bytes may be omitted, and those from this size on have their own row. */
const LARGE_BYTES = 4096

/** Lists each document under its field `n`. */
function fieldIndex(): IndexWriter & { readonly fieldTable: IndexTable } {
  const table = new IndexTable(1)
  const fieldsOf: ReturnType<IndexWriter['fields']['of']>[0]['fieldsOf'] = (_, head) => {
    const rows = head?.value?.type === 'json' ? [`${JSON.parse(head.value.value).n}`] : []
    return { rows, expiry: NO_EXPIRY }
  }
  const fields = { isEmpty: false, of: () => [{ table, fieldsOf }] }
  return { table: new IndexTable(), covers: () => false, fields, fieldTable: table }
}

/** Draws entries from the whole table of operations, on values of every type and size. */
class Workload {
  readonly log = new shard.TestShard()
  private readonly random: SeededRandom
  private readonly reference: JoinedReplica
  private readonly contexts = new Map<string, Uint8Array[]>()
  private sequence = 0

  constructor(random: SeededRandom, reference: JoinedReplica, evaluationVersion: number) {
    this.random = random
    this.reference = reference
    const limits = {
      ...shard.LIMITS,
      valueBytes: 20_000,
      transactionBytes: 1 << 20,
      clockActors: 2,
    }
    this.log.batchFields = { evaluationVersion, limits, keyspaces: [ONE_PARTITION] }
  }

  async entry(): Promise<Buffer> {
    const { log } = this
    const readAt = timestamp(log.now - 1)
    const rows = []
    for (const name of NAMES) {
      if (!this.reference.machine.locks.isEmpty) break
      const row = await this.reference.rowAt(keyOfText(name), readAt, ONE_PARTITION)
      this.contexts.set(name, [row.context, ...(this.contexts.get(name) ?? [])].slice(0, 6))
      rows.push({ keyspace: KEYSPACE, readAt, ...row })
    }
    const live = rows.filter(({ value }) => value !== undefined)
    const readSet = () => ({
      reads: rows.filter(() => this.chance(0.15)),
      ranges: rows.length > 0 && this.chance(0.3) ? [{ ...RANGE, readAt, rows: live }] : [],
    })
    log.now += 1000
    const commands = this.some(5, () => this.command(readSet))
    return log.entry(...commands)
  }

  private command(readSet: () => shard.PrepareParts): Command {
    const id = shard.operationId(++this.sequence, T0 + 600 * SECOND)
    const identity = { id, lowWater: 0, author: this.oneOf('ada', 'bob', 'cy') }
    const writes = this.some(4, () => this.write())
    for (const record of this.reference.machine.preparedRecords())
      if (this.chance(0.7)) return shard.commit(record.id, record.prepareTimestamp)
    switch (this.oneOf('write', 'write', 'write', 'transact', 'transact', 'prepare', 'other')) {
      case 'write':
        return { kind: 'write', ...identity, write: writes[0]! }
      case 'transact': {
        const place = { keyspace: KEYSPACE, key: keyOfText(this.oneOf(...NAMES)) }
        const compare = this.oneOf(
          { ...place, kind: 'exists' } as const,
          {
            ...place,
            kind: 'value',
            relation: this.oneOf('=', '!=', '!=', '>'),
            value: this.value(),
          } as const,
        )
        const { reads = [], ranges = [] } = readSet()
        const get = { op: 'get', ...place } as const
        const branches = { then: [get, ...writes, get], otherwise: [this.write()] }
        return { kind: 'transact', ...identity, reads, ranges, compares: [compare], ...branches }
      }
      case 'prepare':
        return shard.prepare(id, writes, readSet())
      default:
        return this.chance(0.4)
          ? { kind: 'delete-range', ...identity, ...RANGE, partition: NO_KEY }
          : { kind: 'collect', keyspace: KEYSPACE, point: timestamp(this.log.now - 5000) }
    }
  }

  private write(): WriteOperation {
    const name = this.oneOf(...NAMES)
    const place = { keyspace: KEYSPACE, key: keyOfText(name) }
    const context = this.oneOf(new Uint8Array(0), ...(this.contexts.get(name) ?? []))
    const policy = this.oneOf('auto', 'auto', 'lww', 'abort')
    const elements = chunksOf({ type: 'list', value: [shard.text(`element ${this.number(9)}`)] })
    const isList = name < 'c'
    switch (this.oneOf('put', 'put', 'compared', 'compared', 'delete', 'edit', 'edit')) {
      case 'put':
        return shard.put(name, this.value(name), {
          ifAbsent: this.chance(0.1),
          expiry: timestamp(this.chance(0.2) ? this.log.now + 3000 : 0),
        })
      case 'compared':
        return shard.put(name, this.value(name), {
          context,
          policy,
          ownDots: this.chance(0.5) ? [this.log.now] : [],
        })
      case 'delete':
        return { ...shard.remove(name), ...(this.chance(0.3) && { context, policy }) }
      default:
        if (!isList) {
          const patch = { type: 'json', value: `{"n":${this.number(4)}}` } as const
          return name < 'e' ? { op: 'mergePatch', ...place, patch } : shard.increment(name)
        }
        return this.chance(0.2)
          ? { op: 'pop', ...place, back: true, count: this.oneOf(1, 300) }
          : { op: this.oneOf('append', 'prepend', 'remove'), ...place, elements }
    }
  }

  private value(name = this.oneOf(...NAMES)): Value {
    const size = this.oneOf(10, 500, 3000, 3000, 6000)
    const n = this.number(4)
    if (name < 'c') {
      const texts = Array.from({ length: size / 10 }, (_, i) => `element ${i === n ? 'x' : i}`)
      return { type: 'list', value: texts.map(shard.text) }
    }
    if (name < 'e') return { type: 'json', value: `{"body":"${'b'.repeat(size)}","n":${n}}` }
    const bytes = { type: 'bytes', value: Buffer.alloc(size, n) } as const
    return this.oneOf<Value>(shard.text(`é${n}\n`.repeat(size / 2)), bytes, shard.int(n))
  }

  private some<Item>(max: number, make: () => Item): Item[] {
    return Array.from({ length: 1 + this.number(max) }, make)
  }

  private number(below: number): number {
    return Math.floor(this.random.float() * below)
  }

  private chance(probability: number): boolean {
    return this.random.float() < probability
  }

  private oneOf<const Item>(...items: Item[]): Item {
    return items[this.number(items.length)]!
  }
}

/** What each kind of reader sees of the state at a timestamp, and of the changes since. */
async function readsOf(replica: JoinedReplica, at: number): Promise<string> {
  const changes = await replica.changes(at, 1 << 20)
  const rows = [...(await replica.scan(at)), ...(await replica.scan(at, { keysOnly: true }))]
  for (const name of NAMES) rows.push(await replica.rowAt(keyOfText(name), at, ONE_PARTITION))
  return JSON.stringify([
    changes.map(({ key, version }) => [key, version.timestamp, shard.plain(version.value)]),
    rows.map(({ key, timestamp, value, context }) => [
      key,
      timestamp,
      shard.plain(value),
      [...context],
    ]),
  ])
}

describe('apply in steps', () => {
  // The entry from which the replica stores outlines.
  for (const [evaluationVersion, outlinesFrom] of [
    [8, Infinity],
    [9, Infinity],
    [8, 50],
    [EVALUATION_VERSION, 10],
  ] as const) {
    it(`gives the results of apply at once, in evaluation version ${evaluationVersion}, with outlines from entry ${outlinesFrom}`, async () => {
      const seen = { paused: 0, blocked: 0, loadsInEntry: 0, outlines: 0 }
      for (let seed = 1; seed <= 4; seed++) {
        const random = new SeededRandom(seed)
        const whole = new JoinedReplica(1 << 30, shard.bare(LARGE_BYTES))
        const stepped = new JoinedReplica(seed % 2 === 0 ? 0 : 15_000, shard.bare(LARGE_BYTES))
        const indexes = [whole, stepped].map((replica) => (replica.index = fieldIndex()))
        stepped.limits = randomLimits(random.fork())
        stepped.onStep = async ({ kind }) => {
          if (kind === 'paused' || kind === 'blocked') seen[kind]++
          if (!stepped.machine.isMidEntry) return
          if (kind === 'needs') seen.loadsInEntry++
          if (random.float() < 0.5) await stepped.finishWrite()
          stepped.machine.internals.heads.budget.enforce()
        }
        const workload = new Workload(random.fork(), whole, evaluationVersion)
        for (let i = 0; i < 150; i++) {
          if (i >= outlinesFrom) stepped.machine.storeLargeAs(shard.outlined(seed > 2 ? 400 : 4000))
          const before = workload.log.now - 1
          const entry = await workload.entry()
          const replies = async (replica: JoinedReplica) =>
            (await replica.apply(decodeBatch(entry))).map(encodeCommandReply)
          assert.deepEqual(await replies(stepped), await replies(whole), `seed ${seed}, entry ${i}`)
          if (!stepped.machine.isScannable) seen.outlines++
          else if (
            whole.machine.locks.isEmpty &&
            before >= whole.machine.gcPoint(KEYSPACE) &&
            random.float() < 0.3
          )
            assert.deepEqual(
              await readsOf(stepped, before),
              await readsOf(whole, before),
              `seed ${seed}, reads at ${i}`,
            )
          const next = random.float()
          if (next < 0.3) await stepped.flush()
          else if (next < 0.6) await stepped.beginWrite()
          else if (next < 0.65) await stepped.restart()
        }
        assert.deepEqual(await stepped.digests(), await whole.digests(), `seed ${seed}`)
        assertPointersMatch(await stepped.rowsOf('heads', 'history', 'large'))
        const [expected, actual] = await Promise.all(
          [whole, stepped].map(({ stored }, i) => stored.iterate(indexes[i]!.fieldTable.bounds)),
        )
        assert.deepEqual(actual, expected, `seed ${seed}: the index rows`)
        const conflicts = await Promise.all([whole, stepped].map((one) => one.rowsOf('conflicts')))
        assert.deepEqual(conflicts[1], conflicts[0], `seed ${seed}: the conflict log`)
      }
      for (const [what, count] of Object.entries(seen)) assert(count > 3, `${what}: ${count}`)
    })
  }
})
