/** Checks that every guarantee in docs/guarantees.md cites tests, and that those tests exist. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const PROJECT = join(import.meta.dirname, '..', '..')

/** One file with its titles, if it has any: `test/txn/locks.test.ts`: "first", "second" */
const CITATION = /^`(test\/[\w./-]+\.ts)`(?:: ("[^"]+"(?:, "[^"]+")*))?$/

/** The simulator's workloads and invariants are the only evidence that has no titles. */
const SIMULATOR_FILE = /^test\/sim\/(invariants|workloads\/[\w-]+)\.ts$/

/**
 * Each section has a numbered list of guarantees, and then a matching list of their tests. The
 * conditions that its guarantees share may precede them.
 */
const SECTIONS = readFileSync(join(PROJECT, 'docs/guarantees.md'), 'utf8')
  .split(/^## /m)
  .slice(1)
  .map((section) => {
    const [heading = '', ...lines] = section.split('\n')
    const [guarantees = '', evidence = ''] = lines
      .join('\n')
      .replace('</details>', '')
      .split('<details>\n<summary>Tests</summary>')
    const list = guarantees.slice(guarantees.search(/^1\. /m))
    return { heading, guarantees: itemsOf(list), evidence: itemsOf(evidence) }
  })
  .filter(({ heading }) => heading !== 'Not guaranteed')

/** Splits a list into its items, and joins the wrapped lines of each. */
function itemsOf(list: string): string[] {
  return list
    .trim()
    .split(/\n(?=\S)/)
    .map((item) => item.trim().replaceAll(/\s+/g, ' '))
}

function checkCitation(citation: string): void {
  const [, file, quoted] = CITATION.exec(citation) ?? []
  assert.ok(file !== undefined, `malformed citation: ${citation}`)
  assert.ok(existsSync(join(PROJECT, file)), `${file} does not exist`)
  if (quoted === undefined) {
    assert.match(file, SIMULATOR_FILE, `${file} is cited without a title`)
    return
  }
  // The page has an ellipsis for each placeholder of a generated title.
  const source = readFileSync(join(PROJECT, file), 'utf8').replaceAll(/\$\{\w+\}/g, '…')
  for (const title of quoted.slice(1, -1).split('", "')) {
    const exists = ["it('", 'it(`', 'it("'].some((opening) => source.includes(opening + title))
    assert.ok(exists, `${file} has no test whose title starts with "${title}"`)
  }
}

describe('docs/guarantees.md', () => {
  it('cites tests for every guarantee, under the same number', () => {
    assert.ok(SECTIONS.flatMap(({ guarantees }) => guarantees).length > 60)
    for (const { heading, guarantees, evidence } of SECTIONS) {
      const expected = guarantees.map((_, index) => `${index + 1}.`)
      for (const items of [guarantees, evidence]) {
        const numbers = items.map((item) => item.split(' ')[0])
        assert.deepEqual(numbers, expected, heading)
      }
    }
  })

  for (const { heading, evidence } of SECTIONS) {
    for (const [index, item] of evidence.entries()) {
      it(`cites existing files and titles: ${heading}, guarantee ${index + 1}`, () => {
        const citations = item.replace(/^\d+\. /, '').split(/; (?=`test\/)/)
        for (const citation of citations) checkCitation(citation)
      })
    }
  }
})
