/** Checks that the generated reference pages cover the public surface recorded in test/surface/. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'

const RECEIVERS: Readonly<Record<string, string>> = {
  RingKv: 'RingKv',
  Client: 'kv',
  Transaction: 'tx',
  OfflineSession: '(session|OfflineSession)',
  Admin: 'admin',
}

/** Asserts that for each surface entry that matches `entry`, the page matches `expected`. */
function assertCovered(
  surface: string,
  entry: RegExp,
  page: string,
  expected: (groups: string[]) => string,
): void {
  const text = readFileSync(`docs/reference/${page}.md`, 'utf8')
  const entries = [...readFileSync(`test/surface/${surface}.txt`, 'utf8').matchAll(entry)]
  assert.ok(entries.length > 0, `no entry of ${surface}.txt matches ${String(entry)}`)
  const missing = entries
    .filter(([, ...groups]) => !new RegExp(expected(groups), 'm').test(text))
    .map(([line]) => line)
  assert.deepEqual(missing, [])
}

describe('reference pages', () => {
  it('have a section for every SDK method', () => {
    const method = new RegExp(`^(${Object.keys(RECEIVERS).join('|')})\\.(\\w+)[(<]`, 'gm')
    assertCovered('sdk', method, 'sdk', ([type, name]) => `^#+ ${RECEIVERS[type!]!}\\.${name!}$`)
  })

  it('have a section for every SDK export', () => {
    assertCovered('sdk', /^export (?:type )?(\w+)/gm, 'sdk', ([name]) => `^#+ ${name!}$`)
  })

  it('show rest parameters, and the fields inherited from a generic type', () => {
    const text = readFileSync('docs/reference/sdk.md', 'utf8')
    assert.match(text, /^orderedKey\(\.\.\.parts: /m)
    assert.doesNotMatch(text, /^Inherits +from/m)
  })

  it('show each overload of a method, but none that exists only for the compiler', () => {
    const text = readFileSync('docs/reference/sdk.md', 'utf8')
    for (const name of ['kv.watch', 'kv.count', 'collection.put', 'collection.get'])
      assert.equal(text.match(new RegExp(`^${name}[(<]`, 'gm'))?.length, 2, name)
    assert.doesNotMatch(text, /<_V\b|options: OnlyAny/)
  })

  it('have a section for every command of the four programs', () => {
    assertCovered('commands', /^([^:\n]+)$/gm, 'cli', ([command]) => `^#+ ${command!}$`)
  })

  it('have a row for every metric, with its type', () => {
    assertCovered('metrics', /^(\w+) (\w+)$/gm, 'metrics', ([name, type]) => {
      return `^\\| \`${name!}\` \\| ${type!} \\|`
    })
  })

  it('have a row for every node setting and cluster setting', () => {
    const setting = /^(?:node|cluster) (\w+)$/gm
    assertCovered('configuration', setting, 'configuration', ([key]) => `^\\| \`${key!}\` \\|`)
  })
})
