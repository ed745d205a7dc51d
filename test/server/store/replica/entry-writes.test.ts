import assert from 'node:assert/strict'
import { keyOfText, timestamp, type Key, type Timestamp } from '../../../../src/base/ids.ts'
import { tokenOf } from '../../../../src/model/token.ts'
import type { Command } from '../../../../src/shard/messages/command.ts'
import type { Read } from '../../../../src/shard/messages/request.ts'
import {
  operationId,
  ORDERED,
  ORDERED_RULES,
  prepare,
  put,
  readCheck,
  scanOf,
  write,
} from '../../../shard/replica.ts'
import { promisesSettle } from '../../promises.ts'
import { outcomeOf, TestLeader } from './test-leader.ts'

const keyspace = ORDERED
const token = tokenOf(keyspace, keyOfText('m'), ORDERED_RULES.partition)
const id = operationId(2)
const header = { id, lowWater: 0, author: '' }
const NO_CHECKS = { reads: [], ranges: [], compares: [] }
const putOf = (key: string) => put(key, 'new', { keyspace })
const rangeOf = (start: string, end: string) => ({
  keyspace,
  token,
  start: start as Key,
  end: end as Key,
})
const deletionOf = (start: string, end: string): Command => ({
  kind: 'delete-range',
  ...header,
  ...rangeOf(start, end),
  partition: '' as Key,
})

/** Each reads the key `m`, or the range from `l` up to `n`. */
const READS: Record<string, (at: Timestamp) => Partial<Read>> = {
  get: (at) => ({ keyspace, keys: [keyOfText('z'), keyOfText('m')], at }),
  scan: (at) => scanOf({ ...rangeOf('l', 'n'), at }),
  'scan in key order': (at) => ({ kind: 'ordered', ...rangeOf('l', 'n'), at }),
  'query at an earlier timestamp': (currentAt) => {
    return { kind: 'ordered', ...rangeOf('l', 'n'), at: timestamp(1), currentAt }
  },
  'confirmation of a key': () => {
    const reads = [{ ...readCheck('m', 0, 1), keyspace }]
    return { kind: 'confirm', at: timestamp(1), reads, ranges: [] }
  },
  'confirmation of a range': (at) => {
    const ranges = [{ ...rangeOf('l', 'n'), readAt: at, rows: [] }]
    return { kind: 'confirm', at, reads: [], ranges }
  },
}

const writesOf = (key: string): Command[] => [
  write(id, putOf(key)),
  prepare(id, [putOf('a'), putOf(key)]),
  { kind: 'transact', ...header, ...NO_CHECKS, then: [], otherwise: [putOf(key)] },
  deletionOf(key, `${key}z`),
]
const VISIBLE: Command[] = [
  ...writesOf('m'),
  deletionOf('', ''),
  { kind: 'drop-keyspaces', from: keyspace, to: keyspace },
]
const INVISIBLE: Command[] = [
  ...writesOf('n'),
  deletionOf('', 'l'),
  write(id, put('m', 'in another keyspace')),
  prepare(id, [], { reads: [{ ...readCheck('m', 0, 1), keyspace }] }),
  { kind: 'raise-read-bound' },
]

describe('with entries in flight', () => {
  for (const [name, readAt] of Object.entries(READS)) {
    it(`a ${name} waits for exactly those that may write what it reads`, async () => {
      for (const command of [...VISIBLE, ...INVISIBLE]) {
        const led = new TestLeader()
        led.submit(command)
        led.turn()
        const call = led.read(readAt(led.clock.now()))
        await promisesSettle()
        assert.equal(outcomeOf(call) === 'open', VISIBLE.includes(command), JSON.stringify(command))
      }
    })
  }

  it('a read waits for the last write of its key up to its timestamp, and no longer', () => {
    const pipelining = { entriesInFlightMax: 4, slowLinkMicros: 0 }
    const led = new TestLeader({ conditions: { pipelining } })
    for (const [at, key] of ['k', 'other', 'k', 'k'].entries()) {
      led.submit(write(operationId(2 + at), put(key, 'new')))
      led.turn()
    }
    const call = led.read({ at: led.raft.entries[2]!.batch.writeTimestamp })
    led.commit(2)
    assert.equal(outcomeOf(call), 'open')
    led.commit(1)
    assert.equal(outcomeOf(call), 'rows')
  })

  it('a read logs nothing if one of them raises the bound far enough', () => {
    const led = new TestLeader()
    led.submit(write(id, put('other', 'new')))
    led.turn()
    const call = led.read({ at: led.raft.entries[0]!.batch.readBound })
    assert.equal(outcomeOf(call), 'open')
    led.commit()
    led.turn()
    assert.deepEqual([outcomeOf(call), led.raft.entries.length], ['rows', 0])
  })
})
