/** Checks that every guarantee in docs/guarantees.md names test files, and that they exist. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const PROJECT = join(import.meta.dirname, '..', '..')

/** The rows of all tables, without their headers and separators. */
const ROWS = readFileSync(join(PROJECT, 'docs/guarantees.md'), 'utf8')
  .split('\n')
  .filter((line) => line.startsWith('|') && !/^\| (-|Guarantee +\|)/.test(line))
  .map((line) => {
    const [, guarantee = '', evidence = ''] = line.split('|').map((cell) => cell.trim())
    return { guarantee, evidence }
  })

describe('docs/guarantees.md', () => {
  it('names test files as the evidence for every guarantee', () => {
    assert.ok(ROWS.length > 60)
    for (const { guarantee, evidence } of ROWS) {
      for (const item of evidence.split(', '))
        assert.match(item, /^`test\/[\w./-]+\.ts`$/, guarantee)
    }
  })

  it('names only files that exist', () => {
    const files = ROWS.flatMap(({ evidence }) => evidence.replaceAll('`', '').split(', '))
    const missing = files.filter((file) => !existsSync(join(PROJECT, file)))
    assert.deepEqual(missing, [])
  })
})
