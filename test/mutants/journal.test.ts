import assert from 'node:assert/strict'
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Journal } from './journal.ts'
import type { Mutant } from './mutant.ts'

const MUTANT: Mutant = {
  name: 'one',
  rule: 'A rule.',
  where: 'src/a.ts',
  find: 'a',
  put: 'b',
  caughtBy: { tests: ['a.test.ts'] },
}

describe('the journal of a mutant run', () => {
  let project: string
  const open = () => new Journal(join(project, 'journal'), project)

  beforeEach(() => {
    project = mkdtempSync(join(tmpdir(), 'ringkv-journal-'))
    mkdirSync(join(project, 'src'))
    for (const file of ['src/a.ts', 'a.test.ts']) writeFileSync(join(project, file), 'a')
    open().recordCaught(MUTANT)
  })

  afterEach(() => rmSync(project, { recursive: true }))

  it('has a caught mutant in the next run, but not another patch of that name', () => {
    assert.equal(open().hasCaught(MUTANT), true)
    assert.equal(open().hasCaught({ ...MUTANT, put: 'c' }), false)
  })

  for (const file of ['src/a.ts', 'a.test.ts']) {
    it(`runs a mutant again after ${file} has changed`, () => {
      appendFileSync(join(project, file), 'b')
      assert.equal(open().hasCaught(MUTANT), false)
    })
  }

  it('goes on after a line that was cut short', () => {
    const other = { ...MUTANT, name: 'two' }
    appendFileSync(join(project, 'journal'), 'two 3f')
    assert.equal(open().hasCaught(other), false)
    open().recordCaught(other)
    assert.equal(open().hasCaught(other), true)
  })
})
