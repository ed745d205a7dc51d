/** Loads real data with `kvctl load`, kills each node in turn, and reads every row back. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { useCluster } from './harness/cluster.ts'

/** Large text files that most systems have. */
const SOURCES = ['/usr/share/dict/words', '/etc/services', '/etc/mime.types', '/etc/protocols']
const ROWS_MAX = 20_000

describe('loading real data', () => {
  const cluster = useCluster()

  it('reads back every row after each node was killed once', async () => {
    const { current } = cluster
    const rows = realRows()
    const file = join(current.directory, 'rows.jsonl')
    writeFileSync(file, [...rows].map(([key, value]) => rowOf(key, value)).join(''))
    const loaded = await current.kvctl(['load', file, '-o', 'json'])
    assert.equal(loaded.exit.code, 0, loaded.stderr)
    const { stored, bad } = JSON.parse(loaded.stdout) as { stored: number; bad: number }
    assert.deepEqual([stored, bad], [rows.size, 0])
    console.log(`      ${rows.size} rows`)
    for (const node of current.nodes) {
      await node.kill()
      assert.deepEqual(await scanned(), rows, `with node ${node.id} down`)
      node.start()
      await current.waitUntilHealthy()
    }
    assert.deepEqual(await scanned(), rows, 'at the end')
  })

  it('continues loading when a node is killed', async () => {
    const { current } = cluster
    const rows = realRows()
    const lines = [...rows].map(([key, value]) => rowOf(`again:${key}`, value)).join('')
    const loading = current.kvctl(['load', '-o', 'json', '--in-flight', '64'], lines)
    await current.node(2).kill()
    const { exit, stdout, stderr } = await loading
    assert.equal(exit.code, 0, stderr)
    assert.equal((JSON.parse(stdout) as { stored: number }).stored, rows.size)
    current.node(2).start()
    await current.waitUntilHealthy()
    assert.deepEqual(await scanned('again:'), new Map([...rows].map(([k, v]) => [`again:${k}`, v])))
  })

  it('stores the keyspace and TTL of CSV rows, and nothing in a dry run', async () => {
    const { current } = cluster
    await current.kvctl(['keyspace', 'create', 'prices'])
    const csv = 'Price list\r\n\r\nSKU;Cents;TTL;Keyspace\r\noats;250;1h;prices\r\n'
    const columns = ['--key-column', 'sku', '--value-column', 'cents']
    const load = ['load', ...columns, '--int', '--accept', 'ttl', '--accept', 'keyspace']
    const kv = await current.connect({ keyspace: 'prices' })
    assert.match(
      (await current.kvctl([...load, '--dry-run'], csv)).stdout,
      /oats = 250 {2}in prices/,
    )
    assert.equal(await kv.get('oats'), undefined)
    assert.equal((await current.kvctl(load, csv)).exit.code, 0)
    const stored = await kv.get('oats')
    assert.equal(stored?.value, 250n)
    assert.ok(stored.expiry > stored.timestamp)
  })

  it('fails at the end of a resumed load whose first run rejected lines', async () => {
    const { current } = cluster
    const file = join(current.directory, 'resumed.jsonl')
    writeFileSync(file, `nonsense\n${rowOf('resumed', 1)}`)
    const load = ['load', file, '--max-errors', '0']
    assert.match((await current.kvctl(load)).stderr, /stored through line 1;/)
    const { exit, stdout, stderr } = await current.kvctl(load)
    assert.match(stdout, /loaded 1 row in/)
    assert.match(stderr, /an earlier run of this load reported as invalid/)
    assert.equal(exit.code, 1)
  })

  it('advises to load everything again after a stop that needs an option', async () => {
    const { current } = cluster
    const file = join(current.directory, 'marks.csv')
    const csv = (...cells: string[]) =>
      `key;value\n${cells.map((cell, at) => `mark:${at};${cell}\n`).join('')}`
    const again = /stored through line \d+; correct the options .* load all of it again\n$/
    const typo = csv(...Array<string>(12).fill('1.250'), '4,5')
    assert.match((await current.kvctl(['load', '--json'], typo)).stderr, again)
    const load = ['load', '--json', '--max-errors', '0']
    const ambiguous = csv('1.250', '19,99', '2.500')
    assert.match((await current.kvctl(load, ambiguous)).stderr, again)
    assert.match((await current.kvctl(load, csv('{'))).stderr, /resume with --skip 2\n$/)
    writeFileSync(file, ambiguous)
    assert.match((await current.kvctl([...load, file])).stderr, again)
    const { stdout } = await current.kvctl([...load, file, '--decimal', 'comma'])
    assert.match(stdout, /^loaded 3 rows/)
  })

  async function scanned(prefix = 'line:'): Promise<Map<string, unknown>> {
    const { exit, stdout, stderr } = await cluster.current.kvctl(['scan', prefix, '-o', 'json'])
    assert.equal(exit.code, 0, stderr)
    const lines = stdout.trimEnd().split('\n')
    const found = lines.map((line) => JSON.parse(line) as { key: string; value: unknown })
    assert.equal(
      new Set(found.map(({ key }) => key)).size,
      found.length,
      'a row was returned twice',
    )
    const byKey = found.map(({ key, value }): [string, unknown] => [key, value])
    return new Map(byKey.toSorted(([left], [right]) => (left < right ? -1 : 1)))
  }
})

/**
 * One row per line of the source files, sorted by key. Includes this file, so it is never empty.
 */
function realRows(): Map<string, unknown> {
  const files = [...SOURCES.filter((path) => existsSync(path)), import.meta.filename]
  const rows: [string, unknown][] = []
  for (const path of files) {
    for (const [index, line] of readFileSync(path, 'utf8').split('\n').entries()) {
      const number = String(index).padStart(6, '0')
      // Cover the value types of JSON input: string, list and integer.
      const value = index % 3 === 0 ? line : index % 3 === 1 ? [line, index] : index
      if (rows.length < ROWS_MAX) rows.push([`line:${path}:${number}`, value])
    }
  }
  return new Map(rows.toSorted(([left], [right]) => (left < right ? -1 : 1)))
}

function rowOf(key: string, value: unknown): string {
  return `${JSON.stringify({ key, value })}\n`
}
