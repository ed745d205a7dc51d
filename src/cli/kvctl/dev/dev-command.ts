/**
 * `kvctl dev`: a local development cluster. Each node is a separate process, which the user can
 * kill to observe failover; a dead node is restarted only on request. Ctrl-C shuts all nodes down
 * gracefully, and the data persists across runs.
 */
import { dirname, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import type { KvctlCommand } from '../common/command.ts'
import { quotedWord } from '../../../base/hints.ts'
import type { ConsoleServer } from '../../../console/server/http/console-server.ts'
import { FATAL_EXIT_CODES } from '../../../base/errors.ts'
import { ensureCertificates } from '../../../local-cluster/dev-certificates.ts'
import { describeExit, DevNode, type NodeExit } from '../../../local-cluster/dev-node.ts'
import {
  createDataDirectory,
  planCluster,
  planJoin,
  recallPorts,
  withApi,
  withoutRunning,
  withPorts,
  writeEndpoints,
  type DevPlan,
} from '../../../local-cluster/dev-plan.ts'
import { freePorts, HOST } from '../../../local-cluster/ports.ts'
import { CliError, EXIT_FAILED, usageError } from '../../../base/exit.ts'
import { parsePort } from '../console/port.ts'
import { Output } from '../output/output.ts'
import { ProgressLine } from '../output/progress.ts'
import { DEFAULT_ENDPOINTS, ENDPOINTS_FILE, type Environment } from '../common/session.ts'
import { parseCount } from '../../../syntax/units.ts'
import { LocalCluster } from '../../../local-cluster/local-cluster.ts'
import { kvdCommand } from '../kvd-command.ts'
import { counted } from '../../../syntax/counted.ts'

/** Milliseconds that a node gets to stop, and to be ready again, when its HTTP API moves. */
const RESTART_STEP_MS = 10_000

interface DevFlags {
  readonly nodes?: string
  readonly data: string
  readonly basePort: string
  readonly shards?: string
  readonly secure?: boolean
  readonly console: boolean
  readonly consolePort?: string
}

export function addDevCommand(program: KvctlCommand, environment: Environment): void {
  const dev = program
    .command('dev')
    .description('run a local development cluster until Ctrl-C')
    .option('--nodes <count>', 'number of nodes (default: 3, or the size of the existing cluster)')
    .option('--data <directory>', 'directory for data and logs', './data')
    .option(
      '--base-port <port>',
      'node N listens on this port + N, and serves metrics 100 ports higher and the HTTP API 200 higher',
      '7400',
    )
    .option('--shards <count>', 'number of shards of a new cluster (default: 4 per node)')
    .option('--secure', 'enable mTLS: create certificates and require one from every client')
    .option('--console-port <port>', 'port of the web console (default: any free port)')
    .option('--no-console', 'do not start the web console')
    .epilog(
      `\nRaising --nodes adds nodes to an existing cluster. A secure cluster stays secure.\n\nExamples:\n  kvctl dev\n  kvctl dev --secure\n  kvctl dev --nodes 5 --data /tmp/ring --base-port 9000`,
    )
    .action(async (flags: DevFlags) => {
      if (!flags.console && flags.consolePort !== undefined) {
        throw usageError('specify --console-port or --no-console, not both')
      }
      const consolePort = flags.console ? parsePort(flags.consolePort, '--console-port') : undefined
      const plan = planCluster({
        nodes: flags.nodes === undefined ? undefined : parseCount(flags.nodes, '--nodes'),
        data: flags.data,
        basePort: parseCount(flags.basePort, '--base-port'),
        shards: flags.shards === undefined ? undefined : parseCount(flags.shards, '--shards'),
        secure: flags.secure === true,
      })
      const missing = await withoutRunning(plan)
      createDataDirectory(plan)
      if (plan.tls !== undefined) await ensureCertificates(plan.data)
      await new DevCluster(await withApi(missing), outputOf(environment)).run(consolePort)
    })
  dev
    .command('join')
    .description('add a node to the running local cluster and run it until Ctrl-C')
    .epilog(`\nExamples:\n  kvctl dev join\n  kvctl dev join --data /tmp/ring`)
    .action(async (_flags: unknown, command: KvctlCommand) => {
      const plan = planJoin(command.optsWithGlobals<DevFlags>().data)
      const reserved = await withPorts(plan, 'stop the process that uses it')
      await new DevCluster(await withApi(reserved), outputOf(environment)).run()
    })
}

function outputOf({ isTerminal, write, isColored }: Environment): Output {
  return new Output('table', isTerminal, write, isColored)
}

function apiUrlOf({ plan }: DevNode): string {
  return `${plan.tls === undefined ? 'http' : 'https'}://${plan.api!}`
}

function curlCommands(api: string, tls: DevPlan['tls']): string[] {
  const curl =
    tls === undefined
      ? 'curl'
      : `curl --cacert ${quotedWord(tls.ca)} --cert ${quotedWord(tls.certificate)} --key ${quotedWord(tls.key)}`
  const url = `${api}/v1/keyspaces/default/keys/greeting`
  return [`${curl} -X PUT ${url} -d hello`, `${curl} ${url}`]
}

class DevCluster {
  private readonly plan: DevPlan
  private readonly output: Output
  private readonly cluster: LocalCluster
  private console: ConsoleServer | undefined
  private ready = false
  /** The node that is being restarted with another port for its HTTP API. */
  private moving: DevNode | undefined
  /** Whether standard input has closed. */
  private isInputClosed = false
  private endRun: () => void = () => undefined

  constructor(plan: DevPlan, output: Output) {
    this.plan = plan
    this.output = output
    this.cluster = new LocalCluster(plan, (node, exit) => this.died(node, exit))
  }

  /**
   * Resolves when everything has stopped.
   * @param consolePort undefined = no web console
   */
  async run(consolePort?: number): Promise<void> {
    const ended = new Promise<void>((end) => {
      this.endRun = end
    })
    const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
    const onSignal = (): void => this.interrupted()
    for (const signal of signals) process.on(signal, onSignal)
    // However this process exits, it must not leave nodes behind.
    const killAll = (): void => this.cluster.nodes.forEach((node) => node.kill())
    process.on('exit', killAll)
    try {
      // A chosen port may be taken, so it is tried first. Otherwise the nodes go first, because
      // the console loads slowly.
      if (consolePort !== undefined && consolePort > 0) await this.startConsole(consolePort)
      const isInterrupted = await Promise.race([this.recallLentPorts(), ended.then(() => true)])
      if (isInterrupted === true) return
      await this.cluster.startNodes(kvdCommand())
      if (consolePort === 0) await this.startConsole(consolePort)
      await this.waitUntilReady()
      if (!this.cluster.stopping) {
        this.ready = true
        writeEndpoints(this.plan)
        this.printSummary()
        this.returnPortsOnRecall()
        const keyboard = this.listenToKeyboard()
        await ended
        keyboard.close()
        if (this.cluster.failure !== undefined)
          throw new CliError(EXIT_FAILED, this.cluster.failure)
      }
    } finally {
      await this.console?.close()
      await this.cluster.stop()
      if (this.cluster.failure === undefined) this.output.line(this.output.paint('dim', 'stopped'))
      process.removeListener('exit', killAll)
      for (const signal of signals) process.removeListener(signal, onSignal)
    }
  }

  // ---- start ------------------------------------------------------------------------------------

  /** This restarts nodes of another cluster, so it follows all checks that refuse a start. */
  private async recallLentPorts(): Promise<void> {
    const { lentPorts = [] } = this.plan
    if (lentPorts.length === 0) return
    const problem = this.cluster.nodes[0]!.settingsProblem(kvdCommand())
    if (problem !== undefined) throw new CliError(EXIT_FAILED, problem)
    await recallPorts(lentPorts, 'stop the process that uses it')
  }

  private async startConsole(port: number): Promise<void> {
    const { startDevConsole } = await import('./dev-console.ts')
    this.console = await startDevConsole(this.plan, () => this.cluster.nodes, port)
  }

  private async waitUntilReady(): Promise<void> {
    const count = this.cluster.nodes.length
    const verb = this.plan.action === 'bootstrap' ? 'bootstrapping' : 'starting'
    const status = { text: `${verb} ${counted(count, 'node')}` }
    const line = new ProgressLine(process.stderr, (elapsedMs) => {
      return `${status.text} (${Math.floor(elapsedMs / 1000)}s)`
    })
    await this.cluster.waitUntilReady(status).finally(() => line.end())
  }

  private printSummary(): void {
    const { output, plan } = this
    const count = this.cluster.nodes.length
    const isWhole = plan.action !== 'join'
    const what = isWhole
      ? `RingKV is running: ${counted(plan.endpoints.length, 'node')}`
      : `node ${this.cluster.nodes[0]!.id} has joined`
    output.line(
      `${output.paint('green', '✔')} ${output.paint('bold', what)}  (cluster ${plan.clusterId})`,
    )
    for (const { plan: node, id, pid } of this.cluster.nodes) {
      const metrics = `http://${node.http}/metrics`
      output.line(`  node ${id}  ${node.listen}  metrics at ${metrics}  pid ${pid ?? 0}`)
    }
    const apis = this.cluster.nodes.map(apiUrlOf)
    output.line(`  HTTP API at ${apis.join(', ')}`)
    output.line(`  data and logs in ${plan.data}`)
    if (plan.tls !== undefined) {
      output.line(`  clients need a certificate; yours is ${plan.tls.certificate}`)
    }
    output.line('')
    if (this.console !== undefined) {
      output.line(`Open the web console: ${output.paint('cyan', this.console.url)}`)
      output.line('')
    }
    output.line('Try these commands in another terminal:')
    const commands = ['put greeting hello', 'get greeting', 'status'].map((it) => `npx kvctl ${it}`)
    const isInDefaultDirectory = plan.data === dirname(resolve(ENDPOINTS_FILE))
    if (!isInDefaultDirectory && !DEFAULT_ENDPOINTS.includes(plan.endpoints[0]!)) {
      commands.unshift(`export RINGKV_ENDPOINTS=${quotedWord(plan.endpoints.join(','))}`)
    }
    const { tls } = plan
    if (tls !== undefined && !isInDefaultDirectory) {
      const { ca, certificate, key } = tls
      commands.unshift(
        `export RINGKV_TLS_CA=${quotedWord(ca)} RINGKV_TLS_CERT=${quotedWord(certificate)} RINGKV_TLS_KEY=${quotedWord(key)}`,
      )
    }
    commands.push(...curlCommands(apis[0]!, tls))
    for (const command of commands) output.line(`  ${output.paint('cyan', command)}`)
    output.line('')
    const isAll = count === plan.endpoints.length
    const stops = isAll ? 'the cluster' : count === 1 ? 'this node' : 'these nodes'
    // Scripts wait for "ctrl-C", in this spelling, to know that the cluster is ready.
    output.line(output.paint('dim', `ctrl-C stops ${stops}; the data is kept for the next start`))
  }

  // ---- supervision ----

  private listenToKeyboard(): { close(): void } {
    const keyboard = createInterface({ input: process.stdin })
    keyboard.on('line', (line) => {
      const word = line.trim().toLowerCase()
      if (word === 'r') this.restartDead()
      else if (word === 'q') this.interrupted()
      else if (word !== '')
        this.output.line('r restarts dead nodes, q (or Ctrl-C) stops the cluster')
    })
    keyboard.on('close', () => {
      this.isInputClosed = true
      this.endIfLost()
    })
    return {
      close: () => {
        keyboard.close()
        process.stdin.destroy()
      },
    }
  }

  /** Moves one node at a time, so that the cluster keeps its quorum. */
  private returnPortsOnRecall(): void {
    let moves = Promise.resolve()
    for (const [id, loan] of this.plan.loans ?? []) {
      void loan.recalled.then(() => (moves = moves.then(() => this.moveApi(id)).then(loan.release)))
    }
  }

  private async moveApi(id: number): Promise<void> {
    const { cluster } = this
    const old = cluster.nodes.find(({ plan }) => plan.id === id)
    if (old === undefined) return
    const wasRunning = old.running
    const api = `${HOST}:${(await freePorts(1))[0]!}`
    this.moving = old
    await old.stop(RESTART_STEP_MS)
    if (cluster.stopping) return
    const moved = new DevNode({ ...old.plan, api }, (node, exit) => this.died(node, exit))
    cluster.nodes = cluster.nodes.map((node) => (node === old ? moved : node))
    if (wasRunning) moved.start(kvdCommand())
    const restart = wasRunning ? `; it was restarted, pid ${moved.pid ?? 0}` : ''
    this.output.line(
      `another local cluster needs ${old.plan.api!}, so the HTTP API of node ${moved.id} is now at ${apiUrlOf(moved)}${restart}`,
    )
    // A cluster with a dead node never becomes ready.
    const ready = cluster.waitUntilReady({ text: '' }).catch(() => undefined)
    await Promise.race([ready, pause(RESTART_STEP_MS, undefined, { ref: false })])
  }

  private restartDead(): void {
    const dead = this.cluster.nodes.filter((node) => !node.running)
    if (dead.length === 0) this.output.line('all nodes are running')
    for (const node of dead) {
      node.start(kvdCommand())
      this.output.line(`node ${node.id} restarted, pid ${node.pid ?? 0}`)
    }
  }

  private died(node: DevNode, exit: NodeExit): void {
    if (this.cluster.stopping || node === this.moving) return
    if (exit.code === FATAL_EXIT_CODES['node-removed']) {
      this.removed(node)
      return
    }
    const lines = node.lastOutput().map((line) => `    ${line}`)
    const what = `node ${node.id} died: ${describeExit(exit)}`
    if (!this.ready) {
      this.cluster.failure ??= [`${what}. Last output:`, ...lines].join('\n')
      return
    }
    const { output } = this
    output.line(output.paint('red', what))
    for (const line of lines) output.line(output.paint('dim', line))
    const left = this.cluster.nodes.filter(({ running }) => running).length
    const dead = this.cluster.nodes.length - left
    const which = dead === 1 ? 'it' : `the ${dead} dead nodes`
    output.line(
      `  ${left} of ${this.cluster.nodes.length} nodes are running. Type ${output.paint('bold', 'r')} + Enter to restart ${which}`,
    )
    this.endIfLost()
  }

  private endIfLost(): void {
    const { stopping, nodes } = this.cluster
    if (stopping || !this.isInputClosed || nodes.some(({ running }) => running)) return
    this.cluster.failure = 'all nodes have died'
    this.endRun()
  }

  private removed(node: DevNode): void {
    this.cluster.remove(node)
    const { data } = node.plan
    this.output.line(`node ${node.id} was removed from the cluster; ${data} can be deleted`)
    if (this.cluster.nodes.length === 0) this.interrupted()
  }

  private interrupted(): void {
    if (this.cluster.stopping) {
      // A second interrupt kills the nodes.
      for (const node of this.cluster.nodes) node.kill()
      return
    }
    this.cluster.stopping = true
    this.output.line(this.output.paint('dim', 'stopping …'))
    this.endRun()
  }
}
