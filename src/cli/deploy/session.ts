/**
 * The context of one `ringkv-deploy` command: topology, SSH connections, deployment lock, output
 * and audit log.
 */
import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import type { CliCommand } from '../common/command.ts'
import { messageOf } from '../../base/message-of.ts'
import { systemClock, systemScheduler } from '../../base/clock.ts'
import { Hints } from '../../base/hints.ts'
import { quoted } from '../../base/printable.ts'
import { decodeText } from '../../base/text-encoding.ts'
import { AdminClient } from '../../client/api/admin/admin-client.ts'
import { CertificateFolder } from '../../deploy/certificates/folder.ts'
import { ClusterLayout, surveyHosts } from '../../deploy/layout/cluster-layout.ts'
import { PlanError } from '../../deploy/plan/plan-error.ts'
import { ExecutionError, execute } from '../../deploy/plan/execute.ts'
import type { Plan, Step } from '../../deploy/plan/step.ts'
import { LockError, HostLock } from '../../deploy/remote/lock.ts'
import { Ssh, UnreachableError, type Remote } from '../../deploy/remote/ssh.ts'
import { readTopology, TopologyError } from '../../deploy/topology/read.ts'
import { nodesOf, type Host, type Node, type Topology } from '../../deploy/topology/topology.ts'
import type { CredentialFiles } from '../../security/credentials.ts'
import {
  CliError,
  EXIT_CONFLICT,
  EXIT_INTERRUPTED,
  EXIT_NOT_FOUND,
  usageError,
} from '../../base/exit.ts'
import { kvctlHints } from '../kvctl/common/hints.ts'
import { FORMATS, Output, parseFormat, type Write } from '../kvctl/output/output.ts'
import { parseCount } from '../../syntax/units.ts'
import { Audit } from './audit.ts'
import type { ShownStep } from './layouts.ts'
import { NODE_LAYOUT, STEPS_WITH_NODES } from './node-layout.ts'
import { SavedLockToken } from './saved-lock-token.ts'

/** Every step is idempotent, and therefore every command. */
const RETRY_ADVICE = 'completed steps are kept; fix the errors and run the command again'

const DEFAULT_FILE = 'cluster.yaml'

/** The hosts of the template and of the manual. RFC 2606 reserves their domain for examples. */
const PLACEHOLDER_HOST = /^your-host-\d+\.example$/

/** Timeout of one admin call, across all nodes that it tries. */
const CALL_TIMEOUT_MS = 10_000

/** The process environment of a command. */
export interface Environment {
  /** Whether standard output is a terminal. */
  readonly isTerminal: boolean
  readonly isColored: boolean
  readonly write: Write
  /** Prints a progress message. It does not use standard output, which a script may be parsing. */
  readonly notify: (line: string) => void
  /** The user name recorded in the audit log. */
  readonly user: string
}

interface Options {
  readonly file: string
  readonly output: string
  readonly limit?: readonly string[]
  readonly parallel: string
  readonly sshConfig?: string
  readonly dryRun?: boolean
  readonly takeOver?: boolean
  readonly refreshFacts?: boolean
}

/** Adds the options common to all commands that connect to hosts. */
export function withHosts(command: CliCommand): CliCommand {
  return command
    .option('-f, --file <file>', 'topology file', DEFAULT_FILE)
    .option('-o, --output <format>', `output format: ${FORMATS.join(' | ')}`, 'table')
    .option('--limit <host...>', 'restrict the command to these hosts of the topology')
    .option('--parallel <count>', 'number of hosts to work on in parallel', '16')
    .option('--ssh-config <file>', 'SSH configuration file to use instead of ~/.ssh/config')
}

/** Like `withHosts`, plus the options of commands that make changes. */
export function withChanges(command: CliCommand): CliCommand {
  return withHosts(command)
    .option('--dry-run', 'show the plan without making changes')
    .option(
      '--take-over',
      'take the deployment lock even if another administrator holds it, e.g. after a crash',
    )
}

/** Hints for the same topology file and ssh configuration as the command that prints them. */
export function deployHints({ file, sshConfig }: Partial<Options>): Hints {
  const context = { file: file === DEFAULT_FILE ? undefined : file, 'ssh-config': sshConfig }
  return new Hints('ringkv-deploy', context)
}

export class DeploySession {
  /** The topology file. */
  readonly file: string
  /** Complete once `survey` has resolved, as are `topology` and `hosts`. */
  layout: ClusterLayout
  /** The hosts selected by `--limit`; all hosts by default. */
  hosts: readonly Host[]
  readonly isLimited: boolean
  readonly isDryRun: boolean
  readonly parallel: number
  /** Rejects all calls after the lock is lost or the user interrupts the command. */
  readonly remote: Remote
  /** Empty for an insecure cluster. */
  readonly certificates: CertificateFolder
  readonly output: Output
  readonly notify: Environment['notify']
  readonly user: string
  /** The addresses of the hosts that the last call did not reach. */
  readonly unreachable = new Set<string>()
  private readonly audit: Audit
  private readonly ssh: Ssh
  /** Unlike `remote`, it works after an interruption, so that the lock can be released. */
  private readonly connections: Remote = {
    run: (host, script) => this.reaching(host, this.ssh.run(host, script)),
    send: (host, file) => this.reaching(host, this.ssh.send(host, file)),
  }
  private readonly takeOver: boolean
  private readonly savedToken: SavedLockToken
  private readonly warnings = new Set<string>()
  private lock: HostLock | undefined
  private interrupted = false

  constructor(command: CliCommand, { write, isTerminal, isColored, notify, user }: Environment) {
    const options = command.opts<Options>()
    const hints = deployHints(options)
    this.output = new Output(parseFormat(options.output), isTerminal, write, isColored, hints)
    this.file = options.file
    this.layout = new ClusterLayout(topologyIn(options.file))
    this.hosts = limited(this.topology, options.limit)
    this.isLimited = options.limit !== undefined
    this.isDryRun = options.dryRun === true
    this.parallel = parseCount(options.parallel, '--parallel')
    this.notify = (line) => notify(hints.within(line))
    this.user = user
    this.audit = new Audit(options.file, user)
    this.savedToken = new SavedLockToken(options.file)
    this.certificates = new CertificateFolder(options.file, this.topology.cluster.name)
    this.takeOver = options.takeOver === true
    this.ssh = new Ssh(options.sshConfig)
    this.remote = {
      run: async (host, script) => {
        this.throwIfAborted()
        return await this.connections.run(host, script)
      },
      send: async (host, file) => {
        this.throwIfAborted()
        return await this.connections.send(host, file)
      },
    }
  }

  get topology(): Topology {
    return this.layout.topology
  }

  /** Completes the topology with the facts of its hosts, if it depends on any. */
  async survey({ limit, refreshFacts }: Options): Promise<void> {
    const facts = await surveyHosts(this.remote, this.topology, this.parallel)
    this.layout = new ClusterLayout(this.topology, facts, refreshFacts)
    this.hosts = limited(this.topology, limit)
  }

  get isSecure(): boolean {
    return this.topology.cluster.security === 'secure'
  }

  /** The client credentials for the cluster; undefined if the cluster is insecure. */
  get tls(): CredentialFiles | undefined {
    return this.isSecure ? this.certificates.userFiles : undefined
  }

  get endpoints(): readonly string[] {
    return nodesOf(this.topology).map(({ address }) => address)
  }

  /** Hints for kvctl, which does not read the topology file. */
  get kvctlHints(): Hints {
    const { endpoints, tls } = this
    const files = tls && { tlsCa: tls.ca, tlsCert: tls.certificate, tlsKey: tls.key }
    return kvctlHints({ endpoints: endpoints.join(','), ...files })
  }

  /** Creates an admin client for these nodes. The caller must close it. */
  admin(addresses = this.endpoints): AdminClient {
    return new AdminClient(addresses, { timeoutMs: CALL_TIMEOUT_MS, tls: this.tls })
  }

  /** Selects nodes by node or host address. An empty list selects all nodes. */
  nodesNamed(names: readonly string[]): readonly Node[] {
    const all = nodesOf(this)
    for (const name of names) {
      if (!all.some(({ address, host }) => name === address || name === host)) {
        const known = all.map(({ address }) => address).join(', ')
        throw new CliError(
          EXIT_NOT_FOUND,
          `unknown node or host ${quoted(name)}; known nodes: ${known}`,
        )
      }
    }
    if (names.length === 0) return all
    return all.filter(({ address, host }) => names.includes(address) || names.includes(host))
  }

  /** Prints a warning, unless this command has already printed it. */
  warn(text: string): void {
    if (!this.warnings.has(text)) this.notify(`warning: ${text}`)
    this.warnings.add(text)
  }

  /** Prints the notes on the derived nodes and, in a dry run, a table of those nodes. */
  showLayout(): void {
    const { hosts, output } = this
    for (const note of this.layout.notesOn(hosts)) this.notify(note)
    const rows = nodesOf({ hosts: hosts.filter(({ automatic }) => automatic !== undefined) })
    if (!this.isDryRun || rows.length === 0 || output.structured || output.format === 'name') return
    output.list({ ...NODE_LAYOUT, rows })
    output.line('')
  }

  showPlan(plan: readonly (readonly (ShownStep & Pick<Step, 'node'>)[])[]): void {
    const rows = plan
      .filter(({ length }) => length > 0)
      .flatMap((stage, index) => stage.map((step) => ({ stage: index + 1, step })))
    this.output.list({ ...STEPS_WITH_NODES, rows })
  }

  /** Executes the plan and reports each completed step. */
  async execute(plan: Plan): Promise<void> {
    const configured = plan.flat().filter(({ node }) => node !== undefined)
    this.layout.assertConfigurable([...new Set(configured.map(({ host }) => host))])
    await execute(this.remote, plan, this.parallel, (step) => {
      const { host, title } = step
      this.layout.stepDone(step)
      this.audit.record({ host: host.address, done: title })
      if (step.isRoutine !== true) this.notify(`${host.address}: ${title}`)
    })
  }

  /** Removes nodes that have left the cluster from the layout record. Call it under the lock. */
  forgetNodes(addresses: readonly string[]): Promise<void> {
    const nodes = nodesOf(this.topology).filter(({ address }) => addresses.includes(address))
    return this.execute(this.layout.planForgetting(nodes))
  }

  /**
   * Runs work that changes the cluster under the deployment lock, and records it in the audit log.
   * The first Ctrl-C lets the current step finish.
   */
  async audited(what: string, work: () => Promise<void>): Promise<void> {
    this.lock = await this.takeLock(what)
    const interrupt = (): void => {
      this.interrupted = true
      this.notify(
        'stopping after this step, or at once on a second Ctrl-C; the cluster goes on with its tasks',
      )
    }
    process.once('SIGINT', interrupt)
    this.ssh.isShielded = true
    try {
      await this.auditedWithoutLock(what, work)
    } finally {
      process.off('SIGINT', interrupt)
      this.ssh.isShielded = false
      if (!(await this.lock.release())) this.savedToken.save(this.lock.token)
      this.lock = undefined
    }
  }

  /** Like `audited`, but without taking the deployment lock. */
  async auditedWithoutLock(what: string, work: () => Promise<void>): Promise<void> {
    this.layout.assertKnown(this.hosts)
    this.audit.record({ begins: what, hosts: this.hosts.map(({ address }) => address) })
    try {
      await work()
      this.audit.record({ ends: what, well: true })
    } catch (error) {
      const message = messageOf(error)
      this.audit.record({ ends: what, well: false, error: message })
      throw error
    }
  }

  /**
   * Throws if the command was interrupted or lost its lock. Call it periodically during long waits.
   */
  throwIfAborted(): void {
    if (this.interrupted) throw new CliError(EXIT_INTERRUPTED, 'interrupted')
    this.lock?.assertHeld()
  }

  /** The error as the user should see it, with its exit code. */
  explained(error: unknown): unknown {
    if (error instanceof PlanError || error instanceof LockError)
      return new CliError(EXIT_CONFLICT, error.message)
    if (!(error instanceof ExecutionError)) return error
    // After Ctrl-C, the next step fails on every host.
    if (this.interrupted) return new CliError(EXIT_INTERRUPTED, 'interrupted')
    const message = `the command failed on some hosts\n${error.message}\n${RETRY_ADVICE}`
    return new Error(message, { cause: error })
  }

  close(): Promise<void> {
    return this.ssh.close()
  }

  private async reaching({ address }: Host, call: Promise<string>): Promise<string> {
    try {
      const result = await call
      this.unreachable.delete(address)
      return result
    } catch (error) {
      if (error instanceof UnreachableError) this.unreachable.add(address)
      throw error
    }
  }

  private async takeLock(command: string): Promise<HostLock> {
    const { hosts } = this.topology
    const { connections: remote, parallel, takeOver } = this
    const time = { ...systemClock, ...systemScheduler }
    const token = this.savedToken.take()
    try {
      return await HostLock.take(
        { remote, hosts, parallel, time, takeOver, token },
        { owner: `${this.user}@${hostname()}`, since: new Date().toISOString(), command },
      )
    } catch (error) {
      if (token !== undefined) this.savedToken.save(token)
      throw error
    }
  }
}

/** Runs a command in a new session and closes the session afterwards. */
export async function withSession(
  command: CliCommand,
  environment: Environment,
  work: (session: DeploySession) => Promise<void>,
): Promise<void> {
  const session = new DeploySession(command, environment)
  try {
    await session.survey(command.opts<Options>())
    await work(session)
  } catch (thrown) {
    const error = session.explained(thrown)
    if (error instanceof Error) {
      const message = session.output.hints.within(error.message)
      // The message of some errors, such as AbortError, is read-only.
      if (message !== error.message) error.message = message
    }
    throw error
  } finally {
    await session.close()
  }
}

function topologyIn(file: string): Topology {
  let text: string
  try {
    text = decodeText(readFileSync(file), file)
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT'
    throw usageError(
      isMissing
        ? `topology file ${file} not found; specify one with -f, ` +
            `or create one with "${deployHints({}).command('template', [file])}"`
        : `cannot read the topology file: ${(error as Error).message}`,
    )
  }
  try {
    return withoutPlaceholders(readTopology(text, file), file)
  } catch (error) {
    if (error instanceof TopologyError) throw usageError(`invalid topology\n${error.message}`)
    throw error
  }
}

function withoutPlaceholders(topology: Topology, file: string): Topology {
  const host = topology.hosts.find(({ address }) => PLACEHOLDER_HOST.test(address))
  if (host === undefined) return topology
  throw usageError(
    `${file} still has the example host ${host.address}; replace it with one of yours`,
  )
}

function limited({ hosts }: Topology, names: readonly string[] | undefined): readonly Host[] {
  if (names === undefined) return hosts
  for (const name of names) {
    if (!hosts.some(({ address }) => address === name)) {
      const known = hosts.map(({ address }) => address).join(', ')
      throw new CliError(EXIT_NOT_FOUND, `unknown host ${quoted(name)}; known hosts: ${known}`)
    }
  }
  return hosts.filter(({ address }) => names.includes(address))
}
