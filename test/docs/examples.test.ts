/** Compiles the example programs of the manual as a user's strict project would. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from 'typescript'

const PROJECT = join(import.meta.dirname, '..', '..')
const SDK = [join(PROJECT, 'src/client/index.ts')]
const OPTIONS: ts.CompilerOptions = {
  strict: true,
  noEmit: true,
  allowImportingTsExtensions: true,
  module: ts.ModuleKind.NodeNext,
  target: ts.ScriptTarget.ESNext,
  lib: ['lib.esnext.d.ts'],
  types: ['node'],
  typeRoots: [join(PROJECT, 'node_modules/@types')],
  paths: {
    ringkv: SDK,
    'ringkv/testing': [join(PROJECT, 'src/local-cluster/testing.ts')],
  },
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
  return found
}

describe('the example programs of the manual', () => {
  it('compile with the option strict', () => {
    const sources = examples()
    assert.ok([...sources.keys()].some((name) => name.includes('README.md')))
    const host = ts.createCompilerHost(OPTIONS)
    host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone
    host.readFile = (path) => sources.get(path) ?? ts.sys.readFile(path)
    const program = ts.createProgram([...sources.keys()], OPTIONS, host)
    const problems = [...sources.keys()].flatMap((path) => {
      const file = program.getSourceFile(path)!
      return [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)]
    })
    assert.equal(ts.formatDiagnostics(problems, host), '')
  })
})
