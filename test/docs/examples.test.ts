/** Compiles the example programs of the manual as a new TypeScript project would. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, readdirSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import ts from 'typescript'
import { strictOptionals } from './optional-inputs.ts'

const PROJECT = join(import.meta.dirname, '..', '..')
const SDK = [join(PROJECT, 'src/client/index.ts')]
const TESTING = [join(PROJECT, 'src/local-cluster/testing.ts')]

/** A line that ends with `// error` must not compile, and every other line must. */
const INPUTS = `
import { orderedKey, RingKv, WorkQueue, Lock } from 'ringkv'
const [keys, now, hour] = [new Set(['a']), Temporal.Now.instant(), Temporal.Duration.from('PT1H')]
await using kv = await RingKv.connect(keys.values(), { timeoutMs: hour })
const { context } = await kv.put('a', 1, { expiry: now.toZonedDateTimeISO('UTC') })
await kv.put(orderedKey(now), 2, { context, ttlMs: hour })
await kv.getMany(keys, { at: now, signal: undefined })
await kv.batchPut(keys.values().map((key) => ({ key, value: 1 })))
for await (const row of kv.scan()) await kv.batchPut([{ ...row, value: 1 }])
await kv.transactOnce({ then: keys.values().map((key) => ({ op: 'delete', key })) })
await kv.transact((tx) => tx.listAppend('a', keys), { lock: keys })
await new WorkQueue(kv, 'q').enqueue(1, { dueAt: now, id: 'a', keepIdMs: hour })
await using held = await new Lock(kv, 'l').tryAcquire({ waitMs: hour })
const indexes = { byTime: [{ path: '/at', type: 'time' }] } as const
const events = await kv.defineCollection<{ at: Temporal.Instant }, typeof indexes>('e', { prefix: 'e', indexes })
await events.query('byTime', { gte: now })
const byStart = { byStart: ['/start'] } as const
await (await kv.collection<{ start: Date }, typeof byStart>('s')).query('byStart', { equals: [now] })
await events.patch('a', new Set([{ op: 'remove', path: '/at' } as const]))
await kv.transact((tx) => events.get('a', { tx, signal: undefined }))
await RingKv.connect('127.0.0.1:7401') // error
await kv.getMany('a') // error
await kv.getMany(Uint8Array.of(1)) // error
await kv.getMany(kv.scan()) // error
await kv.listAppend('a', 'b') // error
await kv.transact(() => 1, { lock: 'a' }) // error
await kv.batchPut([{ key: 'a', value: 1, ttl: 5 }]) // error
await kv.transact(() => 1, { lock: [{ key: 'a', keyspce: 'b' }] }) // error
await kv.put('a', 1, { ttlMs: now }) // error
await kv.put('a', 1, { expiry: hour }) // error
await kv.get('a', { at: Temporal.Now.plainDateISO() }) // error
`
/** These declare what a program only passes back: the details of errors, and a session's state. */
const RESULT_FILES = /wire\/(errors|conflicts)|versions\/edit|offline-log/
const INPUTS_PATH = join(PROJECT, 'inputs.mts')

/** The settings of `tsc --init`, with the types of Node.js that its comments tell users to add. */
function initialOptions(): ts.CompilerOptions {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'ringkv-tsconfig-'))
  execFileSync(join(PROJECT, 'node_modules/.bin/tsc'), ['--init'], { cwd: directory.path })
  const { config } = ts.readConfigFile(join(directory.path, 'tsconfig.json'), (path) =>
    ts.sys.readFile(path),
  )
  const { options, errors } = ts.convertCompilerOptionsFromJson(config.compilerOptions, PROJECT)
  assert.deepEqual([errors, options.exactOptionalPropertyTypes], [[], true])
  return {
    ...options,
    types: ['node'],
    typeRoots: [join(PROJECT, 'node_modules/@types')],
    rewriteRelativeImportExtensions: true,
    paths: { ringkv: SDK, 'ringkv/testing': TESTING },
  }
}

/** The complete programs by a file name for each. Blank lines keep the line numbers of the page. */
function examples(): Map<string, string> {
  const manual = readdirSync(join(PROJECT, 'docs'), { recursive: true, encoding: 'utf8' })
  const pages = ['README.md', ...manual.map((name) => join('docs', name))]
  const found = new Map<string, string>()
  for (const page of pages.filter((name) => name.endsWith('.md'))) {
    const text = readFileSync(join(PROJECT, page), 'utf8')
    for (const { 1: code, index } of text.matchAll(/^```ts\n(import [^]*?)^```$/gm)) {
      const line = text.slice(0, index).split('\n').length
      found.set(join(PROJECT, `${page}.${line}.mts`), '\n'.repeat(line) + code!)
    }
  }
  for (const name of readdirSync(join(PROJECT, 'examples')).filter((it) => it.endsWith('.ts'))) {
    const path = join(PROJECT, 'examples', name)
    found.set(path, readFileSync(path, 'utf8'))
  }
  return found
}

describe('a project with the settings of tsc --init', () => {
  const sources = examples()
  let host: ts.CompilerHost
  let program: ts.Program

  before(() => {
    const options = initialOptions()
    const all = new Map([...sources, [INPUTS_PATH, INPUTS]])
    host = ts.createCompilerHost(options)
    host.readFile = (path) => all.get(path) ?? ts.sys.readFile(path)
    program = ts.createProgram([...all.keys()], options, host)
  })

  function problemsOf(path: string): ts.Diagnostic[] {
    const file = program.getSourceFile(path)!
    return [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)]
  }

  it('compiles the example programs', () => {
    for (const part of ['README.md', 'shop.ts'])
      assert.ok(sources.keys().some((name) => name.includes(part)))
    assert.equal(ts.formatDiagnostics([...sources.keys()].flatMap(problemsOf), host), '')
  })

  it('may pass iterables, instants and durations, but no string for several things', () => {
    const lines = INPUTS.split('\n')
    const refused = problemsOf(INPUTS_PATH).map(
      ({ file, start }) => lines[file!.getLineAndCharacterOfPosition(start!).line],
    )
    assert.deepEqual(
      refused,
      lines.filter((line) => line.endsWith('// error')),
    )
  })

  it('may pass undefined for an optional input, unless that would select everything', () => {
    const inputs = strictOptionals(program, [...SDK, ...TESTING])
      .filter((node) => !RESULT_FILES.test(node.getSourceFile().fileName))
      .map(({ name }) => name.getText())
    assert.deepEqual(inputs.sort(), ['id', 'partition'])
  })
})
