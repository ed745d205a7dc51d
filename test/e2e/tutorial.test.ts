/**
 * Follows docs/tutorial.md with real processes: saves its files, runs its `sh` blocks in a shell,
 * and compares what they print with its `text` blocks. Only ports, timeouts and the length of the
 * measurement are changed.
 */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { forCluster, shapeOf } from '../docs/shown-output.ts'
import { Child } from './harness/child.ts'
import { eventually } from './harness/eventually.ts'
import { freeBasePort } from './harness/ports.ts'
import { kvbenchProgram, kvctlProgram } from './harness/program.ts'

const PAGE = readFileSync(new URL('../../docs/tutorial.md', import.meta.url), 'utf8')
/** Prose, the block that follows it, and the output of that block if the page shows one. */
const STEP = /([^]*?)^```(\w+)\n([^]*?)^```\n(?:\n```text\n([^]*?)^```\n)?/gm
/** The commands that keep their terminal until Ctrl-C. */
const ENDLESS = /(npm start|dev join|--watch)$/m
/** Only ends a step that hangs. */
const TIMEOUT_MS = 150_000
const SHORT_RUN = '--warm-up 1s --duration 4s'

function normalized(text: string): string {
  return shapeOf(text)
    .replaceAll(/\bpid \d+/g, 'PID')
    .replaceAll(/^ (ops\/s|latency ms) .*$/gm, (row) => row.replaceAll(/ [\d.,]+/g, ' N'))
    .replaceAll(/\b[\d.]+ ?(m \d+s|\/?s)\b/g, 'AMOUNT')
}

/** `…` on a line of its own stands for any lines, and elsewhere for a part of its line. */
function assertShown(printed: string, shown: string): true {
  const pattern = `${normalized(shown)}\n`
    .replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&')
    .replaceAll(/^…\n/gm, '(.*\n)*')
    .replaceAll('…', '.*')
  const matches = new RegExp(`^${pattern}$`).test(`${normalized(printed)}\n`)
  assert.ok(matches, `the page shows\n${shown}but the output is\n${printed}`)
  return true
}

describe('the tutorial', () => {
  /** The running commands, each with the output that the page has shown of it. */
  const terminals: { readonly child: Child; shown: string }[] = []
  let directory = ''
  let basePort = 0

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ringkv-tutorial-'))
    basePort = await freeBasePort()
  })

  after(async () => {
    for (const { child } of terminals) child.signal('SIGINT')
    await Promise.all(terminals.map(({ child }) => child.exit()))
    rmSync(directory, { recursive: true, force: true })
  })

  /** The last command replaces the shell, so that signals reach it. */
  function start(commands: string): Child {
    const script = commands
      .replace(/^npm start$/m, `npx kvctl dev --base-port ${basePort}`)
      .replaceAll(/^npx kvctl/gm, () => `node "$1" --timeout ${TIMEOUT_MS}ms`)
      .replace(/^npx kvbench/m, `node '${kvbenchProgram()}' ${SHORT_RUN} --timeout ${TIMEOUT_MS}ms`)
      .replaceAll(/^node/gm, () => '"$0"')
      .replace(/.*\n$/, 'exec $&')
    const wrapper = ['sh', '-ec', `exec 2>&1\n${script}`]
    return new Child(kvctlProgram(), [], { cwd: directory, wrapper })
  }

  async function run(commands: string, shown: string): Promise<true> {
    const child = start(commands)
    assert.equal((await child.exit(TIMEOUT_MS)).code, 0, child.stdout)
    return assertShown(child.stdout, shown)
  }

  async function waitForLastTerminal(more: string): Promise<void> {
    const terminal = terminals.at(-1)!
    terminal.shown += `\n${more}`
    const hasPrinted = () => assertShown(terminal.child.stdout, terminal.shown)
    await eventually('the output matches the page', hasPrinted, TIMEOUT_MS)
  }

  async function follow(prose: string, kind: string, block: string, shown: string): Promise<void> {
    if (kind === 'text') {
      await waitForLastTerminal(block)
    } else if (kind !== 'sh') {
      const [, name] = /\sas\s`(.+)`:\s+$/.exec(prose)!
      const patient = block.replace(/(?<=RingKv\.connect\(.*\])/, `, { timeoutMs: ${TIMEOUT_MS} }`)
      writeFileSync(join(directory, name!), patient)
    } else if (ENDLESS.test(block)) {
      terminals.push({ child: start(block), shown: '' })
      await waitForLastTerminal(shown)
    } else if (prose.includes('Type `r`')) {
      const { child } = terminals[0]!
      await child.waitForOutput('node 1 died')
      child.type('r\n')
      await child.waitForOutput('node 1 restarted')
      await eventually('the node has caught up', () => run(block, shown), TIMEOUT_MS, 500)
    } else {
      await run(block, shown)
    }
  }

  for (const section of PAGE.split(/^## /m).filter((text) => text.includes('```'))) {
    it(`shows the output of "${section.split('\n')[0]}"`, async () => {
      for (const [, prose, kind, block, shown = ''] of section.matchAll(STEP)) {
        await follow(prose!, kind!, forCluster(block!, basePort), forCluster(shown, basePort))
      }
    })
  }
})
