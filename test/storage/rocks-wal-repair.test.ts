/**
 * Tests RocksDB's contents after a power failure has lost parts of its unsynced write-ahead log
 * files.
 */
import assert from 'node:assert/strict'
import { cpSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { SeededRandom } from '../../src/base/random.ts'
import type { Engine } from '../../src/storage/engine.ts'
import { openRocksEngine } from '../../src/storage/rocks-engine.ts'
import { WriteBatch } from '../../src/storage/write-batch.ts'
import { bytes } from './engine-suite.ts'
import { TemporaryDirectory } from './temporary-directory.ts'

const BLOCK_BYTES = 32 * 1024
/** With this value a batch takes exactly one block of a write-ahead file. */
const BLOCK_VALUE_BYTES = BLOCK_BYTES - 28

describe('write-ahead files of RocksDB', () => {
  const directories = new TemporaryDirectory()
  after(() => directories.removeAll())

  const open = (path: string): Promise<Engine> => openRocksEngine({ path, createIfMissing: true })

  async function write(engine: Engine, keys: string, valueBytes = BLOCK_VALUE_BYTES) {
    for (const key of keys) {
      await engine.write(new WriteBatch().put(bytes(key.repeat(4)), Buffer.alloc(valueBytes, key)))
    }
  }

  async function keysIn(path: string): Promise<string> {
    const engine = await open(path)
    const rows = await engine.iterate({ gte: bytes('a'), lt: bytes('{') })
    await engine.close()
    return rows.map(({ key }) => key.toString()[0]).join('')
  }

  function copyOf(path: string): string {
    const copy = join(directories.make(), 'kv')
    cpSync(path, copy, { recursive: true })
    return copy
  }

  function logOf(path: string): string {
    const names = readdirSync(path).filter((name) => name.endsWith('.log'))
    return names.sort().at(-1)!
  }

  /** A crash during a flush: `ab` is flushed, `cde` is in the older file and `fg` in the newer. */
  async function crashedInFlush(): Promise<{ path: string; older: string; newer: string }> {
    const source = directories.make()
    const engine = await open(source)
    await write(engine, 'ab')
    await engine.flush()
    await write(engine, 'cde')
    const older = logOf(source)
    const path = copyOf(source)
    await engine.flush()
    await write(engine, 'fg')
    await engine.close()
    const newer = logOf(source)
    cpSync(join(source, newer), join(path, newer))
    assert.equal(readFileSync(join(path, older)).length, 3 * BLOCK_BYTES)
    return { path, older: join(path, older), newer: join(path, newer) }
  }

  function zero(file: string, from: number, to: number): void {
    writeFileSync(file, readFileSync(file).fill(0, from, to))
  }

  const losses: readonly [string, (older: string, newer: string) => void, string][] = [
    ['nothing is lost', () => undefined, 'abcdefg'],
    ['the older file is missing', (older) => rmSync(older), 'ab'],
    ['the older file is empty', (older) => truncateSync(older, 0), 'ab'],
    ['the older file lacks a batch', (older) => truncateSync(older, 2 * BLOCK_BYTES), 'abcd'],
    ['the older file ends in a batch', (older) => truncateSync(older, BLOCK_BYTES + 99), 'abc'],
    ['the first page is zeros', (older) => zero(older, 0, 4096), 'ab'],
    ['a middle block is zeros', (older) => zero(older, BLOCK_BYTES, 2 * BLOCK_BYTES), 'abc'],
    ['a page inside a batch is zeros', (older) => zero(older, 4096, 8192), 'ab'],
    ['the newer file begins with zeros', (_, newer) => zero(newer, 0, 4096), 'abcde'],
  ]
  for (const [loss, lose, expected] of losses) {
    it(`are replayed up to the first gap when ${loss}`, async () => {
      const { path, older, newer } = await crashedInFlush()
      lose(older, newer)
      assert.equal(await keysIn(path), expected)
      const engine = await open(path)
      await write(engine, 'z')
      await engine.close()
      assert.equal(await keysIn(path), `${expected}z`)
    })
  }

  it('lose nothing across restarts, flushes and compactions, for any batch size', async () => {
    const random = new SeededRandom(1)
    const path = directories.make()
    let written = ''
    for (const keys of ['abc', 'def', '', 'ghi', 'jkl', 'mno', 'pqr', 'stu']) {
      const engine = await open(path)
      for (const key of keys) {
        await engine.write(new WriteBatch().put(bytes('0'), bytes('')).delete(bytes('0')))
        await engine.write(new WriteBatch().deleteRange(bytes('0'), bytes('9')))
        if (random.float() < 0.3) await engine.flush()
        if (random.float() < 0.2) await engine.compact(bytes('0'), bytes('{'))
        await write(engine, key, random.integer(0, 2 ** random.integer(4, 21)))
      }
      await engine.close()
      written += keys
    }
    assert.equal(await keysIn(path), written)
  })

  it('lose nothing if a block ends in padding or in an empty fragment', async () => {
    const path = directories.make()
    for (let rest = 1; rest <= 8; rest++) {
      const engine = await open(path)
      await write(engine, 'a', BLOCK_VALUE_BYTES - rest)
      await write(engine, String.fromCharCode(97 + rest))
      await engine.close()
    }
    assert.equal(await keysIn(path), 'abcdefghi')
  })

  it('are not touched while the database is open', async () => {
    const path = directories.make()
    const engine = await open(path)
    await write(engine, 'ab')
    const file = join(path, logOf(path))
    // What a second process may see while a batch is being appended.
    truncateSync(file, BLOCK_BYTES + 99)
    await assert.rejects(open(path), { kind: 'data-directory-locked' })
    assert.equal(readFileSync(file).length, BLOCK_BYTES + 99)
    await engine.close()
  })
})
