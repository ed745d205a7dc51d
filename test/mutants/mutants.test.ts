import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type TypeScript from 'typescript'
import { mutated, sliceOf, type Mutant } from './mutant.ts'
import { GROUPS } from './rules/index.ts'

// `import` would first scan all of the compiler's source for the names of its exports.
const typescript = createRequire(import.meta.url)('typescript') as typeof TypeScript
const PROJECT = join(import.meta.dirname, '..', '..')
const MUTANTS = GROUPS.flatMap(({ mutants }) => mutants)

describe('mutants', () => {
  it('have unique names', () => {
    const names = MUTANTS.map(({ name }) => name)
    assert.deepEqual(
      names.filter((name, i) => names.indexOf(name) !== i),
      [],
    )
  })

  it('are sliced alike for one commit, and differently for another', () => {
    assert.deepEqual(sliceOf(MUTANTS, 'a'), sliceOf(MUTANTS.toReversed(), 'a'))
    assert.notDeepEqual(sliceOf(MUTANTS, 'a'), sliceOf(MUTANTS, 'b'))
  })

  it('that need the simulator have two places in each slice, and all get their turn', () => {
    const withSimulator = MUTANTS.filter(({ caughtBy }) => caughtBy.sim !== undefined)
    const unseen = new Set(withSimulator.map(({ name }) => name))
    for (let key = 0; key < 1000 && unseen.size > 0; key++) {
      for (const { name } of sliceOf(withSimulator, String(key))) unseen.delete(name)
    }
    assert.deepEqual([...unseen], [])
    const simulated = sliceOf(MUTANTS, 'a').map(({ caughtBy }) => caughtBy.sim !== undefined)
    assert.deepEqual(simulated, [true, true, ...Array<boolean>(4).fill(false)])
  })

  it('each apply exactly once, produce valid syntax and name their checks', () => {
    const stale = MUTANTS.flatMap((mutant) =>
      problemsOf(mutant).map((problem) => `${mutant.name}: ${problem}`),
    )
    assert(stale.length === 0, `stale mutants:\n${stale.join('\n')}`)
  })
})

function problemsOf(mutant: Mutant): string[] {
  const { where, find, caughtBy } = mutant
  const files = [where, ...(caughtBy.tests ?? [])]
  const missing = files.filter((file) => !existsSync(join(PROJECT, file)))
  if (missing.length > 0) return missing.map((file) => `${file} does not exist`)
  if (caughtBy.sim === undefined && caughtBy.tests === undefined) return ['caughtBy is empty']
  const source = readFileSync(join(PROJECT, where), 'utf8')
  const text = mutated(mutant, source)
  if (text === undefined) return [`not exactly once in ${where}:\n${find}`]
  return text === source ? ['changes nothing'] : syntaxErrors(text)
}

function syntaxErrors(text: string): string[] {
  const { ES2022 } = typescript.ScriptTarget
  const file: unknown = typescript.createSourceFile('mutant.ts', text, ES2022)
  // Use the parser's undeclared diagnostics list: compiling each mutant would take far longer.
  const { parseDiagnostics } = file as { parseDiagnostics: { messageText: unknown }[] }
  return parseDiagnostics.map(({ messageText }) => String(messageText))
}
