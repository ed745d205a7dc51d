/** Runs the commands of `ringkv-deploy` against in-memory hosts and a simulated cluster. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import sinon from 'sinon'
import { RingKvError } from '../../src/base/errors.ts'
import { VERSION } from '../../src/base/version.ts'
import { buildProgram } from '../../src/cli/deploy/program.ts'
import { DeploySession } from '../../src/cli/deploy/session.ts'
import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import { Ssh, type Remote } from '../../src/deploy/remote/ssh.ts'
import { readTopology } from '../../src/deploy/topology/read.ts'
import { RigAdmin } from '../cluster/rig/rig-admin.ts'
import { RigCluster, type RigOptions } from '../cluster/rig/rig-cluster.ts'
import { Hosts } from './support.ts'

const INITIAL = [1, 2, 3]
/** Simulated time for each poll of the tasks, so that few real pauses are needed. */
const POLL_MS = 15_000

export const hostOf = (id: number): string => `127.0.0.${id}`

export class SimulatedSite {
  readonly hosts = new Hosts()
  readonly rig: RigCluster
  isTerminal = false
  private readonly folder = mkdtempSync(join(tmpdir(), 'ringkv-site-'))
  private readonly file = join(this.folder, 'cluster.yaml')
  /** The hosts accept any file as a package. */
  readonly installing = ['--no-check', '--package', this.file]
  private readonly stubs = sinon.createSandbox()
  private last: Promise<unknown> = Promise.resolve()

  constructor(options: Partial<RigOptions> = {}) {
    this.rig = new RigCluster({ nodes: 3, settings: { initialShards: 'default' }, ...options })
    this.stubs.stub(Ssh.prototype, 'run').callsFake(this.runScript)
    this.stubs.stub(Ssh.prototype, 'send').resolves('/var/tmp/package')
    this.stubs
      .stub(DeploySession.prototype, 'admin')
      .callsFake((addresses) => this.admin(addresses))
  }

  async start(): Promise<void> {
    const members = new Map(INITIAL.map((id) => [id, `${hostOf(id)}:7400`]))
    for (const id of INITIAL) await this.rig.restartAt(id, members)
    await this.rig.ready()
    await this.rig.waitFor(this.rig.client(1).put('key', 'v'.repeat(40_000)))
    await this.rig.time.pass(3_000)
    const plan = this.hosts.planDeploy(readTopology(this.list(INITIAL), this.file))
    await this.hosts.carryOut(
      plan.map((stage) => stage.filter(({ script }) => script.name !== 'certify')),
    )
  }

  close(): void {
    this.stubs.restore()
    rmSync(this.folder, { recursive: true })
  }

  /** Writes the topology file, and returns its text. */
  list(ids: readonly number[], cluster = {}, data = '/data'): string {
    const text = JSON.stringify({
      cluster: { name: 'test', version: VERSION, security: 'insecure', ...cluster },
      hosts: ids.map((id) => ({ address: hostOf(id), nodes: [{ data }] })),
    })
    writeFileSync(this.file, text)
    return text
  }

  async run(...args: readonly string[]): Promise<{ stdout: string; stderr: string }> {
    const printed = { stdout: '', stderr: '' }
    await buildProgram({
      isTerminal: this.isTerminal,
      isColored: false,
      write: (text) => void (printed.stdout += String(text)),
      notify: (line) => (printed.stderr += `${line}\n`),
      user: 'ada',
    }).parseAsync([...args, '-f', this.file], { from: 'user' })
    return printed
  }

  admin(addresses?: readonly string[]): AdminClient {
    const { rig } = this
    const call: AdminClient['call'] = (name, request) =>
      this.inTurn(async () => {
        if (name === 'ListTasks') await rig.time.pass(POLL_MS)
        const node = rig.running.find(({ address }) => addresses?.includes(address) ?? true)
        if (node === undefined) throw new RingKvError('NO_QUORUM', 'no node responded')
        return rig.waitFor(new RigAdmin(rig, node).call(name, request))
      })
    return Object.assign(new AdminClient([], { timeoutMs: 1 }), { call })
  }

  /** Only one caller at a time may advance the simulated clock. */
  private inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.last.then(work)
    this.last = result.catch(() => undefined)
    return result
  }

  private readonly runScript: Remote['run'] = async (host, script) => {
    const { rig, hosts } = this
    const { name, variables } = script
    if (name === 'lock') return 'held'
    if (name === 'inspect')
      return [...hosts.of(host.address)].map((line) => line.join(' ')).join('\n')
    if (typeof name === 'object') return 'Id=ringkv@7400.service\nActiveState=active'
    await hosts.remote.run(host, script)
    if (name === 'service' && variables['ACTION'] === 'start') {
      await this.inTurn(async () => {
        await rig.waitFor(
          rig.addJoiningNode(`${host.address}:7400`, [rig.running[0]!.address]).start(),
        )
        await rig.time.pass(1_000)
      })
    }
    return ''
  }
}
