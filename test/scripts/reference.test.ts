/** Checks that the generated reference pages cover what the programs and the SDK define. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { Command } from 'commander'
import { metricsExposition, programs } from '../../scripts/docs/programs.ts'
import { SETTINGS } from '../../src/config/names.ts'
import { DEFAULT_SETTINGS } from '../../src/placement/state/settings.ts'

/** Asserts that the page matches each of the patterns. */
function assertCovered(page: string, patterns: string[]): void {
  const text = readFileSync(`docs/reference/${page}.md`, 'utf8')
  assert.ok(patterns.length > 0)
  assert.deepEqual(
    patterns.filter((pattern) => !new RegExp(pattern, 'm').test(text)),
    [],
  )
}

function commandsOf(command: Command, parent = ''): string[] {
  const path = parent + command.name()
  return [path, ...command.commands.flatMap((child) => commandsOf(child, `${path} `))]
}

describe('reference pages', () => {
  it('have a section for every SDK export', () => {
    const index = readFileSync('src/client/index.ts', 'utf8')
    const names = [...index.matchAll(/^export (?:type )?\{([^}]*)\}/gm)].flatMap(([, list]) =>
      list!.match(/\w+(?=\s*(,|$))/g)!,
    )
    assertCovered(
      'sdk',
      names.map((name) => `^#+ ${name}$`),
    )
  })

  it('have a section for every method of the client, a transaction and a session', () => {
    const classes = {
      '(kv|OfflineSession)': 'client.ts',
      tx: 'transactions/transaction.ts',
      '(session|OfflineSession)': 'offline/offline-session.ts',
    }
    for (const [receiver, file] of Object.entries(classes)) {
      const source = readFileSync(`src/client/api/${file}`, 'utf8')
      const documented = /\/\*\*((?:(?!\*\/)[^])*)\*\/\n {2}(?:async |static )*(\w+)[(<]/g
      const methods = [...source.matchAll(documented)]
        .filter(([, comment, name]) => !comment!.includes('@internal') && name !== 'constructor')
        .map(([, , name]) => `^#+ ${receiver}\\.${name!}$`)
      assertCovered('sdk', methods)
    }
  })

  it('show rest parameters, and the fields inherited from a generic type', () => {
    const text = readFileSync('docs/reference/sdk.md', 'utf8')
    assert.match(text, /^orderedKey\(\.\.\.parts: /m)
    assert.doesNotMatch(text, /^Inherits +from/m)
  })

  it('show each overload of a method, but none that exists only for the compiler', () => {
    const text = readFileSync('docs/reference/sdk.md', 'utf8')
    for (const name of ['kv.watch', 'kv.count', 'collection.put', 'collection.delete'])
      assert.equal(text.match(new RegExp(`^${name}[(<]`, 'gm'))?.length, 2, name)
    assert.doesNotMatch(text, /<_V\b/)
  })

  it('have a section for every command of the four programs', async () => {
    const commands = (await programs()).flatMap((program) => commandsOf(program))
    assertCovered(
      'cli',
      commands.map((command) => `^#+ ${command}$`),
    )
  })

  it('have a row for every metric, with its type', async () => {
    const types = [...(await metricsExposition()).matchAll(/^# TYPE (?!process_)(\w+) (\w+)$/gm)]
    assertCovered(
      'metrics',
      types.map(([, name, type]) => `^\\| \`${name!}\` \\| ${type!} \\|`),
    )
  })

  it('have a row for every node setting and cluster setting', () => {
    const keys = [...SETTINGS.map(({ key }) => key), ...Object.keys(DEFAULT_SETTINGS)]
    assertCovered(
      'configuration',
      keys.map((key) => `^\\| \`${key}\` \\|`),
    )
  })
})
