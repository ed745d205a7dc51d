import assert from 'node:assert/strict'
import { encodeMessage, wire, type MessageType } from '../../../src/net/wire/protobuf.ts'

type Fields = Record<string, unknown>

const SIZES: readonly (readonly [given: number, sent: number])[] = [
  [-1, 0],
  [-Infinity, 0],
  [NaN, 0],
  [0.4, 0],
  [41.5, 42],
  [2 ** 53 - 1, 2 ** 53 - 1],
  [1e30, 2 ** 53 - 1],
  [Infinity, 2 ** 53 - 1],
]

function sent<Message>(type: MessageType<never, Message>, message: object): Message {
  return type.decode(encodeMessage(type, message as never))
}

describe('an estimate in a message', () => {
  const named = (name: string) => (wire as Fields)[name] as MessageType<never, Fields>
  const fields = {
    HeartbeatRequest: ['diskFreeBytes', 'memoryBytes', 'uptimeSeconds', 'snapshotRate'],
    NodeReport: ['diskFreeBytes', 'diskTotalBytes', 'snapshotRate'],
    NodeInfo: ['diskFreeBytes', 'memoryBytes', 'uptimeSeconds'],
    ShardReport: ['approximateBytes'],
    ShardInfo: ['approximateBytes'],
    SplitShardResponse: ['approximateBytes'],
    KeyspaceGrowth: ['bytes', 'seconds'],
    KeyspaceInfo: [
      'keys',
      'bytes',
      'historyBytes',
      'receiptBytes',
      'writtenBytes',
      'writtenSeconds',
    ],
    KeyspaceShard: ['keys', 'bytes', 'historyBytes', 'receiptBytes'],
    ChangeMembersResponse: ['entries', 'entriesTotal'],
    PlannedTask: ['bytes'],
    PlannedMove: ['bytes'],
    TaskInfo: ['left', 'bytesLeft', 'bytesLately'],
    ReplicaState: ['lag'],
    ListImportsResponse: ['diskFreeBytes'],
  }

  it('becomes the nearest value that fits, in a copy of the message', () => {
    for (const [name, names] of Object.entries(fields)) {
      for (const [given, expected] of SIZES) {
        const message = Object.freeze(Object.fromEntries(names.map((field) => [field, given])))
        const received = sent(named(name), message)
        for (const field of names) assert.equal(received[field], expected, `${name}.${field}`)
      }
    }
  })

  it('is also rounded in a nested message and in a list, and leaves the other fields alone', () => {
    const [given, expected] = [SIZES.map(([size]) => size), SIZES.map(([, size]) => size)]
    const shards = given.map((approximateBytes) => ({ shard: 7, approximateBytes }))
    assert.deepEqual(
      sent(wire.ReportsResponse, { shards }).shards.map((it) => [it.shard, it.approximateBytes]),
      expected.map((size) => [7, size]),
    )
    const summaries = sent(wire.ShardSummaries, { approximateBytes: given })
    assert.deepEqual(summaries.approximateBytes, expected)
  })

  it('does not wrap around in a field of 32 bits', () => {
    const seconds = [-1, 2 ** 32, Infinity].map((each) => sent(wire.PlannedTask, { seconds: each }))
    assert.deepEqual(
      seconds.map((plan) => plan.seconds),
      [0, 2 ** 32 - 1, 2 ** 32 - 1],
    )
  })

  it('does not excuse an invalid id beside it', () => {
    assert.throws(() => sent(wire.TaskInfo, { id: -1, bytesLeft: -1 }), /uint64 requires/)
  })
})
