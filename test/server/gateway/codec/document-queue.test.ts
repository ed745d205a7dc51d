import assert from 'node:assert/strict'
import { encodeMessage, wire } from '../../../../src/net/wire/protobuf.ts'
import { DocumentQueue } from '../../../../src/server/gateway/codec/document-queue.ts'
import { decodeTransact } from '../../../../src/server/gateway/codec/transaction-codec.ts'
import { waitOptions } from '../../../flow/waiting.ts'
import { TEST_CONTEXT } from '../../../net/support.ts'

const key = Buffer.from('k')
const limits = { ...TEST_CONTEXT.limits, valueBytes: 1 << 20, transactionBytes: 8 << 20 }
const context = { ...TEST_CONTEXT, limits }
/** Longer than a slice, and not canonical. */
const json = `{"b": "${'b'.repeat(140_000)}", "a": 1}`
const put = { key, value: { json } }

const requestOf = (request: wire.Request.$Properties): wire.Request =>
  wire.Request.decode(encodeMessage(wire.Request, request))

describe('the documents of a large request', () => {
  let work: (() => void)[]
  let queue: DocumentQueue

  beforeEach(() => {
    work = []
    queue = new DocumentQueue(
      context,
      waitOptions({ scheduler: { endOfTurn: (run) => work.push(run) } }),
    )
  })

  /** The turn in which each of the requests is dispatched. */
  function turnsOf(...requests: wire.Request[]): number[] {
    const turns: number[] = []
    let turn = 0
    for (const request of requests) {
      assert(queue.isNeededFor(request))
      queue.add(request, () => turns.push(turn))
    }
    for (turn = 1; work.length > 0; turn++) for (const run of work.splice(0)) run()
    assert(!requests.some((request) => queue.isNeededFor(request)))
    return turns
  }

  it('are parsed one in each turn, however many requests wait', () => {
    const patch = { key, mergePatch: json }
    const requests = [
      { transact: { compare: [put], then: [{ put }], otherwise: [{ patch }] } },
      { commit: { writes: [{ put }, { patch }] } },
      { batchPut: { puts: [put, put] } },
    ]
    assert.deepEqual(turnsOf(...requests.map(requestOf)), [5, 9, 13])
  })

  it('need no turn if they are short, or if there is only one', () => {
    const short = { key, value: { json: '{}' } }
    for (const puts of [[put], [short, short]])
      assert(!queue.isNeededFor(requestOf({ batchPut: { puts } })))
  })

  it('wait for the turn after their decoding if the request is very large', () => {
    const request = requestOf({ batchPut: { puts: [put] } })
    assert(queue.isNeededFor(request, 3 << 20))
    queue.add(request, () => undefined)
    assert(!queue.isNeededFor(request, 3 << 20))
  })

  it('are not parsed again, and decode to the same operations', () => {
    const transact = { then: [{ put }, { patch: { key, mergePatch: json } }] }
    const request = requestOf({ transact })
    turnsOf(request)
    request.transact!.then![0]!.put!.value!.json = 'not read'
    request.transact!.then![1]!.patch!.mergePatch = 'not read'
    assert.deepEqual(
      decodeTransact(context, request.transact!),
      decodeTransact(context, requestOf({ transact }).transact!),
    )
  })

  it('are rejected with the first error, which names its key', () => {
    const bad = (name: string) => ({ put: { key: Buffer.from(name), value: { json: `${json}]` } } })
    const request = requestOf({ transact: { then: [{ put }, bad('one'), bad('two')] } })
    turnsOf(request)
    assert.throws(() => decodeTransact(context, request.transact!), {
      code: 'INVALID_ARGUMENT',
      message: /^key "one": invalid JSON/,
    })
  })
})
