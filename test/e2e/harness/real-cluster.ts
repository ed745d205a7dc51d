/**
 * A cluster of real `kvd` processes on this machine, with free ports, a temporary directory and
 * fault injection: kill, pause and partition. `destroy` stops all processes and removes all files.
 */
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { WRITE_TIMEOUT_MS_MAX } from '../../../src/base/operation-ids.ts'
import { AdminClient } from '../../../src/client/api/admin/admin-client.ts'
import { RingKv, type ConnectOptions, type RingKvClient } from '../../../src/client/index.ts'
import type { CredentialFiles } from '../../../src/security/credentials.ts'
import { Child, type Exit } from './child.ts'
import { eventually } from './eventually.ts'
import { Namespaces } from './namespaces.ts'
import { freePorts } from './ports.ts'
import { kvctlProgram, kvdProgram } from './program.ts'

/** A new node fills two log files with zeros, 128 MiB by default. Benchmarks keep that size. */
const LOG_FILES = 'describe' in globalThis ? { RINGKV_LOG_FILE_SIZE: '8MiB' } : {}
/** What deploy/host/run.sh sets. test/e2e/launcher.test.ts checks that they agree. */
export const ALLOCATOR = {
  MALLOC_MMAP_THRESHOLD_: '131072',
  MALLOC_ARENA_MAX: '2',
}

export interface ClusterOptions {
  readonly nodes?: number
  /** `default` leaves the count to the nodes. Default: 8. */
  readonly shards?: number | 'default'
  /** Whether to set `spreadLeaders`, and wait until every node leads a shard. */
  readonly spreadLeaders?: boolean
  /** How long the cluster may take to become healthy. Default: a minute. */
  readonly startTimeoutMs?: number
  /**
   * Where the nodes keep their data. `destroy` leaves it, and a later cluster continues with it,
   * with any number of shards. Default: a temporary directory.
   */
  readonly directory?: string
  /** Additional flags for every node. */
  readonly flags?: readonly string[]
  /** Whether the nodes serve their metrics, at `metricsPorts`. */
  readonly metrics?: boolean
  /** Whether the nodes serve the HTTP API, at `apiPorts`. */
  readonly api?: boolean
  /** The `kvd` that all nodes run. Default: the current build. */
  readonly program?: string
  /** Starts the initial members through the `deploy/host/run.sh` of their build. */
  readonly launcher?: boolean
  /** Additional environment variables for the initial members. */
  readonly environment?: Readonly<Record<string, string>>
  /** Runs each node in its own network namespace, for partitions. See `namespacesAllowed`. */
  readonly namespaces?: boolean
  /** Returns the loopback port that a node advertises in place of its own. */
  readonly proxy?: (port: number) => Promise<number>
  /** One certificate shared by all nodes, and one for the client. Default: an insecure cluster. */
  readonly tls?: { readonly node: CredentialFiles; readonly client: CredentialFiles }
}

/** Options for a client whose calls never time out, because the test would count as hung first. */
export const NO_TIMEOUT = { timeoutMs: WRITE_TIMEOUT_MS_MAX } as const

const LOG_LINES_SHOWN = 40
const ADMIN_TIMEOUT_MS = 2000
/** Faster polling takes CPU time from the nodes that are starting. */
const HEALTH_POLL_MS = 100

export class ClusterNode {
  readonly id: number
  readonly listen: string
  readonly data: string
  readonly logFile: string
  readonly admin: AdminClient
  process: Child | undefined
  /** The `kvd` to run at the next start, or undefined for the current build. */
  program: string | undefined
  /** The Node.js executable for the next start. */
  runtime = process.execPath
  /** Whether the next start goes through the launcher, which sets heap limit and allocator. */
  launcher = false
  /** Additional environment variables for the next start. */
  environment: ClusterOptions['environment']
  private readonly flags: readonly string[]
  private readonly network: Namespaces | undefined

  constructor(
    id: number,
    address: string,
    directory: string,
    common: readonly string[],
    network?: Namespaces,
    tls?: CredentialFiles,
  ) {
    this.id = id
    this.network = network
    this.listen = address
    this.data = join(directory, `node-${id}`)
    this.logFile = join(directory, `node-${id}.log`)
    this.admin = new AdminClient([this.listen], { timeoutMs: ADMIN_TIMEOUT_MS, tls })
    this.flags = [...['--listen', this.listen], ...['--data', this.data], ...common]
  }

  get running(): boolean {
    return this.process?.running === true
  }

  start(): void {
    if (this.running) throw new Error(`node ${this.id} is already running`)
    this.process = this.spawn(['--log-file', this.logFile])
  }

  /** Spawns an untracked process with this node's flags plus `extra`. */
  spawn(extra: readonly string[] = []): Child {
    const through = this.network?.enter(this.id) ?? []
    if (this.launcher) {
      const script = join(this.program ?? kvdProgram(), '../../../deploy/host/run.sh')
      const environment = { KVD_NODE: this.runtime, ...this.environment }
      const options = { wrapper: through, node: 'sh', environment }
      return new Child(script, ['kvd', ...this.flags, ...extra], options)
    }
    return new Child(this.program ?? kvdProgram(), [...this.flags, ...extra], {
      wrapper: through,
      node: this.runtime,
      environment: { ...ALLOCATOR, ...LOG_FILES, ...this.environment },
    })
  }

  /** Sends SIGKILL and waits for the exit. */
  async kill(): Promise<void> {
    this.process!.signal('SIGKILL')
    await this.process!.exited
  }

  /** Requests a graceful shutdown and waits for the exit. */
  async stop(): Promise<Exit> {
    this.process!.signal('SIGTERM')
    return this.process!.exit()
  }

  pause(): void {
    this.process!.signal('SIGSTOP')
  }

  resume(): void {
    this.process!.signal('SIGCONT')
  }

  /** Partitions the node from all others until `reconnect`. Requires the `namespaces` option. */
  isolate(): void {
    this.network!.isolate(this.id)
  }

  reconnect(): void {
    this.network?.reconnect(this.id)
  }

  log(): string {
    return existsSync(this.logFile) ? readFileSync(this.logFile, 'utf8') : ''
  }
}

export class Cluster {
  readonly clusterId: string
  readonly directory: string
  readonly nodes: ClusterNode[]
  /** The metrics ports of the initial members, in order; empty without the `metrics` option. */
  readonly metricsPorts: readonly number[]
  /** As `metricsPorts`, for the `api` option. */
  readonly apiPorts: readonly number[]
  /** The addresses that the initial members advertise. */
  readonly advertised: readonly string[]
  private readonly isKept: boolean
  private readonly clients: RingKvClient[] = []
  private readonly network: Namespaces | undefined
  private readonly tls: CredentialFiles | undefined
  private readonly flags: readonly string[]
  /** The expected number of shards; 0 = any. A test that splits a shard must update it. */
  shards: number

  private constructor(
    ports: readonly number[],
    metricsPorts: readonly number[],
    apiPorts: readonly number[],
    options: ClusterOptions,
    proxyPorts: readonly number[] | undefined,
  ) {
    this.isKept = options.directory !== undefined
    this.clusterId = `e2e-${this.isKept ? 'kept' : randomBytes(4).toString('hex')}`
    this.directory = options.directory ?? mkdtempSync(join(tmpdir(), 'ringkv-e2e-'))
    mkdirSync(this.directory, { recursive: true })
    this.metricsPorts = metricsPorts
    this.apiPorts = apiPorts
    this.shards = options.shards === 'default' ? 0 : (options.shards ?? 8)
    this.tls = options.tls?.client
    this.flags = options.flags ?? []
    this.network = options.namespaces === true ? new Namespaces(ports.length) : undefined
    const addresses = ports.map((port, index) => {
      return `${this.network?.addressOf(index + 1) ?? '127.0.0.1'}:${port}`
    })
    this.advertised = proxyPorts?.map((port) => `127.0.0.1:${port}`) ?? addresses
    const members = this.advertised.map((address, index) => `${index + 1}=${address}`).join(',')
    const common = [
      ...['--cluster-id', this.clusterId, '--members', members],
      ...(this.shards === 0 ? [] : ['--initial-shards', String(this.shards)]),
      ...['--replicas', String(Math.min(3, ports.length))],
      ...(options.tls === undefined ? ['--insecure'] : tlsFlags(options.tls.node)),
      ...this.flags,
    ]
    this.nodes = addresses.map((address, index) => {
      const http = metricsPorts[index]
      const own = ['--node-id', String(index + 1)]
      if (proxyPorts !== undefined) own.push('--advertise', this.advertised[index]!)
      if (http !== undefined) own.push('--http', `127.0.0.1:${http}`)
      if (index < apiPorts.length) own.push('--api', `127.0.0.1:${apiPorts[index]!}`)
      const flags = [...own, ...common]
      return new ClusterNode(index + 1, address, this.directory, flags, this.network, this.tls)
    })
  }

  /** Bootstraps a cluster and waits until it serves. */
  static async start(options: ClusterOptions = {}): Promise<Cluster> {
    const count = options.nodes ?? 3
    const ports = await freePorts(options.metrics === true ? 2 * count : count)
    const apiPorts = await freePorts(options.api === true ? count : 0)
    const own = ports.slice(0, count)
    const proxyPorts = options.proxy && (await Promise.all(own.map(options.proxy)))
    const cluster = new Cluster(own, ports.slice(count), apiPorts, options, proxyPorts)
    for (const node of cluster.nodes) {
      node.program = options.program
      node.launcher = options.launcher === true
      node.environment = options.environment
    }
    try {
      for (const node of cluster.nodes) node.start()
      await cluster.waitUntilHealthy(options.startTimeoutMs)
      if (options.spreadLeaders === true) await cluster.spreadLeaders()
      return cluster
    } catch (error) {
      cluster.showLogs()
      await cluster.destroy()
      throw error
    }
  }

  private async spreadLeaders(): Promise<void> {
    const { admin } = this.node(1)
    const settings = [{ name: 'spreadLeaders', value: 1 }]
    await eventually('the setting is changed', () => admin.call('ChangeSettings', { settings }))
    const isSpread = async () => (await admin.list('nodes')).every(({ leaders }) => leaders)
    await eventually('every node leads a shard', isSpread, 90_000, HEALTH_POLL_MS)
  }

  /** Adds a node. It is up when this resolves, and receives replicas later. */
  async join(): Promise<ClusterNode> {
    const [port] = await freePorts(1)
    // The placement group assigns ids sequentially.
    const id = this.nodes.length + 1
    const flags = ['--join', this.endpoints.join(','), '--insecure', ...this.flags]
    const node = new ClusterNode(id, `127.0.0.1:${port}`, this.directory, flags)
    node.start()
    this.nodes.push(node)
    await eventually(`node ${id} has joined`, async () => {
      const { nodeId, shards } = await node.admin.call('Status')
      return nodeId === id && shards > 0
    })
    return node
  }

  get endpoints(): readonly string[] {
    return this.nodes.map(({ listen }) => listen)
  }

  node(id: number): ClusterNode {
    return this.nodes[id - 1]!
  }

  /** Connects a client, by default to all nodes. `destroy` closes it. */
  async connect(
    options: ConnectOptions = {},
    endpoints: readonly string[] = this.endpoints,
  ): Promise<RingKvClient> {
    const client = await RingKv.connect(endpoints, { tls: this.tls, ...options })
    this.clients.push(client)
    return client
  }

  /** Runs kvctl against this cluster and waits for it to exit. */
  async kvctl(args: readonly string[], input = ''): Promise<{ exit: Exit } & Outputs> {
    const child = new Child(kvctlProgram(), args, {
      cwd: this.directory,
      environment: { RINGKV_ENDPOINTS: this.endpoints.join(',') },
    })
    child.endInput(input)
    const exit = await child.exit(120_000)
    return { exit, stdout: child.stdout, stderr: child.stderr }
  }

  /** Waits until every node runs and reports that all shards have a leader and all nodes are up. */
  async waitUntilHealthy(timeoutMs = 60_000): Promise<void> {
    const seen = new Map<number, string>()
    try {
      await eventually(
        'every node reports that all shards have a leader and all nodes are up',
        async () => {
          for (const node of this.nodes) {
            if (!node.running)
              throw new Error(`node ${node.id} exited: ${node.process?.stderr ?? ''}`)
            const status = await node.admin.call('Status')
            seen.set(node.id, JSON.stringify(status))
            const isAnyCount = this.isKept || this.shards === 0
            const hasShards = isAnyCount ? status.shards > 0 : status.shards === this.shards
            if (!hasShards || status.shardsWithLeader !== status.shards) return
            if (status.nodesUp !== this.nodes.length) return
          }
          return true
        },
        timeoutMs,
        HEALTH_POLL_MS,
      )
    } catch (error) {
      throw new Error(`${(error as Error).message}\nstatus: ${[...seen.values()].join('\n')}`)
    }
  }

  /** Reconnects, resumes or restarts every node, and waits until the cluster is healthy. */
  async revive(): Promise<void> {
    for (const node of this.nodes) {
      node.reconnect()
      if (node.running) node.resume()
      else node.start()
    }
    await this.waitUntilHealthy()
  }

  /** Waits until all running nodes agree on a running leader of the shard, and returns it. */
  async leaderOf(shard: number): Promise<ClusterNode> {
    return eventually(`shard ${shard} has a running leader`, async () => {
      const liveNodes = this.nodes.filter(({ running }) => running)
      const responses = await Promise.all(liveNodes.map(({ admin }) => admin.list('shards')))
      const leaders = responses.map(
        (shards) => shards.find((it) => it.shard === shard)?.leader ?? 0,
      )
      const [leader] = leaders
      if (leader === undefined || leader === 0 || leaders.some((it) => it !== leader)) return
      return this.node(leader).running && this.node(leader)
    })
  }

  /** Lists the shards. It retries, because a node under load can miss the short admin timeout. */
  listShards() {
    const running = this.nodes.find((node) => node.running)!
    return eventually('a node lists the shards', () => running.admin.list('shards'))
  }

  /** Returns the ids of all shards. */
  async shardIds(): Promise<number[]> {
    return (await this.listShards()).map(({ shard }) => shard ?? 0)
  }

  showLogs(): void {
    for (const node of this.nodes) {
      const lines = node.log().trimEnd().split('\n').slice(-LOG_LINES_SHOWN)
      const state = node.running ? 'running' : 'not running'
      process.stderr.write(`---- node ${node.id} (${state})\n${lines.join('\n')}\n`)
      if (node.process !== undefined) process.stderr.write(node.process.stderr)
    }
  }

  /** Stops everything and removes all data. */
  async destroy(): Promise<void> {
    await Promise.all(this.clients.map((client) => client.close()))
    for (const node of this.nodes) {
      node.admin.close()
      if (node.running) await node.kill()
    }
    this.network?.remove()
    if (!this.isKept) rmSync(this.directory, { recursive: true, force: true })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.destroy()
  }
}

export function tlsFlags({ ca, certificate, key }: CredentialFiles): string[] {
  return ['--tls-ca', ca, '--tls-cert', certificate, '--tls-key', key]
}

interface Outputs {
  readonly stdout: string
  readonly stderr: string
}
