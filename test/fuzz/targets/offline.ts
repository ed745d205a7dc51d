/** Fuzz targets for offline writes, whose base the gateway must validate, and for receipts. */
import { RELEASE } from '../../../src/base/release.ts'
import { KV_SERVICE } from '../../../src/net/grpc/services.ts'
import { encodeMessage, wire } from '../../../src/net/wire/protobuf.ts'
import { UndecodableRequest } from '../../../src/net/wire/request-check.ts'
import { decodeWriter } from '../../../src/server/gateway/codec/offline-codec.ts'
import { decodePut } from '../../../src/server/gateway/codec/write-codec.ts'
import { NEVER, timestamp } from '../../../src/base/ids.ts'
import { describeConflict } from '../../../src/versions/describe-conflict.ts'
import { evaluateOffline } from '../../../src/versions/evaluate-offline.ts'
import { NEWEST_RULES } from '../../../src/versions/evaluation-rules.ts'
import { blindVersion } from '../../../src/versions/new-version.ts'
import { readReceipt, receiptValue } from '../../../src/versions/receipt.ts'
import { operationOf } from '../../cluster/conflicts/offline-writes.ts'
import { TEST_CONTEXT } from '../../net/support.ts'
import { oneOf, type Target } from '../target.ts'

const CONTEXT = { ...TEST_CONTEXT, view: { clusterVersion: { number: RELEASE.supported.newest } } }
const MANY = Array.from({ length: 40 }, (_, i) => `é${i}`)
const EDITS = [
  { base: 1n, value: 2n },
  { base: 'one\ntwo', value: 'one\nthree' },
  { base: MANY, value: [...MANY.slice(9), 1n] },
  { base: Buffer.alloc(300), value: Buffer.alloc(9, 1) },
  { base: { a: [1], b: 'x' }, value: { a: [2] }, tests: [{ op: 'test', path: '/a/0', value: 2 }] },
]

/** What the gateway accepts, apply must be able to evaluate: a failure there stops the node. */
function evaluate(bytes: Buffer): void {
  const request = KV_SERVICE.Put.requestDeserialize(bytes)
  if (request instanceof UndecodableRequest) throw request.error
  const put = decodePut(CONTEXT, request)
  if (put.op !== 'put' || put.offline === undefined) return
  const input = {
    current: blindVersion(undefined, put.value, NEVER, timestamp(1), 'first', ''),
    incoming: { ...put, context: 'none', actor: 'ada', author: 'ada' },
    policy: put.policy ?? 'text',
    evaluation: NEWEST_RULES,
    writeTimestamp: timestamp(9),
    incarnation: 'first',
    clockActors: 2,
    valueByteLimit: 1 << 20,
    gcPoint: NEVER,
    base: 'unfetched',
  } as const
  try {
    const result = evaluateOffline(input, put.offline)
    if (result.kind === 'conflict') describeConflict(result.explanation, 'k')
  } catch (cause) {
    throw new Error('an accepted write cannot be evaluated', { cause })
  }
}

export const OFFLINE_TARGETS: readonly Target[] = [
  {
    name: 'an offline write',
    covers: [decodeWriter],
    form: 'bytes',
    sample: (random) => {
      const { put } = operationOf({ key: 'k', date: 5, ownAt: 2, ...oneOf(random, EDITS) })
      return Buffer.from(encodeMessage(wire.PutRequest, put!))
    },
    decode: evaluate,
  },
  {
    name: 'a receipt',
    covers: [],
    form: 'bytes',
    sample: () => Buffer.from(receiptValue({ sequence: 300, outcome: 'LOST' }).value as Uint8Array),
    decode: (value) => readReceipt({ type: 'bytes', value }),
  },
]
