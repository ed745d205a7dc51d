/**
 * Runs the commands of `ringkv-deploy` against in-memory hosts and a simulated cluster. They
 * wait on the simulated clock. Hosts can die, and a command can be killed, at any of its calls.
 */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { EventEmitter } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import tls from 'node:tls'
import { gzipSync } from 'node:zlib'
import { packTar } from 'modern-tar'
import sinon from 'sinon'
import { systemClock, systemScheduler } from '../../src/base/clock.ts'
import { RingKvError } from '../../src/base/errors.ts'
import { RELEASE, type Release } from '../../src/base/release.ts'
import { VERSION } from '../../src/base/version.ts'
import { buildProgram } from '../../src/cli/deploy/program.ts'
import { DeploySession } from '../../src/cli/deploy/session.ts'
import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import { CertificateFolder } from '../../src/deploy/certificates/folder.ts'
import { planCertificates } from '../../src/deploy/plan/certificate-plan.ts'
import type { Script } from '../../src/deploy/remote/script.ts'
import { Ssh, UnreachableError } from '../../src/deploy/remote/ssh.ts'
import { readTopology } from '../../src/deploy/topology/read.ts'
import type { Host } from '../../src/deploy/topology/topology.ts'
import { RigAdmin } from '../cluster/rig/rig-admin.ts'
import { RigCluster, type RigOptions } from '../cluster/rig/rig-cluster.ts'
import type { RigNode } from '../cluster/rig/rig-node.ts'
import { BEFORE } from '../cluster/rig/releases.ts'
import { encoded, Hosts } from './support.ts'

/** The shortest pause of a command, so that it polls less often than it would. */
const PAUSE_MS = 1_000
/** Simulated time after which a command counts as hanging. */
const COMMAND_MS = 600_000

export const PREVIOUS = BEFORE.versions.at(-1)!.software
export const hostOf = (id: number): string => `127.0.0.${id}`

interface SiteOptions extends Partial<RigOptions> {
  /** The version of the first deployment. */
  readonly version?: string
  /** Whether the hosts get certificates. The simulated nodes do not use them. */
  readonly isSecure?: boolean
}

/** What a host or a package contains. */
interface Software {
  readonly version: string
  readonly release: Release
}

export class Killed extends Error {}

export class SimulatedSite {
  readonly hosts = new Hosts()
  readonly rig: RigCluster
  readonly folder = mkdtempSync(join(tmpdir(), 'ringkv-site-'))
  readonly file = join(this.folder, 'cluster.yaml')
  readonly certificates = new CertificateFolder(this.file, 'test')
  readonly installing = ['--no-check', '--package', this.packageOf(VERSION)]
  /** The addresses of the hosts that have died. */
  readonly dead = new Set<string>()
  /** The names in the certificates that were revoked. */
  readonly revoked: string[] = []
  isTerminal = false
  /** Runs before each call of a command, such as `127.0.0.1 install` or `ListTasks`. */
  onCall: (call: string) => Promise<void> | void = () => undefined
  private readonly options: SiteOptions
  private readonly stubs = sinon.createSandbox()
  private readonly software = new Map<string, Software>()
  /** By host and version, or by host and `staged`. */
  private readonly installed = new Map<string, Software>()
  private readonly running = new Map<RigNode, Software>()
  private readonly locks = new Map<string, { token: string; holder: string; endMs: number }>()
  /** The connections of each command, and of those that were killed. */
  private readonly connections = new Set<Ssh>()
  private readonly killed = new Set<Ssh>()
  private endKilled = (): void => undefined
  private giveUpAtMs = Infinity
  private last: Promise<unknown> = Promise.resolve()

  constructor(options: SiteOptions = {}) {
    const release = options.release ?? (options.version === PREVIOUS ? BEFORE : RELEASE)
    const settings = { initialShards: 'default', ...options.settings }
    this.options = { ...options, release }
    this.rig = new RigCluster({ nodes: 3, ...options, release, settings })
    this.stubCalls()
    this.stubTime()
    this.stubHandshakes()
  }

  async start(): Promise<void> {
    const { rig, hosts, certificates } = this
    const { version = VERSION, release, isSecure } = this.options
    const ids = rig.all.map(({ id }) => id)
    const members = new Map(ids.map((id) => [id, `${hostOf(id)}:7400`]))
    for (const id of ids) await rig.restartAt(id, members)
    await rig.ready()
    await rig.waitFor(rig.client(1).put('key', 'v'.repeat(40_000)))
    await rig.time.pass(3_000)
    await this.addPackage(VERSION, RELEASE)
    await this.addPackage(PREVIOUS, BEFORE)
    const topology = readTopology(this.list(ids), this.file)
    const plan = hosts.planDeploy(topology)
    await hosts.carryOut(
      plan.map((stage) => stage.filter(({ script }) => script.name !== 'certify')),
    )
    for (const id of ids) {
      this.install(hostOf(id), version, { version, release: release! })
      this.started(hostOf(id), rig.node(id))
    }
    if (isSecure !== true) return
    await certificates.createMissing(topology)
    const certify = planCertificates(topology, hosts.states(topology), (it) => certificates.of(it))
    await hosts.carryOut([certify])
  }

  close(): void {
    this.stubs.restore()
    syncBuiltinESMExports()
    for (const ssh of this.killed) void ssh.close()
    rmSync(this.folder, { recursive: true })
  }

  packageOf(version: string): string {
    return join(this.folder, `ringkv-${version}-linux-x64.tar.gz`)
  }

  /** Creates the archive of a build whose nodes report this version. */
  async addPackage(version: string, release: Release): Promise<void> {
    const body = manifestOf({ version, release })
    const header = { name: `ringkv-${version}/package.json`, size: body.length }
    writeFileSync(this.packageOf(version), gzipSync(await packTar([{ header, body }])))
    this.software.set(this.packageOf(version), { version, release })
  }

  /** Writes the topology file, and returns its text. */
  list(ids: readonly number[], cluster = {}, data = '/data'): string {
    const { version = VERSION, isSecure } = this.options
    const security = isSecure === true ? 'secure' : 'insecure'
    const text = JSON.stringify({
      cluster: { name: 'test', version, security, ...cluster },
      hosts: ids.map((id) => ({ address: hostOf(id), nodes: [{ data }] })),
    })
    writeFileSync(this.file, text)
    return text
  }

  /** What the topology file says now. */
  get listed(): { readonly ids: readonly number[]; readonly version: string } {
    const { cluster, hosts } = readTopology(readFileSync(this.file, 'utf8'), this.file)
    return { ids: hosts.map(({ address }) => idOf(address)), version: cluster.version }
  }

  /** Runs a command in the folder that has the packages. Rejects with `Killed` if it is killed. */
  async run(...args: readonly string[]): Promise<{ stdout: string; stderr: string }> {
    const printed = { stdout: '', stderr: '' }
    const [directory, listeners] = [process.cwd(), process.listeners('SIGINT')]
    const program = buildProgram({
      isTerminal: this.isTerminal,
      isColored: false,
      write: (text) => void (printed.stdout += String(text)),
      notify: (line) => (printed.stderr += `${line}\n`),
      user: 'ada',
    })
    this.giveUpAtMs = this.rig.time.nowMs + COMMAND_MS
    process.chdir(this.folder)
    try {
      await new Promise((resolve, reject) => {
        this.endKilled = () => reject(new Killed())
        program.parseAsync([...args], { from: 'user' }).then(resolve, reject)
      })
    } finally {
      process.chdir(directory)
      for (const listener of process.listeners('SIGINT'))
        if (!listeners.includes(listener)) process.off('SIGINT', listener)
    }
    return printed
  }

  /** None of the running command's calls returns anymore, and it keeps its lock. */
  killCommand(): void {
    for (const ssh of this.connections) this.killed.add(ssh)
    this.endKilled()
  }

  /** Ctrl-C, for the command only. */
  interrupt(): void {
    process.listeners('SIGINT').at(-1)!('SIGINT')
  }

  killHost(id: number): Promise<void> {
    this.dead.add(hostOf(id))
    return this.inTurn(async () => {
      const node = this.nodeOn(hostOf(id))
      if (node?.isUp === true) node.crash()
      await this.rig.time.pass(1)
    })
  }

  /** Brings a dead host back with empty disks. */
  reinstall(id: number): void {
    this.dead.delete(hostOf(id))
    this.hosts.of(hostOf(id)).clear()
  }

  /** Puts a package on a host under any version, without a check. */
  misinstall(id: number, version: string, file: string): void {
    this.install(hostOf(id), version, this.software.get(file)!)
  }

  /** The release that the node of each live host runs. */
  get releases(): readonly string[] {
    return this.rig.running.map((node) => this.running.get(node)!.version)
  }

  admin(addresses?: readonly string[], before?: (name: string) => Promise<void>): AdminClient {
    const { rig } = this
    const call = async (name: Parameters<AdminClient['call']>[0], request?: object) => {
      await before?.(name)
      if (name === 'RevokeCertificates') {
        const { certificates } = request as { certificates: { name: string }[] }
        return void this.revoked.push(...certificates.map((it) => it.name))
      }
      return this.inTurn(async () => {
        const node = rig.running.find(({ address }) => addresses?.includes(address) ?? true)
        if (node === undefined) throw new RingKvError('NO_QUORUM', 'no node responded')
        const response = await rig.waitFor(new RigAdmin(rig, node).call(name, request))
        // Every simulated node reports the version of this checkout.
        if (name === 'Status') Object.assign(response, { version: this.running.get(node)?.version })
        if (name === 'ListNodes') {
          for (const info of (response as { nodes: { id: number; version: string }[] }).nodes)
            info.version = this.running.get(rig.node(info.id))?.version ?? info.version
        }
        return response
      })
    }
    return Object.assign(new AdminClient([], { timeoutMs: 1 }), { call })
  }

  /** Only one caller at a time may advance the simulated clock. */
  inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.last.then(work)
    this.last = result.catch(() => undefined)
    return result
  }

  private stubCalls(): void {
    const before = async (ssh: Ssh, call: string): Promise<void> => {
      this.connections.add(ssh)
      if (!this.killed.has(ssh)) await this.onCall(call)
      if (this.killed.has(ssh)) await new Promise(() => undefined)
      assert(this.rig.time.nowMs < this.giveUpAtMs, 'the command waits forever')
    }
    const reach = ({ address }: Host): void => {
      if (this.dead.has(address)) throw new UnreachableError('Connection timed out')
    }
    const runScript = this.runScript.bind(this)
    const admin = this.admin.bind(this)
    this.stubs.stub(Ssh.prototype, 'run').value(async function (
      this: Ssh,
      host: Host,
      script: Script,
    ) {
      const name = typeof script.name === 'string' ? script.name : 'units'
      await before(this, [host.address, name, script.variables['ACTION'] ?? []].flat().join(' '))
      reach(host)
      return runScript(host, script)
    })
    this.stubs.stub(Ssh.prototype, 'send').value((host: Host, file: string) => {
      reach(host)
      return Promise.resolve(file.includes('/') ? file : join(this.folder, file))
    })
    this.stubs.stub(DeploySession.prototype, 'admin').value(function (
      this: DeploySession,
      addresses = this.endpoints,
    ) {
      return admin(addresses, (name) => before(this['ssh'], name))
    })
  }

  private stubTime(): void {
    const { time } = this.rig
    this.stubs.stub(systemClock, 'monotonicMs').value(() => time.nowMs)
    this.stubs.stub(systemScheduler, 'after').value((delayMs: number, run: () => void) => {
      void this.inTurn(() => time.pass(Math.max(delayMs, PAUSE_MS))).then(run)
      return { cancel: () => undefined }
    })
    this.stubs.stub(systemScheduler, 'every').value((intervalMs: number, run: () => void) => {
      let isCancelled = false
      const tick = (): void => {
        if (isCancelled) return
        time.after(intervalMs, tick)
        run()
      }
      time.after(intervalMs, tick)
      return { cancel: () => (isCancelled = true) }
    })
  }

  /** A node presents the certificate that its host has. */
  private stubHandshakes(): void {
    const { connect } = tls
    this.stubs.stub(tls, 'connect').value((options: tls.ConnectionOptions) => {
      if (options.port === undefined) return connect(options)
      const host = options.host!
      const pem = Buffer.from(this.hosts.of(host).get('certificate 7400') ?? '', 'base64')
      const socket = Object.assign(new EventEmitter(), {
        destroy: () => undefined,
        getPeerCertificate: () => ({ raw: new X509Certificate(pem).raw }),
      })
      void Promise.resolve(this.onCall(`${host} handshake`)).then(() => {
        if (this.dead.has(host)) socket.emit('error', new Error('connection refused'))
        else socket.emit('secureConnect')
      })
      return socket
    })
    syncBuiltinESMExports()
  }

  private async runScript(host: Host, script: Script): Promise<string> {
    const { address } = host
    const { name, variables } = script
    const files = this.hosts.of(address)
    const version = variables['VERSION'] ?? ''
    const state = this.nodeOn(address)?.isUp === false ? 'failed' : 'active'
    if (name === 'lock') return this.lock(address, variables)
    if (name === 'backup') return ''
    if (typeof name === 'object') return `Id=ringkv@7400.service\nActiveState=${state}`
    if (name === 'inspect') return this.inspect(address)
    await this.hosts.remote.run(host, script)
    const software = this.software.get(variables['PACKAGE'] ?? '')
    if (software !== undefined && variables['STAGED'])
      this.installed.set(`${address} staged`, software)
    else if (software !== undefined) this.install(address, version, software)
    if (name === 'roll' || name === 'service') {
      await this.inTurn(async () => {
        const node = this.nodeOn(address)
        if (node?.isUp === true) await this.rig.waitFor(node.shutDown())
        files.delete('running 7400')
        const staged = this.installed.get(`${address} staged`)
        if (version !== '' && staged !== undefined) this.install(address, version, staged)
        if (version !== '') this.installed.delete(`${address} staged`)
        if (version !== '') files.set('current', version)
        if (variables['ACTION'] !== 'stop' && !variables['NO_START']) await this.startNode(address)
      })
    }
    return ''
  }

  private inspect(host: string): string {
    const files = this.hosts.of(host)
    const node = this.nodeOn(host)
    if (node?.isUp === true) {
      const { clusterVersion } = node.node.cluster.view
      const identity = { nodeId: node.id, clusterId: 'test', clusterVersion }
      files.set('identity 7400', encoded(JSON.stringify(identity)))
    }
    return [...files].map((line) => line.join(' ')).join('\n')
  }

  private async startNode(host: string): Promise<void> {
    const { rig } = this
    const seeds = rig.running.map(({ address }) => address)
    const node = this.nodeOn(host) ?? rig.addJoiningNode(`${host}:7400`, seeds)
    node.release = this.started(host, node).release
    // A node that refuses to start leaves its unit failed.
    await rig.waitFor(node.start()).catch(() => this.hosts.of(host).set('state 7400', 'failed'))
    await rig.time.pass(1_000)
  }

  private started(host: string, node: RigNode): Software {
    const files = this.hosts.of(host)
    const version = files.get('current')!
    const software = this.installed.get(`${host} ${version}`)!
    files.set('running 7400', version).set('node', `${this.rig.all.indexOf(node)}`)
    this.running.set(node, software)
    return software
  }

  /** The node whose data the host has. */
  private nodeOn(host: string): RigNode | undefined {
    return this.rig.all[Number(this.hosts.of(host).get('node'))]
  }

  private install(host: string, version: string, software: Software): void {
    this.installed.set(`${host} ${version}`, software)
    const text = manifestOf(software)
    this.hosts.of(host).set(`version ${version}`, '').set(`build ${version}`, encoded(text))
  }

  private lock(host: string, { ACTION, TOKEN, HOLDER, LIFE }: Script['variables']): string {
    const { nowMs } = this.rig.time
    const held = this.locks.get(host)
    if (ACTION !== 'seize' && held !== undefined && held.token !== TOKEN && held.endMs > nowMs)
      return `busy ${held.holder}`
    const endMs = ACTION === 'release' ? 0 : nowMs + 1000 * Number(LIFE)
    this.locks.set(host, { token: TOKEN!, holder: HOLDER!, endMs })
    return 'held'
  }
}

export function idOf(host: string): number {
  return Number(host.split('.').at(-1))
}

/** As in real packages, only those since 0.16.0 state their cluster versions. */
function manifestOf({ version, release }: Software): string {
  const { newest } = release.supported
  const clusterVersions = newest >= 15 ? { oldest: newest - 1, newest } : undefined
  return JSON.stringify({ name: 'ringkv', clusterVersions, version })
}
