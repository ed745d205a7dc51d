// An application that uses the built SDK in many ways, with short keys and values. It prints where
// a function with a fast API call got an array on V8's heap. It needs --expose-internals.
import buffer from 'node:buffer'
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import zlib from 'node:zlib'

const { internalBinding } = process.getBuiltinModule('internal/test/binding')
const { arrayBufferViewHasBuffer } = internalBinding('util')
const FUNCTIONS = [
  [Buffer, 'compare'],
  [Buffer.prototype, 'copy compare equals indexOf lastIndexOf includes swap16 swap32 swap64'],
  [Buffer.prototype, 'write utf8Write latin1Write asciiWrite'],
  [buffer, 'isUtf8 isAscii'],
  [crypto, 'timingSafeEqual'],
  [zlib, 'crc32'],
]
const isOnHeap = (it) => ArrayBuffer.isView(it) && it.length > 0 && !arrayBufferViewHasBuffer(it)
const onHeap = new Set()
let checked = 0
for (const [owner, names] of FUNCTIONS) {
  for (const name of names.split(' ')) {
    const original = owner[name]
    owner[name] = function (...args) {
      checked++
      if ([this, ...args].some(isOnHeap))
        onHeap.add([name, ...new Error().stack.split('\n').slice(2, 5)].join('\n'))
      return original.apply(this, args)
    }
  }
}
syncBuiltinESMExports()

/** Shows that such a call is noticed. */
function control() {
  Buffer.alloc(8).copy(Buffer.allocUnsafe(8))
}
control()

const sdk = await import(new URL('../../../dist/client/index.js', import.meta.url).href)
const endpoints = process.argv.slice(2)
await using kv = await sdk.RingKv.connect(endpoints, { actor: 'åda', timeoutMs: 30_000 })
await using admin = await sdk.RingKv.connectAdmin(endpoints)
await admin.listKeyspaces()

const indexes = { byName: ['/name'] }
const notes = await kv.defineCollection('notes', { prefix: 'nöte:', indexes, wait: true })
const ids = Array.from({ length: 70 }, (_, length) => `{a}${'k'.repeat(length)}`)
await kv.batchPut(ids.map((id) => ({ key: notes.key(id), value: { name: id } })))

async function watchUntil(options, isLast) {
  const tokens = []
  for await (const event of notes.watch(options)) {
    tokens.push(event.token)
    if (isLast(event)) break
  }
  return tokens
}
const isSynced = ({ type }) => type === 'synced'
const tokens = await watchUntil({ initial: true }, isSynced)
const { timestamp } = await notes.put('before', {})
await kv.transact((tx) => Promise.all(ids.map((id) => notes.patch(id, { seen: true }, { tx }))))
await watchUntil({ initial: true, from: tokens[30] }, isSynced)
const [token] = await watchUntil({ from: timestamp }, () => true)
await notes.put('last', {})
await watchUntil({ from: token, progress: true }, ({ id }) => id === 'last')
for await (const _ of notes.watchQuery('byName')) break

await Array.fromAsync(notes.queryAll('byName', { pageRows: 9 }))
await Array.fromAsync(kv.scan({ prefix: 'nöte:', pageRows: 9 }))
await kv.transact(
  async (tx) => {
    for (const limit of [1, 30, 60]) {
      const page = { tx, partition: 'a', limit }
      await notes.query('byName', { ...page, cursor: (await notes.query('byName', page)).cursor })
      await notes.list({ ...page, cursor: (await notes.list(page)).cursor })
    }
    return Uint8Array.of(1)
  },
  { idempotencyKey: 'nötes' },
)

const VALUES = [
  (n) => Uint8Array.of(n),
  (n) => `ä\n${n}`,
  (n) => 'x'.repeat(45 + n),
  (n) => [Uint8Array.of(n), 'ä', n],
  (n) => ({ [n]: ['ä'] }),
  (n) => new Uint8Array(100_000).fill(n),
]
for (const [at, valueOf] of VALUES.entries()) {
  const key = Uint8Array.of(0xff, at)
  const { context } = await kv.put(key, valueOf(1))
  const session = kv.offlineSession()
  await session.fetch(kv, [key])
  session.put(key, valueOf(2))
  await sdk.OfflineSession.import(session.export()).commit(kv)
  await kv.transact((tx) => {
    tx.put(key, valueOf(3), { context, onConflict: 'lww' })
    return tx.get(key)
  })
  await kv.put(key, valueOf(4), { context }).catch((error) => error.details.conflicts)
  await Promise.all([kv.history(key), kv.conflicts(key)])
}

const queue = new sdk.WorkQueue(kv, 'nötes')
await queue.enqueue('ä')
await (await queue.receive()).ack()
await (await new sdk.Lock(kv, 'löck').acquire()).release()
console.log(JSON.stringify({ checked, onHeap: [...onHeap] }))
