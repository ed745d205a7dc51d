/**
 * A cluster of one real node, started through a shell script that sets its limits or its stderr.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AdminClient } from '../../../src/client/api/admin/admin-client.ts'
import { Child, killAll } from './child.ts'
import { eventually } from './eventually.ts'
import { freePorts } from './ports.ts'
import { kvdProgram } from './program.ts'

export class LoneNode {
  readonly directory = mkdtempSync(join(tmpdir(), 'ringkv-lone-'))
  readonly address: string
  readonly httpPort: number
  readonly admin: AdminClient
  private readonly children: Child[] = []

  private constructor(port: number, httpPort: number) {
    this.address = `127.0.0.1:${port}`
    this.httpPort = httpPort
    this.admin = new AdminClient([this.address], { timeoutMs: 5000 })
  }

  static async prepare(): Promise<LoneNode> {
    const [port, httpPort] = await freePorts(2)
    return new LoneNode(port!, httpPort!)
  }

  path(name: string): string {
    return join(this.directory, name)
  }

  /**
   * `setUp` is shell code that runs in the node's directory, in the shell that then execs `kvd`.
   */
  start(setUp: string, flags: readonly string[] = []): Child {
    const own = [
      ...['--listen', this.address, '--http', `127.0.0.1:${this.httpPort}`, '--data', 'data'],
      ...['--node-id', '1', '--members', `1=${this.address}`],
      ...['--replicas', '1', '--initial-shards', '1'],
    ]
    return this.spawn([...own, ...flags], ['sh', '-c', `${setUp}\nexec "$@"`, 'sh'])
  }

  /** Starts another insecure `kvd`, which `destroy` also kills. */
  spawn(flags: readonly string[], through: readonly string[] = []): Child {
    const child = new Child(kvdProgram(), ['--insecure', ...flags], {
      cwd: this.directory,
      wrapper: through,
    })
    this.children.push(child)
    return child
  }

  async ready(): Promise<void> {
    await eventually(
      'the node is ready',
      async () => (await this.http('/readyz')) === 'ready\n',
      90_000,
    )
  }

  async http(path: string): Promise<string> {
    const headers = { connection: 'close' }
    return (await fetch(`http://127.0.0.1:${this.httpPort}${path}`, { headers })).text()
  }

  async metric(name: string): Promise<number> {
    return Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(await this.http('/metrics'))?.[1])
  }

  /** Waits until `status` shows a problem of this kind, or no longer does. */
  async waitForProblem(kind: string, isShown = true): Promise<void> {
    await eventually(`status ${isShown ? 'shows' : 'is free of'} "${kind}"`, async () => {
      const { problems } = await this.admin.call('Status')
      return problems.some((problem) => problem.kind === kind) === isShown
    })
  }

  async destroy(): Promise<void> {
    this.admin.close()
    await killAll(this.children)
    rmSync(this.directory, { recursive: true, force: true })
  }
}
