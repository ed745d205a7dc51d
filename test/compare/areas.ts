/**
 * The requests that main.ts compares. They reach a checkout through its own simulated cluster and
 * its own programs' modules, so the results depend neither on time nor on the machine.
 */
import { inspect } from 'node:util'
import { enumerate, nameOf, POLICIES, TYPES } from '../cluster/conflicts/offline-sequences.ts'
import { COLUMNS, DAMAGE, TITLES } from '../load/sample-cells.ts'
import { ENCODINGS } from '../text-variants.ts'
import { importFrom, rigOf, type Cases } from './cases.ts'
import { output } from './command-output.ts'
import { parsing } from './command-parsing.ts'

const times = <Item>(length: number, make: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => make(at))

async function* offline(root: string, depth: number): Cases {
  for (const type of Object.keys(TYPES)) {
    for (const policy of POLICIES) {
      // For other types, it is the same as `auto`.
      if (policy === 'text' && type !== 'string') continue
      for await (const run of enumerate(await rigOf(root), type, policy, depth))
        yield [nameOf(run.sequence), run.results]
    }
  }
}

const MEGABYTE = 'x'.repeat(1e6)
const DOCUMENT = { body: MEGABYTE }
const patch = (key: string, n: number) => ({ op: 'mergePatch', key, patch: { [`f${n}`]: true } })
const put = (key: string, value: unknown) => ({ op: 'put', key, value })
const each = (operation) => (kv, keys) => kv.transactOnce({ then: keys.map(operation) })
const one = (operation) => (kv, keys) => each((_, n) => operation(keys[0], n))(kv, keys)

/**
 * The sizes on both sides of a limit, a value to store in as many keys, and the transaction. A last
 * number limits those keys.
 */
const LIMITS: Record<
  string,
  [number[], unknown, (kv, keys: string[], size: number) => unknown, number?]
> = {
  'bytes in a key': [
    [4096, 4097],
    undefined,
    (kv, _, n) => each((key) => put(key, 1n))(kv, ['k'.repeat(n)]),
  ],
  'bytes in a value': [
    [2 ** 20 - 4, 2 ** 20 - 3],
    undefined,
    (kv, _, n) => each((key) => put(key, 'x'.repeat(n)))(kv, ['k']),
  ],
  puts: [[1024, 1025], undefined, each((key) => put(key, 1n))],
  'puts of 1 MB': [[8, 9], undefined, each((key) => put(key, MEGABYTE))],
  'gets of 1 MB': [[8, 34], MEGABYTE, each((key) => ({ op: 'get', key }))],
  'deletes of 1 MB': [[34], MEGABYTE, each((key) => ({ op: 'delete', key }))],
  'appends to lists of 1 MB': [
    [33, 34],
    [MEGABYTE],
    each((key) => ({ op: 'append', key, elements: [1n] })),
  ],
  'patches of documents of 1 MB': [[9, 33, 34], DOCUMENT, each(patch)],
  'patches of one document of 1 MB': [[8, 9, 34], DOCUMENT, one(patch), 1],
  'patches of 100 documents of 40 kB': [
    [200, 1000],
    { body: 'x'.repeat(40_000) },
    (kv, keys) => each((_, n) => patch(keys[n % 100], n))(kv, keys),
    100,
  ],
  'scanned rows': [
    [1000, 1001],
    1n,
    (kv) => kv.transact(async (tx) => tx.put('k', (await tx.scan({ prefix: '{all}' })).length)),
  ],
  'reserved keys': [
    [1024, 1025],
    undefined,
    (kv, keys) => kv.transact((tx) => tx.put('k', 1n), { lock: keys }),
  ],
}

async function* limits(root: string): Cases {
  const { RigCluster, RigSdk } = await rigOf(root)
  for (const initialShards of [1, 12]) {
    for (const [what, [sizes, value, transact, stored]] of Object.entries(LIMITS)) {
      for (const size of sizes) {
        // With this much memory, a transaction may rewrite 32 MiB.
        const settings = { initialShards, memory: '256MiB', logMax: 2 ** 28 }
        const cluster = await RigCluster.started({ nodes: 1, settings })
        const kv = await new RigSdk(cluster).connect('writer')
        const prefix = what === 'scanned rows' ? '{all}' : 'key'
        const keys = times(Math.min(size, 2000), (at) => `${prefix}-${at}`)
        if (value !== undefined)
          for (const key of keys.slice(0, stored)) await cluster.waitFor(kv.put(key, value))
        const result = await cluster.waitFor(transact(kv, keys, size), 120_000).then(
          () => ({ outcome: 'committed', stored: '' }),
          (error) => ({ outcome: error.code ?? String(error), stored: '' }),
        )
        yield [`${size} ${what}, ${initialShards} shards`, [result]]
      }
    }
  }
}

/** Files of 14 rows: each style of a column alone, with one other cell, and in each frame. */
function* sampleFiles(): Generator<[name: string, file: Buffer | string]> {
  const fileOf = (column: string, cell: (row: number) => string): string =>
    `id,${column}\n${times(14, (row) => `k${row},${cell(row)}\n`).join('')}`
  const quoted = (cell: string): string => `"${cell.replaceAll('"', '""')}"`
  for (const [column, styles] of Object.entries(COLUMNS)) {
    for (const usual of styles) {
      const odd = [...styles.map((style) => quoted(style(7))), ...DAMAGE]
      for (const cell of odd.map((it) => it.replace('\x01', ','))) {
        const file = fileOf(column, (row) => (row === 7 ? cell : quoted(usual(row))))
        yield [`${column} like ${inspect(usual(13))}, once ${inspect(cell)}`, file]
      }
    }
  }
  const csv = fileOf('price,note', (row) => `${row}.5,Ada`)
  const rows = times(14, (row) => ({ id: `k${row}`, price: row + 0.5, at: '2025-03-04' }))
  const texts = {
    ...Object.fromEntries(TITLES.map((title) => [`title ${inspect(title)}`, title + csv])),
    ...Object.fromEntries([';', '\t', '|'].map((it) => [inspect(it), csv.replaceAll(',', it)])),
    'short rows': csv.replaceAll('5.5,Ada', '5.5'),
    'JSON array': JSON.stringify(rows, undefined, 1),
    'JSON Lines': rows.map((row) => `${JSON.stringify(row)}\n`).join(''),
  }
  for (const [name, text] of Object.entries(texts)) {
    for (const [encoding, encode] of Object.entries(ENCODINGS))
      yield [`${name} in ${encoding}`, encode(text)]
  }
}

async function* load(root: string): Cases {
  const reader = await importFrom(root, 'test/load/read-input.ts')
  for (const [name, file] of sampleFiles()) {
    const result = await reader.load(file).then(
      ({ documents, errors }) => ({
        outcome: errors === '' ? 'loads' : 'skips rows',
        stored: Object.values(documents)
          .map((it) => inspect(it, { breakLength: Infinity }))
          .join('\n'),
      }),
      (error: Error) => ({
        outcome: `stops ${/--[\w-]+/.exec(error.message)?.[0] ?? ''}`,
        stored: '',
      }),
    )
    yield [name, [result]]
  }
}

export const AREAS: Record<string, (root: string, depth: number) => Cases> = {
  offline,
  limits,
  load,
  parsing,
  output,
}
