/**
 * Runs the console blocks and example programs of the README and the guides against one cluster,
 * and compares their output with the page. Times, versions, contexts and column widths may differ.
 */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Command } from 'commander'
import { describeError } from '../../src/cli/kvctl/output/describe-error.ts'
import { exitCodeOf } from '../../src/base/exit.ts'
import { buildProgram } from '../../src/cli/kvctl/program.ts'
import { splitWords } from '../../src/cli/kvctl/keys/shell-words.ts'
import { PROJECT } from '../docs/command-lines.ts'
import { forCluster, shapeOf } from '../docs/shown-output.ts'
import { Child } from './harness/child.ts'
import { eventually } from './harness/eventually.ts'
import { freeBasePort } from './harness/ports.ts'
import { kvctlProgram } from './harness/program.ts'

const GUIDES = [
  'client',
  'transactions',
  'data-model',
  'modeling',
  'conflicts',
  'documents',
  'watch',
  'locks',
  'work-queues',
  'testing',
]
/** In the order in which they run: some commands depend on what earlier pages wrote. */
const PAGES = ['README.md', ...GUIDES.map((name) => `docs/guide/${name}.md`)].map((path) => {
  return { path, markdown: readFileSync(join(PROJECT, path), 'utf8') }
})

interface Step {
  readonly command: string
  /** The output on the page; empty if the page shows none. */
  readonly shown: string
}

/** The setup that the surrounding text assumes for a command, and its expected exit code. */
interface Scene {
  readonly command: RegExp
  readonly before?: readonly string[]
  /** The page whose last program must have run. */
  readonly after?: string
  readonly exit?: number
  /** Arguments that make the command exit after the output shown, or soon after. */
  readonly more?: string
  /** Lines about different keys may be printed in any order. */
  readonly anyOrder?: boolean
}

const SCENES: readonly Scene[] = [
  {
    command: /^watch /,
    before: ['put user:1 Ada', 'put user:2 Bob --ttl 1m', 'del user:1'],
    more: ' --from=-1m --limit 3',
    anyOrder: true,
  },
  {
    command: /^put doc three/,
    before: ['put doc one --actor ada', 'put doc two --actor bob'],
    exit: 4,
  },
  {
    command: /^put desk /,
    before: [`put desk '{"stock":5}' --json`, `put desk '{"stock":4}' --json`],
  },
  {
    command: /^history greeting/,
    before: [
      'put greeting hello --actor ada',
      'put greeting goodbye --actor bob',
      'del greeting',
      'put greeting again',
    ],
    more: ' --limit 4',
  },
  { command: /^why cart/, after: 'README.md' },
  // The cluster did not exist ten minutes ago.
  { command: /^get greeting --at -10m/, exit: 3 },
]

function stepsOf(markdown: string): Step[] {
  const blocks = [...markdown.matchAll(/^```console\n([^]*?)^```$/gm)].map(([, block]) => block!)
  return blocks.flatMap((block) =>
    block
      .split(/^\$ /m)
      .slice(1)
      .map((part) => {
        const [line = '', ...shown] = part.split('\n')
        const command = line.replace(/^(npx )?kvctl /, '').replace(/ +# .*$| > \S+$/, '')
        return { command, shown: shown.join('\n').trim() }
      }),
  )
}

/** The complete programs of a page, each with the output block that must follow it. */
function examplesOf(markdown: string): { code: string; shown: string | undefined }[] {
  const blocks = markdown.matchAll(/^```ts\n(import [^]*?)^```$(?:\n\n```text\n([^]*?)^```$)?/gm)
  return [...blocks].map(([, code, shown]) => ({ code: code!, shown }))
}

/** `…` on the first line stands for the beginning, and on the last line for the rest. */
function assertShown(printed: string, shown: string, scene: Scene | undefined): void {
  const expected = shapeOf(shown).split('\n')
  const lines = shapeOf(printed).split('\n')
  if (expected[0] === '…') {
    expected.shift()
    lines.splice(0, lines.indexOf(expected[0]))
  }
  const isBeginning = expected.at(-1) === '…'
  if (isBeginning) expected.pop()
  if (isBeginning || scene?.more !== undefined) lines.length = expected.length
  if (scene?.anyOrder === true) for (const each of [lines, expected]) each.sort()
  assert.deepEqual(lines, expected)
}

/** Replaces the store's name and the counters of printed vector clocks. */
function withoutClocks(text: string): string {
  return text.replaceAll(/'@[^']+'(?=: )/g, 'STORE').replaceAll(/(?<=: )\d{16}\b/g, 'COUNTER')
}

describe('the README and the guides', () => {
  const home = process.cwd()
  let directory = ''
  let basePort = 0
  let dev: Child
  const outputs = new Map<string, string>()

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ringkv-readme-'))
    basePort = await freeBasePort()
    dev = new Child(kvctlProgram(), ['dev', '--base-port', String(basePort)], {
      cwd: directory,
      ownGroup: true,
    })
    await dev.waitForOutput('RingKV is running')
    writeFileSync(join(directory, 'things.jsonl'), '{"key": "thing", "value": 1}\n')
    writeFileSync(join(directory, 'me.jpg'), Buffer.of(0xff, 0xd8, 0xff, 0xe0))
    // kvctl finds the cluster through the working directory.
    process.chdir(directory)
  })

  after(async () => {
    process.chdir(home)
    dev.signal('SIGINT')
    await dev.exit()
    rmSync(directory, { recursive: true, force: true })
  })

  async function kvctl(line: string): Promise<{ exit: number; printed: string }> {
    let printed = ''
    const write = (content: string | Uint8Array) => (printed += String(content)) !== ''
    // The only prompt asks to confirm the name of a keyspace.
    const ask = () => Promise.resolve(line.split(' ').at(-1))
    const program = await buildProgram(
      { variables: {}, isTerminal: false, isColored: false, write, ask },
      '',
    )
    throwInsteadOfExit(program)
    try {
      await program.parseAsync(
        splitWords(line).map(({ text }) => text),
        { from: 'user' },
      )
      return { exit: 0, printed }
    } catch (error) {
      return { exit: exitCodeOf(error), printed: `${printed}${describeError(error)}\n` }
    }
  }

  /** Returns the output of a program on the page at `path`. Each program runs only once. */
  async function runExample(path: string, code: string): Promise<string> {
    if (outputs.has(code)) return outputs.get(code)!
    // The README tells its reader to run the programs as JavaScript.
    const file = join(directory, path === 'README.md' ? 'example.mjs' : 'example.mts')
    writeFileSync(file, forCluster(code, basePort))
    const example = new Child(file, [])
    assert.equal((await example.exit()).code, 0, example.stderr)
    outputs.set(code, example.stdout)
    return example.stdout
  }

  /** The key's current context, which replaces the abbreviated one on the page. */
  async function contextOf(key: string): Promise<string> {
    const { printed } = await kvctl(`get ${key} -o json`)
    return (JSON.parse(printed) as { context: string }).context
  }

  for (const { command, shown } of PAGES.flatMap(({ markdown }) => stepsOf(markdown))) {
    it(`show the output of kvctl ${command}`, async () => {
      const scene = SCENES.find((each) => each.command.test(command))
      const earlier = PAGES.find(({ path }) => path === scene?.after)
      if (earlier) await runExample(earlier.path, examplesOf(earlier.markdown).at(-1)!.code)
      let context = ''
      for (const line of scene?.before ?? []) {
        assert.equal((await kvctl(line)).exit, 0, line)
        context ||= command.includes('…') ? await contextOf(command.split(' ')[1]!) : ''
      }
      const line = command.replace(/(?<=--context )\S+…/, context) + (scene?.more ?? '')
      // Status and keyspace usage lag by about a second.
      await eventually(
        'the output matches the page',
        async () => {
          const { exit, printed } = await kvctl(line)
          assert.equal(exit, scene?.exit ?? 0, printed)
          if (shown !== '') assertShown(printed, shown, scene)
          return true
        },
        / (show|status)\b/.test(` ${command}`) ? 10_000 : 0,
      )
    })
  }

  for (const { path, markdown } of PAGES) {
    for (const [index, { code, shown }] of examplesOf(markdown).entries()) {
      it(`show the output of example ${index + 1} in ${path}`, async () => {
        assert.equal(withoutClocks(await runExample(path, code)), shown && withoutClocks(shown))
      })
    }
  }
})

function throwInsteadOfExit(command: Command): void {
  command.exitOverride()
  for (const child of command.commands) throwInsteadOfExit(child)
}
