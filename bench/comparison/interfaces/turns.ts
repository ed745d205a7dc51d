/** One turn of each interface. Inputs are built before the clock starts. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { HttpPool } from '../../lib/http-pool.ts'
import { Load, startLoad, type StartOperation } from '../../lib/load.ts'
import { GrpcUnary } from '../compare/grpc-unary.ts'
import type { Data, Entry } from './data.ts'
import { outputOf, type Operation, type Store, type Timed } from './store.ts'

export interface Calls {
  readonly data: Data
  readonly count: number
  readonly inFlight: number
}

const PYTHON_PROGRAM = 'bench/comparison/interfaces/calls.py'

let keyspaces = 0

async function timed(work: () => Promise<unknown>): Promise<Timed> {
  const startMs = performance.now()
  await work()
  return { seconds: (performance.now() - startMs) / 1000 }
}

function repeated(count: number, call: (index: number) => Promise<unknown>): Promise<Timed> {
  return timed(() => startLoad(call, { inFlight: 1, count }).finished())
}

/** Gets must find the loaded values, and puts write others. */
function entriesOf(operation: Operation, { data, count }: Calls): Entry[] {
  const indexOf = (call: number): number => (operation === 'get' ? call % data.keys : call + 1)
  return Array.from({ length: count }, (_, call) => data.entryAt(indexOf(call)))
}

export function emptyProgram(count: number): Promise<Timed> {
  return repeated(count, () => outputOf(process.execPath, ['--eval', '']))
}

export async function commandGet(store: Store, data: Data, count: number): Promise<Timed> {
  const { address } = await store.leader()
  return repeated(count, async (index) => {
    const { key, value } = data.entryAt(index)
    assert.ok((await store.commands.get(address, key)) === value, `${key} has a wrong value`)
  })
}

export async function commandCount(store: Store, data: Data, count: number): Promise<Timed> {
  const { address } = await store.leader()
  return repeated(count, async () => {
    assert.equal(await store.commands.count(address, data.prefix), data.keys)
  })
}

/** Loads a file into a new keyspace. */
export async function load(store: Store, data: Data): Promise<Timed & { keyspace: string }> {
  const [keyspace, file] = [`loaded${++keyspaces}`, join(store.system.directory, 'rows.jsonl')]
  writeFileSync(file, data.entries.map((entry) => `${JSON.stringify(entry)}\n`).join(''))
  await store.kvctl!('keyspace', 'create', keyspace)
  const { seconds } = await timed(() => store.kvctl!('--keyspace', keyspace, 'load', file))
  return { seconds, keyspace, check: () => checkKeyspace(store, keyspace, data) }
}

/** Makes a backup, and returns the turn that restores it into a new keyspace. */
export async function restoreOf(store: Store, data: Data): Promise<() => Promise<Timed>> {
  const { keyspace } = await load(store, data)
  const repository = join(store.system.directory, keyspace)
  await store.kvctl!('--keyspace', keyspace, 'backup', 'create', repository, '--no-protection')
  return async () => {
    const into = `restored${++keyspaces}`
    const restore = () =>
      store.kvctl!('--keyspace', keyspace, 'restore', repository, '--into', into)
    return { ...(await timed(restore)), check: () => checkKeyspace(store, into, data) }
  }
}

async function checkKeyspace(store: Store, keyspace: string, data: Data): Promise<void> {
  const scan = ['scan', data.prefix, '--limit', String(data.keys + 1), '-o', 'json']
  const lines = (await store.kvctl!('--keyspace', keyspace, ...scan)).trimEnd().split('\n')
  const found = lines.map((line) => JSON.parse(line) as Entry)
  assert.deepEqual(
    found.map(({ key, value }) => ({ key, value })),
    data.entries,
  )
}

/** The program times itself, so that the start of Python does not count. */
export async function python(
  store: Store,
  operation: Operation | 'scan',
  data: Data,
  count: number,
): Promise<Timed> {
  const { httpPort: port } = await store.leader()
  const { prefix, values } = data
  const keys = data.entries.map(({ key }) => key)
  const job = { path: store.pythonPath, port, operation, count, prefix, keys, values }
  return { seconds: Number(await outputOf('python3', ['-B', PYTHON_PROGRAM], JSON.stringify(job))) }
}

export async function grpc(store: Store, operation: Operation, calls: Calls): Promise<Timed> {
  const { path, request } = store.grpc[operation]
  const entries = entriesOf(operation, calls)
  const requests = entries.map(request)
  const bytes = new Map(calls.data.values.map((value) => [value, Buffer.from(value)]))
  const expected = entries.map(({ value }) => (operation === 'get' ? bytes.get(value)! : ''))
  const method = await GrpcUnary.connect((await store.leader()).address, path)
  const start: StartOperation = (done, index) =>
    method.call(requests[index]!, (message) => {
      done(message?.includes(expected[index]!) ? undefined : new Error(`${path} failed`))
    })
  return timed(() => new Load(start, calls).finished()).finally(() => method.close())
}

export async function http(store: Store, operation: Operation, calls: Calls): Promise<Timed> {
  const entries = entriesOf(operation, calls)
  const requests = entries.map(store.http[operation])
  const texts = new Map(calls.data.values.map((value) => [value, store.http.encoded(value)]))
  const expected = entries.map(({ value }) => (operation === 'get' ? texts.get(value)! : ''))
  const pool = await HttpPool.connect([(await store.leader()).httpPort], calls.inFlight)
  const start: StartOperation = (done, index) =>
    pool.send(requests[index]!, (status, response) => {
      const isRight = status === 200 && response.includes(expected[index]!)
      done(isRight ? undefined : new Error(`wrong response: ${response.slice(0, 1000)}`))
    })
  return timed(() => new Load(start, calls).finished()).finally(() => pool.close())
}
