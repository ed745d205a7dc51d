/** A cluster of real processes that runs the commands of docs/operations/recovery.md verbatim. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Finding } from '../../src/doctor/finding.ts'
import { commandsIn, PROJECT } from '../docs/command-lines.ts'
import { Child, killAll } from '../e2e/harness/child.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { freePorts } from '../e2e/harness/ports.ts'
import { kvctlProgram, kvdProgram } from '../e2e/harness/program.ts'

const RUNBOOK = readFileSync(join(PROJECT, 'docs', 'operations', 'recovery.md'), 'utf8')
/** The data directory in the runbook's commands. */
export const DATA = '/var/lib/ringkv'
export const STEP_MS = 120_000
/** Each poll starts a process, so polling without a pause would occupy a core. */
const POLL_MS = 1_000
/** Settings that shorten the waits; every node gets them, so that commands stay as printed. */
const ENVIRONMENT = { RINGKV_NODE_DOWN_AFTER: '10s', RINGKV_CHECKPOINT_INTERVAL: '1s' }

/** The commands in the code blocks of a section, each as its words. */
export function commandsOf(title: string): string[][] {
  const section = RUNBOOK.split(/^## /m).find((each) => each.startsWith(`${title}\n`))
  assert.ok(section !== undefined, `the runbook has no section "${title}"`)
  const blocks = [...section.matchAll(/^ *```\w*\n([^]*?)^ *```$/gm)]
  return blocks.flatMap(([, block]) => commandsIn(block!))
}

export interface Machine {
  readonly address: string
  readonly data: string
  /** The id of the node that currently runs on the machine. */
  id: number
  process: Child
}

export interface Result {
  readonly code: number | null
  readonly stdout: string
  readonly text: string
}

export class RunbookCluster {
  readonly machines: Machine[] = []
  private readonly directory = mkdtempSync(join(tmpdir(), 'ringkv-runbook-'))

  async bootstrap(size: number): Promise<void> {
    const addresses = (await freePorts(size)).map((port) => `127.0.0.1:${port}`)
    const members = addresses.map((address, i) => `${i + 1}=${address}`).join(',')
    const shape = ['--initial-shards', '2', '--replicas', `${Math.min(3, size)}`]
    addresses.forEach((address, i) => {
      const [id, data] = [i + 1, join(this.directory, `machine-${i + 1}`)]
      const own = ['--node-id', `${id}`, '--listen', address, '--data', data, '--insecure']
      const process = this.kvd([...own, '--members', members, ...shape])
      this.machines.push({ id, address, data, process })
    })
    await this.healthy()
  }

  get running(): Machine[] {
    return this.machines.filter(({ process }) => process.running)
  }

  get endpoints(): string {
    return this.running.map(({ address }) => address).join(',')
  }

  kvd(args: readonly string[]): Child {
    return new Child(kvdProgram(), args, { environment: ENVIRONMENT })
  }

  /** Restarts a node, which needs only its data directory and address. */
  start(machine: Machine): void {
    machine.process = this.kvd(['--data', machine.data, '--listen', machine.address, '--insecure'])
  }

  async stop({ process }: Machine): Promise<void> {
    process.signal('SIGTERM')
    assert.equal((await process.exit()).code, 0, process.stderr)
  }

  /** Runs a command and waits for it to exit. */
  async run([program, ...args]: readonly string[], via = this.endpoints): Promise<Result> {
    const child =
      program === 'kvd'
        ? this.kvd(args)
        : new Child(kvctlProgram(), args, { environment: { RINGKV_ENDPOINTS: via } })
    const { code } = await child.exit(STEP_MS)
    return { code, stdout: child.stdout, text: child.stdout + child.stderr }
  }

  /** Repeats a command until it succeeds, for example once a lost node counts as down. */
  succeeds(words: readonly string[], via?: string): Promise<Result> {
    const attempt = async (): Promise<Result> => {
      const result = await this.run(words, via)
      assert.equal(result.code, 0, result.text)
      return result
    }
    return eventually(words.join(' '), attempt, STEP_MS, POLL_MS)
  }

  async json<Data>(command: string, via?: string): Promise<Data> {
    const { stdout } = await this.run(['kvctl', ...command.split(' '), '-o', 'json'], via)
    return JSON.parse(stdout) as Data
  }

  /** Waits until `kvctl doctor` has a finding of this kind whose advice or next step matches. */
  advised(kind: string, text: RegExp): Promise<Finding> {
    const attempt = async (): Promise<Finding> => {
      const all = await this.json<Finding[]>('doctor')
      const found = all.find((it) => it.kind === kind && text.test(`${it.advice}\n${it.next}`))
      assert.ok(found, JSON.stringify(all))
      return found
    }
    return eventually(`doctor reports ${kind}`, attempt, STEP_MS, POLL_MS)
  }

  /** Waits until all machines run, and doctor has no error and no warning about replicas. */
  async healthy(): Promise<void> {
    const attempt = async (): Promise<boolean> => {
      const status = await this.json<{ problems: string[]; nodesTotal: number }>('status')
      assert.deepEqual([status.problems, status.nodesTotal], [[], this.machines.length])
      const findings = await this.json<Finding[]>('doctor')
      // The free space of this machine's disk is not the test's concern.
      const left = findings.filter((it) => it.severity !== 'note' && it.kind !== 'disk-small')
      assert.deepEqual(left, [])
      return true
    }
    await eventually('the cluster is healthy', attempt, STEP_MS, POLL_MS)
  }

  async destroy(): Promise<void> {
    await killAll(this.running.map(({ process }) => process))
    rmSync(this.directory, { recursive: true, force: true })
  }
}
