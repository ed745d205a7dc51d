/**
 * Counts how often a large value is copied, by wrapping the methods of `Buffer`. Three simulated
 * nodes serve one session. They pass Raft messages as objects, and have no sockets and no RocksDB.
 */
import assert from 'node:assert/strict'
import type { wire } from '../../src/net/wire/protobuf.ts'
import { RigCluster } from '../../test/cluster/rig/rig-cluster.ts'
import { RigGrpc } from '../../test/cluster/rig/rig-grpc.ts'

const SOURCES = new URL('../../src/', import.meta.url).href
const LIBRARIES = /\/(node_modules|src\/gen)\//
/** Smaller pieces are keys and headers. */
const COUNTED_BYTES_MIN = 4096
/** Each round has one request for each key, all at once. */
const KEYS = 4
const ROUNDS = 3
/** Exceeds the delay of engine writes. */
const WRITTEN_WITHIN_MS = 2_500
const TIMEOUT_MS = 10_000

export interface Copies {
  copied: number
  allocated: number
}

type Method = (this: unknown, ...args: unknown[]) => unknown
/** The bytes that a call has handled. */
type Size = (result: never, args: never) => number

const ofResult: Size = (result: ArrayLike<unknown>) => result.length
const returned: Size = (count: number) => count
/** `Buffer.from` makes only a view of an array buffer. */
const ofCopy: Size = (result: Buffer, [source]: [unknown]) =>
  source instanceof ArrayBuffer ? 0 : result.length
const ofSource: Size = (_, [source]: [ArrayLike<number>]) => source.length
const ofRange: Size = (result: Buffer, [, start, end]: [number, number, number?]) =>
  (end ?? result.length) - start

const METHODS: readonly (readonly [object, string, Size, ...(keyof Copies)[]])[] = [
  [Buffer, 'alloc', ofResult, 'allocated'],
  [Buffer, 'allocUnsafe', ofResult, 'allocated'],
  [Buffer, 'allocUnsafeSlow', ofResult, 'allocated'],
  [Buffer, 'from', ofCopy, 'allocated', 'copied'],
  [Buffer, 'concat', ofResult, 'allocated', 'copied'],
  [Buffer.prototype, 'toString', ofResult, 'allocated', 'copied'],
  [Buffer.prototype, 'copy', returned, 'copied'],
  [Buffer.prototype, 'write', returned, 'copied'],
  [Buffer.prototype, 'set', ofSource, 'copied'],
  [Buffer.prototype, 'copyWithin', ofRange, 'copied'],
]

/** The bytes of all nodes, for each byte of the value. */
export async function copiesPerByte(valueBytes: number): Promise<Record<'put' | 'get', Copies>> {
  const settings = { logFileSize: 2 ** 24, logMax: 2 ** 28 }
  const cluster = await RigCluster.started({ nodes: 3, settings })
  const client = new RigGrpc(cluster.node(1), TIMEOUT_MS)
  const value = { bytes: Buffer.alloc(valueBytes, 'value') }
  const keys = Array.from({ length: KEYS }, (_, index) => Buffer.from(`key${index}`))
  const run = async (requestOf: (key: Buffer) => wire.Request.$Properties): Promise<void> => {
    for (let round = 0; round < ROUNDS; round++) {
      const responses = Promise.all(keys.map((key) => client.request(requestOf(key))))
      for (const { error } of await cluster.waitFor(responses)) assert(!error, error?.message ?? '')
      await cluster.time.pass(WRITTEN_WITHIN_MS)
    }
  }
  let sequence = 0
  const put = (key: Buffer): wire.Request.$Properties => {
    const expiry = cluster.node(1).time.wallMicros() + TIMEOUT_MS * 1000
    return { put: { header: { id: { sequence: ++sequence, expiry } }, key, value } }
  }
  const perByte = ({ copied, allocated }: Copies): Copies => {
    const bytes = KEYS * ROUNDS * valueBytes
    return { copied: copied / bytes, allocated: allocated / bytes }
  }
  // Creates the keys, and grows the buffers that are reused.
  await run(put)
  return {
    put: perByte(await copiesOf(() => run(put))),
    get: perByte(await copiesOf(() => run((key) => ({ get: { key } })))),
  }
}

/** The bytes that the nodes copy and allocate while `work` runs. */
async function copiesOf(work: () => Promise<void>): Promise<Copies> {
  const copies = { copied: 0, allocated: 0 }
  const restores = METHODS.map(([owner, name, size, ...counters]) => {
    const methods = owner as Record<string, Method>
    const original = methods[name]!
    methods[name] = function counting(...args) {
      const result = original.apply(this, args)
      const bytes = size(result as never, args as never)
      if (bytes >= COUNTED_BYTES_MIN && isCalledByNode(counting))
        for (const counter of counters) copies[counter] += bytes
      return result
    }
    return () => (methods[name] = original)
  })
  try {
    await work()
    return copies
  } finally {
    for (const restore of restores) restore()
  }
}

/** Whether a node has called `callee`. The client calls the encoder in src/ directly. */
function isCalledByNode(callee: Method): boolean {
  const { stackTraceLimit } = Error
  const format: unknown = Reflect.get(Error, 'prepareStackTrace')
  Error.stackTraceLimit = Infinity
  Error.prepareStackTrace = (_, calls) => calls.map((call) => call.getFileName() ?? '')
  const trace = { stack: [''] }
  Error.captureStackTrace(trace, callee)
  const callers = trace.stack.filter((url) => url.startsWith('file:') && !LIBRARIES.test(url))
  Object.assign(Error, { stackTraceLimit, prepareStackTrace: format })
  return callers.slice(0, 2).filter((url) => url.startsWith(SOURCES)).length === 2
}
