/** Compiles programs that use a collection, as a user's strict project would. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import ts from 'typescript'

const PATH = join(import.meta.dirname, 'program.mts')

/** A line that ends with `// error` must not compile, and every other line must. */
const PROGRAM = `
import type { Collection, IndexesOf, RingKvClient, TypedIndexesOf, WatchEvent, WatchOptions } from '../../../../src/client/index.ts'
declare const kv: RingKvClient
interface Comment { id: string; text: string; replies: Comment[] }
interface Issue {
  state: 'open' | 'closed'
  assignee?: string
  labels: string[]
  votes: number
  createdAt: number
  due: Date | null
  author: { name: string; 'a/b~': number }
  comments: Comment[]
  reactions: Record<string, number>
  extra: unknown
}
declare const issue: Issue
const prefix = 'issue:'

// Only the type of the documents is given.
const issues = await kv.defineCollection<Issue>('issues', {
  prefix,
  merge: { '/votes': 'counter', '/reactions/*': 'counter', '/comments/*/text': 'lww', '/*': 'lww' },
  indexes: { mine: ['/assignee', '/state', '/createdAt'], byLabel: ['/labels/*', '/createdAt'] },
})
await kv.defineCollection<Issue>('i', { prefix, indexes: { a: ['/author/a~1b~0', '/labels/0', '/extra/x', '/due'] } })
await kv.defineCollection<Issue>('i', { prefix, indexes: { a: ['/comments/*/replies/*/replies/*/text'] } })
await kv.defineCollection<Issue>('i', { prefix, indexes: { a: ['/asignee'] } }) // error
await kv.defineCollection<Issue>('i', { prefix, indexes: { a: ['state'] } }) // error
await kv.defineCollection<Issue>('i', { prefix, indexes: { a: ['/author/nmae'] } }) // error
await kv.defineCollection<Issue>('i', { prefix, indexes: { a: ['/comments/*/txt'] } }) // error
await kv.defineCollection<Issue>('i', { prefix, indexes: { a: ['/state/*'] } }) // error
await kv.defineCollection<Issue>('i', { prefix, indexes: { a: ['/due/getTime'] } }) // error
await kv.defineCollection<Issue>('i', { prefix, merge: { '/vots': 'counter' } }) // error
await kv.defineCollection<Issue>('i', { prefix, merge: { '/votes': 'countr' } }) // error
await issues.put('1', issue, { context: (await issues.get('1'))!.context })
await issues.put('1', { state: 'open' }) // error
await issues.get('1', { keyspace: 'other' }) // error
await issues.patch('1', { state: 'closed', assignee: null, author: { name: 'a' }, reactions: { up: null } })
await issues.patch('1', { stat: 'closed' }) // error
await issues.patch('1', { state: null }) // error
await issues.patch('1', [{ op: 'increment', path: '/votes', value: 1 }, { op: 'add', path: '/labels/-', value: 'a' }])
await issues.patch('1', [{ op: 'increment', path: '/vots', value: 1 }]) // error
await issues.update('1', (old) => ({ ...old!, votes: old!.votes + 1 }))
const { rows } = await issues.query('mine', { equals: ['ada', 'open'], reverse: true, limit: 20 })
rows[0]!.id.concat(rows[0]!.value.state)
rows[0]!.value.stat // error
await issues.count('mine', { equals: ['ada', 'open'] })
await issues.count({ limit: 5 })
for await (const event of issues.watch({ initial: true })) {
  if (event.type === 'put') event.id.concat(event.value.state)
  if (event.type === 'delete') event.value.state // error
}

// The type of the indexes is given too.
const indexes = { mine: ['/assignee', '/state', '/createdAt'], byLabel: ['/labels/*'] } as const
const named = await kv.defineCollection<Issue, typeof indexes>('issues', { prefix, indexes })
const opened = await kv.collection<Issue, typeof indexes>('issues')
await named.query('mine', { equals: [null, 'open'], gt: 5 })
await named.query('byLabel', { equals: ['bug'] })
await named.query('mien') // error
await named.count('mien') // error
await opened.query('mien') // error
await named.query('mine', { equals: ['ada', 'opn'] }) // error
await named.query('mine', { equals: ['open', 'ada'] }) // error
await named.query('byLabel', { equals: ['bug', 1] }) // error
const misspelled = { mine: ['/asignee'] } as const
await kv.collection<Issue, typeof misspelled>('issues') // error
export const loose: Collection<Issue>[] = [issues, named]

// No type is given.
const untyped = await kv.defineCollection('any', { prefix, merge: { '/n': 'max' }, indexes: { byName: ['/name'] } })
await untyped.query('byName', { equals: [1] })
await untyped.query('byNmae') // error
const computed: Record<string, string[]> = {}
await (await kv.defineCollection('any', { prefix, indexes: computed })).query('any', { equals: [1] })
await untyped.patch('1', { any: { thing: [1] } })

// A watch without \`initial\` has the events that it always had.
declare const options: WatchOptions
for await (const event of kv.watch(options)) if (event.type !== 'progress') event.key
for await (const event of kv.watch({ prefix })) event satisfies WatchEvent
for await (const event of kv.watch({ initial: true })) if (event.type !== 'progress') event.key // error
const watch = kv.watch.bind(kv)
export const wrapped: RingKvClient['watch'] = (given) => kv.watch(given)
for await (const event of watch()) event satisfies WatchEvent

// Fields with types.
interface Offer {
  state: 'open' | 'closed'
  zip: string
  price: number
  endsAt?: string
}

const typed = {
  byEnd: ['/state', { path: '/endsAt', type: 'time' }],
  byZip: [
    { path: '/zip', type: 'string' },
    { path: '/price', type: 'number' },
  ],
  plain: ['/price'],
} as const satisfies TypedIndexesOf<Offer>

export async function bounds(kv: RingKvClient): Promise<void> {
  const offers = await kv.defineCollection<Offer, typeof typed>('o', { prefix: 'o:', indexes: typed })
  await offers.query('byEnd', { equals: ['open'], gte: '2026-03-01', lt: new Date(), limit: 1 })
  await offers.query('byEnd', { equals: ['open', null] })
  await offers.query('byEnd', { equals: ['open', new Date()] })
  await offers.query('byZip', { startsWith: '10' })
  await offers.count('byZip', { equals: ['10115'], gt: 1n })
  await offers.count('plain', { gt: 'anything' })
  await offers.query('byEnd', { equals: ['open'], lt: 5 }) // error
  await offers.query('byEnd', { equals: ['open'], gt: null }) // error
  await offers.query('byEnd', { equals: ['open'], startsWith: '2026' }) // error
  await offers.count('byZip', { gte: 10115 }) // error
  await offers.count('byZip', { equals: ['10115'], gte: '5' }) // error
  await offers.count('byZip', { equals: [10115] }) // error

  const inferred = await kv.defineCollection('o', {
    prefix: 'o:',
    indexes: { n: [{ path: '/n', type: 'number' }] },
  })
  await inferred.query('n', { equals: [1] })
  await inferred.query('n', { lt: '5' }) // error

  await kv.defineCollection<Offer>('o', { prefix: 'o:', indexes: typed })
  const misfit = { at: [{ path: '/price', type: 'time' }] } as const
  await kv.defineCollection<Offer>('o', { prefix: 'o:', indexes: misfit }) // error
}

/** Wrappers that compile with release 0.10.0. */
export async function wrappers<T extends object, Indexes extends IndexesOf<T>>(
  kv: RingKvClient,
  given: Indexes,
  index: keyof Indexes & string,
): Promise<[Collection<T>, Collection<T, Indexes>, Collection<Offer, IndexesOf<Offer>>]> {
  const loose = await kv.defineCollection<T>('o', { prefix: 'o:', indexes: given })
  await loose.query('any', { gte: 1, limit: 1 })
  const exact = await kv.collection<T, Indexes>('o')
  await exact.query(index, { gte: 1, limit: 1 })
  return [loose, exact, await kv.defineCollection<Offer>('o', { prefix: 'o:' })]
}
`

describe('the types of a collection', () => {
  it('reject a misspelled field, index name or value, and nothing else', () => {
    const options: ts.CompilerOptions = {
      strict: true,
      noEmit: true,
      allowImportingTsExtensions: true,
      module: ts.ModuleKind.NodeNext,
      target: ts.ScriptTarget.ESNext,
      lib: ['lib.esnext.d.ts'],
      types: [],
    }
    const host = ts.createCompilerHost(options)
    host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone
    host.readFile = (path) => (path === PATH ? PROGRAM : ts.sys.readFile(path))
    const program = ts.createProgram([PATH], options, host)
    const file = program.getSourceFile(PATH)!
    const lines = PROGRAM.split('\n')
    const problems = [
      ...program.getSyntacticDiagnostics(file),
      ...program.getSemanticDiagnostics(file),
    ]
    const lineOf = ({ start }: ts.Diagnostic) =>
      lines[file.getLineAndCharacterOfPosition(start!).line]!
    const isMarked = (line: string): boolean => line.endsWith('// error')
    const unexpected = problems.filter((problem) => !isMarked(lineOf(problem)))
    assert.equal(ts.formatDiagnostics(unexpected, host), '')
    assert.deepEqual([...new Set(problems.map(lineOf))], lines.filter(isMarked))
  })
})
