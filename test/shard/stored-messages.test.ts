/**
 * Pins the rejection messages that apply stores in abort records. Replicas of different releases
 * must store identical bytes, so if one of these tests fails, restore the message and put the new
 * wording in src/txn/stored-messages.ts.
 */
import assert from 'node:assert/strict'
import { keyOfText, keyspaceId } from '../../src/base/ids.ts'
import type { Key } from '../../src/base/ids.ts'
import { tokenOf } from '../../src/model/token.ts'
import type { Command, CommandOf, WriteOperation } from '../../src/shard/messages/command.ts'
import { clientMessageOf } from '../../src/txn/stored-messages.ts'
import { INT_MAX } from '../../src/versions/value.ts'
import type { Scalar } from '../../src/versions/value.ts'
import {
  increment,
  KEYSPACE,
  LIMITS,
  operationId,
  ORDERED,
  ORDERED_RULES,
  PARTICIPANTS,
  prepare,
  put,
  readCheck,
  resolve,
  RULES,
  SECOND,
  T0,
  TestShard,
  write,
} from './replica.ts'

const ID = operationId(100)
const WHOLE_PARTITION = {
  keyspace: ORDERED,
  token: tokenOf(ORDERED, '' as Key, ORDERED_RULES.partition),
  start: '' as Key,
  end: '' as Key,
}
const TEXT_KEYS = ['a', 'b', 'c', 'd']

function writeBy(author: string, operation: WriteOperation): Command {
  return { kind: 'write', id: ID, lowWater: 0, author, write: operation }
}

function transact(parts: Partial<CommandOf<'transact'>>): Command {
  const empty = { reads: [], ranges: [], compares: [], then: [], otherwise: [] }
  return { kind: 'transact', id: ID, lowWater: 0, author: '', ...empty, ...parts }
}

function append(name: string, value: string): WriteOperation {
  const elements: Scalar[] = [{ type: 'string', value }]
  return { op: 'append', keyspace: KEYSPACE, key: keyOfText(name), elements }
}

const create = (name: string): WriteOperation => put(name, 'x', { ifAbsent: true })
const offline = (...ownDots: number[]): WriteOperation => put('a', 'x', { ownDots })
const repeat = <T>(count: number, item: T): T[] => new Array<T>(count).fill(item)

describe('messages stored in abort records', () => {
  let shard: TestShard

  beforeEach(() => {
    shard = new TestShard()
    const setup = [
      ...TEXT_KEYS.map((name) => put(name, 'text')),
      put('int', { type: 'int', value: INT_MAX }),
      put('bytes', { type: 'bytes', value: new Uint8Array(1) }),
      append('list', 'x'),
      ...Array.from({ length: 17 }, (_, i) => put(`k${i}`, 'x', { keyspace: ORDERED })),
    ]
    shard.run(...setup.map((operation, i) => write(operationId(i + 1), operation)))
  })

  /** Applies the command and returns the message in its abort record. */
  function storedBy(command: Command): string {
    shard.one(command)
    const { outcomes, lastTimestamp } = shard.replica.machine.internals
    const outcome = outcomes.find(ID, lastTimestamp)
    assert(outcome?.kind === 'rejected', 'the command left no abort record')
    return outcome.message
  }

  /** `wording` is what the client sees, if it differs from the stored message. */
  function pin(command: () => Command, stored: string, wording = stored): void {
    it(`stores ${JSON.stringify(stored.slice(0, 90))}`, () => {
      assert.equal(storedBy(command()), stored)
      assert.equal(clientMessageOf(stored), wording)
    })
  }

  pin(
    () => resolve(ID),
    'the transaction was not prepared here when it was resolved',
    'the operation was aborted because its outcome was resolved before a shard had applied it',
  )
  pin(
    () => write(ID, put('a', 'x', { keyspace: keyspaceId(9) })),
    'the keyspace was dropped (its id was 9)',
  )
  pin(
    () => write(ID, put('k'.repeat(65), 'x')),
    'a key has 1 to 64 bytes, this one has 65',
    'a key must be 1 to 64 bytes long, but this one is 65 bytes',
  )
  pin(
    () => write(ID, put('a', 'x'.repeat(5000))),
    'key "a": a value has at most 4096 bytes, this one 5003',
    'key "a": the value is 5003 bytes, which exceeds the limit of 4096',
  )
  pin(() => {
    const full = { name: 'users', usedBytes: 105, quotaBytes: 100 }
    shard.batchFields = { keyspaces: [{ ...RULES, full }] }
    return write(ID, put('new', 'x'))
  }, 'the keyspace "users" is full: 105 of 100 bytes when last counted; delete something or raise its quota')
  pin(
    () => {
      const identity = { id: ID, lowWater: 0, author: '' }
      return { kind: 'delete-range', ...identity, ...WHOLE_PARTITION, partition: '' as Key }
    },
    'the range holds 17 keys or more, and one call deletes at most 16: divide it, as the SDK does',
    'the range contains at least 17 keys, but one call can delete at most 16; ' +
      'split it into smaller ranges, as the SDK does',
  )

  pin(() => write(ID, create('a')), 'the write of key "a" conflicts with what is stored')
  pin(
    () => transact({ then: TEXT_KEYS.map(create) }),
    'the writes of keys "a", "b", "c" and 1 more conflict with what is stored',
  )
  pin(
    () => transact({ reads: [readCheck('a', 0, 1)] }),
    'key "a" that the transaction read has changed',
  )
  pin(
    () => transact({ ranges: [{ ...WHOLE_PARTITION, rows: [], readAt: ID.expiry }] }),
    'a range that the transaction read has changed',
  )
  pin(
    () => transact({ then: repeat(17, put('a', 'x')) }),
    'a transaction has at most 16 operations, this one has 17',
    'the transaction has 17 operations, which exceeds the limit of 16',
  )
  pin(
    () => transact({ then: repeat(5, put('a', 'x'.repeat(4000))) }),
    'a transaction has at most 16384 bytes, this one has 20020',
    'the transaction has 20020 bytes, which exceeds the limit of 16384',
  )
  pin(
    () => prepare(ID, [], { participants: repeat(5, PARTICIPANTS[0]!) }),
    'a transaction has at most 4 participants, this one has 5',
    'the transaction has 5 participants, which exceeds the limit of 4',
  )

  pin(
    () => write(ID, increment('a')),
    'key "a": increment needs an int, but the key holds a string',
  )
  pin(
    () => write(ID, append('bytes', 'x')),
    'key "bytes": append needs a list, but the key holds bytes',
  )
  pin(
    () => write(ID, increment('int')),
    'key "int": 9223372036854775807 plus 1 does not fit a signed 64-bit int',
  )
  pin(
    () => write(ID, append('list', 'x'.repeat(4090))),
    'key "list": the list would take 4098 bytes, the limit is 4096',
  )

  pin(() => writeBy('', offline(T0)), 'key "a": an offline edit must name its actor')
  pin(() => writeBy('@x', offline(T0)), `key "a": an actor's name must not begin with @`)
  pin(
    () => writeBy('x'.repeat(65), offline(T0)),
    `key "a": an actor's name has at most 64 bytes, this one has 65`,
  )
  pin(
    () => write(ID, offline(2, 1)),
    'key "a": own dots must be rising positive integers, 1 comes after 2',
    'key "a": own dots must be strictly increasing positive integers, but 1 follows 2',
  )
  pin(
    () => write(ID, put('a', 'x', { ownDots: [1], context: shard.row('a').context })),
    'key "a": an own dot must be above every counter of its context',
  )
  pin(
    () => write(ID, offline(shard.now + 2 * SECOND)),
    `key "a": the edit is dated 2000000 µs ahead of the store's clock`,
  )
  pin(() => {
    shard.batchFields = { evaluationVersion: 3 }
    return write(ID, offline(shard.now + SECOND))
  }, `key "a": the edit is dated 1000000 µs ahead of the store's clock`)

  it('escapes and truncates keys in the same way in every release', () => {
    shard.batchFields = { limits: { ...LIMITS, keyBytes: 1024 } }
    const key = `\xff\n"${'k'.repeat(300)}` as Key
    shard.one(write(operationId(99), { ...put('a', 'x'), key }))
    assert.equal(
      storedBy(write(ID, { ...create('a'), key })),
      `the write of key "\\xff\\x0a"${'k'.repeat(71)}…" conflicts with what is stored`,
    )
  })

  it('stores at most 200 characters of a message', () => {
    const full = { name: 'n'.repeat(300), usedBytes: 1, quotaBytes: 1 }
    shard.batchFields = { keyspaces: [{ ...RULES, full }] }
    assert.equal(storedBy(write(ID, put('new', 'x'))), `the keyspace "${'n'.repeat(186)}`)
  })
})
