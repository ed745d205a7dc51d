/**
 * Golden bytes of one command of each kind. Existing Raft logs contain these encodings, so they
 * must never change.
 */
import assert from 'node:assert/strict'
import { keyOfText, keyspaceId, shardId, timestamp, token } from '../../../src/base/ids.ts'
import { decodeCommand, encodeCommand } from '../../../src/shard/entries/command-codec.ts'
import type { CommandKind, CommandOf } from '../../../src/shard/messages/command.ts'

const id = { client: 'c', sequence: 3, expiry: timestamp(300) }
const identity = { id, lowWater: 2, author: 'ann' }
const keyspace = keyspaceId(1)
const key = keyOfText('k')
const range = { keyspace, token: token(9), start: key, end: keyOfText('l') }
const participants = [{ shard: shardId(4), token: token(5) }]
const reads = [{ keyspace, key, timestamp: timestamp(6), readAt: timestamp(7) }]
const ranges = [{ ...range, readAt: timestamp(8), rows: [{ key, timestamp: timestamp(6) }] }]
const increment = { op: 'increment', keyspace, key, by: 1n } as const
const put = {
  op: 'put',
  keyspace,
  key,
  value: { type: 'string', value: 'v' },
  expiry: timestamp(0),
  context: Buffer.alloc(0),
  ownDots: [],
  policy: undefined,
  ifAbsent: true,
} as const

const ROW = '016b0c080000000000000006010176'

type Recorded<Kind extends CommandKind> = readonly [command: CommandOf<Kind>, bytes: string]

const RECORDED: { readonly [Kind in CommandKind]: Recorded<Kind> } = {
  write: [{ kind: 'write', ...identity, write: put }, '00016303ac020203616e6e0001016b08010176'],
  import: [
    { kind: 'import', keyspace, asOf: timestamp(7), block: Buffer.from(ROW, 'hex') },
    `0d01070f${ROW}`,
  ],
  'finish-import': [
    {
      kind: 'finish-import',
      keyspace,
      asOf: timestamp(7),
      range: { start: 0, end: 9 },
      counted: Buffer.from([1, 2, 8, 0, 0]),
    },
    '0e0107000901050102080000',
  ],
  transact: [
    {
      kind: 'transact',
      ...identity,
      reads,
      ranges,
      compares: [{ kind: 'exists', keyspace, key }],
      then: [increment],
      otherwise: [{ op: 'get', keyspace, key }],
    },
    '01016303ac020203616e6e0101016b0607010100000009016b016c0801016b06010001016b010201016b0000000000000001010601016b',
  ],
  prepare: [
    {
      kind: 'prepare',
      ...identity,
      age: timestamp(1),
      succeeded: true,
      plan: 11,
      participants,
      reads,
      ranges,
      writes: [increment],
    },
    '02016303ac020203616e6e01030b0104000000050101016b0607010100000009016b016c0801016b06010201016b0000000000000001',
  ],
  commit: [{ kind: 'commit', id, at: timestamp(12) }, '03016303ac020c'],
  abort: [
    { kind: 'abort', id, participants, abortRecord: { code: 'CONFLICT', message: 'no' } },
    '04016303ac0201040000000501026e6f',
  ],
  resolve: [
    { kind: 'resolve', id, participants, tokens: [token(5)] },
    '05016303ac020104000000050100000005',
  ],
  forget: [{ kind: 'forget', ids: [id] }, '0601016303ac02'],
  'raise-read-bound': [{ kind: 'raise-read-bound' }, '07'],
  collect: [{ kind: 'collect', keyspace, point: timestamp(13) }, '08010d'],
  'drop-keyspaces': [{ kind: 'drop-keyspaces', from: keyspace, to: keyspaceId(2) }, '090102'],
  'delete-range': [
    { kind: 'delete-range', ...identity, ...range, partition: key },
    '0a016303ac020203616e6e01016b00000009016b016c',
  ],
  split: [
    {
      kind: 'split',
      child: shardId(14),
      token: token(15),
      epoch: { config: 16, range: 17 },
      shares: [{ keyspace, millionths: 18 }],
    },
    '0b0e0000000f1011010112',
  ],
  settle: [{ kind: 'settle', config: 19 }, '0c13'],
}

describe('golden bytes of commands', () => {
  for (const [kind, [command, bytes]] of Object.entries(RECORDED)) {
    it(`${kind} keeps its encoding and decodes from it`, () => {
      assert.equal(encodeCommand(command).toString('hex'), bytes)
      assert.deepEqual(decodeCommand(Buffer.from(bytes, 'hex')), command)
    })
  }

  it('an offline write keeps its encoding and decodes from it', () => {
    const offline = {
      edits: [{ writer: 'w'.repeat(16), first: 1, last: 2 }],
      date: 3,
      since: 4,
      start: 'deleted',
      relative: true,
      ownAt: 5,
      createdBy: 6,
      tests: [],
      baseSplice: { header: Buffer.of(7), keepStart: 8, middle: Buffer.of(9), keepEnd: 10 },
      baseDigest: Buffer.alloc(8, 11),
    } as const
    const command = { kind: 'write', ...identity, write: { ...put, offline } } as const
    const part = `1307010304050601${'77'.repeat(16)}01020001070801090a${'0b'.repeat(8)}`
    const bytes = `00016303ac020203616e6e${part}0001016b08010176`
    assert.equal(encodeCommand(command).toString('hex'), bytes)
    assert.deepEqual(decodeCommand(Buffer.from(bytes, 'hex')), command)
  })
})
