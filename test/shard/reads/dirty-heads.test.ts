import assert from 'node:assert/strict'
import { keyOfText, timestamp, TOKEN_END } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import type { OrderedRead } from '../../../src/shard/messages/request.ts'
import { KEYSPACE, operationId, ORDERED, put, remove, TestShard, write } from '../replica.ts'

const nameOf = (index: number): string => `k${String(index).padStart(4, '0')}`

function readOf(at: number, parts: Partial<OrderedRead>): OrderedRead {
  return {
    kind: 'ordered',
    keyspace: KEYSPACE,
    at: timestamp(at),
    start: keyOfText(''),
    end: keyOfText(''),
    ranges: [{ start: 0, end: TOKEN_END }],
    shards: [],
    limit: 10,
    maxBytes: 1 << 20,
    keysOnly: false,
    reverse: false,
    anyReplica: false,
    ...parts,
  }
}

/** In the order of the read. */
function frozenKeys({ replica }: TestShard, read: OrderedRead): string[] {
  const keys = replica.machine.freezeForOrderedScan(read)!.heads.map(({ key }) => key)
  return read.reverse ? keys.sort().reverse() : keys.sort()
}

describe('the dirty heads of a page in key order', () => {
  it('are one more than its limit among a thousand, once earlier pages have sorted them', () => {
    const shard = new TestShard()
    for (let i = 0; i < 1000; i++)
      shard.one(write(operationId(i), put(nameOf((i * 7) % 1000), 'v')))
    const read = readOf(shard.now, { start: keyOfText(nameOf(500)) })
    for (let page = 0; page < 16; page++) frozenKeys(shard, read)
    const names = (from: number, step: number): string[] =>
      Array.from({ length: 11 }, (_, i) => nameOf(from + i * step))
    assert.deepEqual(frozenKeys(shard, read), names(500, 1))
    assert.deepEqual(frozenKeys(shard, { ...read, reverse: true }), names(999, -1))
  })

  it('include all up to the row after its last, among deletions, expiries and engine writes', () => {
    const random = new SeededRandom(7)
    const below = (end: number): number => Math.floor(random.float() * end)
    const shard = new TestShard()
    const dirty = new Map<string, { at: number; until: number; isStaged: boolean }>()
    let batch: ReturnType<typeof shard.replica.stage> | undefined
    let id = 0
    for (let round = 0; round < 150; round++) {
      const before = shard.now
      for (let writes = below(round % 10 === 0 ? 200 : 20); writes > 0; writes--) {
        const name = nameOf(below(300))
        const kind = below(5)
        const expiry = timestamp(kind === 0 ? shard.now + 5 + below(50) : 0)
        const keyspace = kind === 1 ? ORDERED : KEYSPACE
        shard.one(write(operationId(id++), put(name, 'v', { keyspace, expiry })))
        if (kind === 2) shard.one(write(operationId(id++), remove(name)))
        if (keyspace !== KEYSPACE) continue
        const at = shard.row(name).timestamp
        dirty.set(name, { at, until: kind === 2 ? 0 : expiry || Infinity, isStaged: false })
      }
      if (round % 7 === 3) {
        batch = shard.replica.stage()
        for (const head of dirty.values()) head.isStaged = true
      } else if (round % 7 === 6) {
        shard.replica.written(batch!)
        for (const [name, { isStaged }] of dirty) if (isStaged) dirty.delete(name)
      }
      const read = readOf(below(3) === 0 ? before : shard.now, {
        start: keyOfText(nameOf(below(150))),
        end: keyOfText(below(2) === 0 ? '' : nameOf(below(300))),
        limit: 1 + below(12),
        reverse: below(2) === 0,
      })
      const inRange = [...dirty.keys()]
        .filter((name) => name >= read.start && (read.end === '' || name < read.end))
        .sort()
      if (read.reverse) inRange.reverse()
      const rows = inRange.filter((name) => {
        const { at, until } = dirty.get(name)!
        return at <= read.at && until > read.at
      })
      const beyond = rows[read.limit]
      const needed = beyond === undefined ? inRange : inRange.slice(0, inRange.indexOf(beyond) + 1)
      assert.deepEqual(frozenKeys(shard, read).slice(0, needed.length), needed, `round ${round}`)
    }
  })
})
