/**
 * Acts as the administrator of the hosts: writes the topology file and runs the programs.
 */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { EXIT_OK } from '../../../src/base/exit.ts'
import { Child } from '../../e2e/harness/child.ts'
import type { Hosts } from '../../e2e/harness/hosts.ts'
import { deployProgram, kvctlProgram } from '../../e2e/harness/program.ts'

const TIMEOUT_MS = 180_000

export class Administrator {
  readonly topology: string
  /** The environment variables that `deploy` printed, for kvctl and clients. */
  environment: Readonly<Record<string, string>> = {}
  /** Further variables for kvctl. */
  variables: Readonly<Record<string, string>> = {}
  private readonly hosts: Hosts
  /** The TMPDIR of `ringkv-deploy`. As on macOS, it is too long for the path of a socket. */
  private readonly temporary: string

  constructor(hosts: Hosts) {
    this.hosts = hosts
    this.topology = join(hosts.folder, 'cluster.yaml')
    this.temporary = join(hosts.folder, 'T'.repeat(48))
    mkdirSync(this.temporary)
  }

  write(topology: object): void {
    writeFileSync(this.topology, stringify(topology, { aliasDuplicateObjects: false }))
  }

  /** Starts a `ringkv-deploy` command without waiting for it. */
  start(...args: readonly string[]): Child {
    return this.startWith(deployProgram(), ...args)
  }

  /** Like `start`, with the `ringkv-deploy` of another release. */
  startWith(program: string, ...args: readonly string[]): Child {
    const common = ['-f', this.topology, '--ssh-config', this.hosts.sshConfig]
    return new Child(program, [...args, ...common], {
      cwd: this.hosts.folder,
      environment: { TMPDIR: this.temporary, NODE_COMPILE_CACHE: join(this.hosts.folder, 'cache') },
      wrapper: this.hosts.enter,
    })
  }

  /** Runs a command of `ringkv-deploy`, and returns what it prints. */
  async deploy(...args: readonly string[]): Promise<string> {
    return (await this.expectExit(EXIT_OK, ...args)).stdout
  }

  /** Remembers the variables that `deploy` has printed. */
  exportFrom(printed: string): void {
    const lines = [...printed.matchAll(/^export (\w+)=(.*)$/gm)]
    this.environment = Object.fromEntries(
      lines.map(([, name, value]) => [name!, value!.replace(/^'(.*)'$/, '$1')]),
    )
  }

  /** Runs a `ringkv-deploy` command, and asserts that it exits with the given code. */
  async expectExit(wanted: number, ...args: readonly string[]): Promise<Child> {
    const child = this.start(...args)
    const { code } = await child.exit(TIMEOUT_MS)
    assert.equal(code, wanted, `${args.join(' ')}: ${child.stdout}${child.stderr}`)
    return child
  }

  startKvctl(...args: readonly string[]): Child {
    return this.startKvctlWith({}, ...args)
  }

  startKvctlWith(overrides: Readonly<Record<string, string>>, ...args: readonly string[]): Child {
    const environment = { ...this.environment, ...this.variables, ...overrides }
    return new Child(kvctlProgram(), args, { environment, wrapper: this.hosts.enter })
  }

  /** Runs `kvctl`, asserts that it succeeds, and returns what it prints. */
  async kvctl(...args: readonly string[]): Promise<string> {
    const child = this.startKvctl(...args)
    assert.equal((await child.exit()).code, EXIT_OK, `${child.stdout}${child.stderr}`)
    return child.stdout
  }
}
