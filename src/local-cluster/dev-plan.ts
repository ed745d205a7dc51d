/**
 * Plans a local cluster: its nodes, their addresses and directories, and the settings that must be
 * the same at every start.
 */
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { z } from 'zod'
import { portOf } from '../base/address.ts'
import { messageOf } from '../base/message-of.ts'
import { replaceFile } from '../base/replace-file.ts'
import { severalShardsEach } from '../config/initial-shards.ts'
import type { CredentialFiles } from '../security/credentials.ts'
import { isSecure, nodeFiles, userFiles } from './dev-certificates.ts'
import type { NodePlan } from './dev-node.ts'
import {
  borrowPort,
  freePorts,
  HOST,
  PORT_MAX,
  portProblem,
  reservePort,
  takePort,
  type Loan,
} from './ports.ts'
import { CliError, EXIT_FAILED, usageError } from '../base/exit.ts'

export interface DevSettings {
  /** Undefined keeps the size of the existing cluster. */
  readonly nodes: number | undefined
  readonly data: string
  /** Node N serves gRPC on this port + N, metrics 100 ports higher, and the HTTP API 200 higher. */
  readonly basePort: number
  /** Undefined selects the default for the number of nodes. */
  readonly shards: number | undefined
  /** Whether clients need a certificate. A secure cluster stays secure. */
  readonly secure: boolean
}

const positiveInteger = z.number().int().positive()
const bootstrapFile = z.object({ nodes: positiveInteger, shards: positiveInteger })
/** The settings with which the cluster in a data directory was bootstrapped. */
type BootstrapSettings = Readonly<z.infer<typeof bootstrapFile>>

export interface DevPlan {
  readonly clusterId: string
  readonly data: string
  readonly bootstrap: BootstrapSettings
  /** The nodes to start. */
  readonly nodes: readonly NodePlan[]
  /** The addresses for clients. */
  readonly endpoints: readonly string[]
  /** How the nodes start; `bootstrap` creates a new cluster. */
  readonly action: 'bootstrap' | 'start' | 'join'
  /** The TLS files of the first user; undefined if the cluster is insecure. */
  readonly tls: CredentialFiles | undefined
  /** The borrowed ports of the HTTP API, by `NodePlan.id`. */
  readonly loans?: ReadonlyMap<number, Loan>
  /** The ports of the nodes that other clusters have borrowed, and must return before the start. */
  readonly lentPorts?: readonly number[]
}

const HTTP_OFFSET = 100
const API_OFFSET = 200
const NODES = 3
const NODES_MAX = 15
const REPLICAS = 3
const SHARDS_MAX = 65_536
const CLUSTER_ID_FILE = 'cluster-id'
const BOOTSTRAP_FILE = 'founded.json'
const ENDPOINTS_FILE = 'endpoints'
/**
 * A local node that takes longer than this to respond is considered hung. The time includes loading
 * gRPC, which is slow on a busy machine. A stopped node refuses the connection at once.
 */
const RESPONSE_TIMEOUT_MS = 10_000

/**
 * Plans a new cluster, or the restart of an existing one. Writes nothing. Throws a usage error if
 * the settings are invalid.
 */
export function planCluster(settings: DevSettings): DevPlan {
  const { basePort } = settings
  const data = resolve(settings.data)
  const before = readBootstrapSettings(data)
  const present = before === undefined ? [] : nodesIn(data, before)
  const count = settings.nodes ?? (present.length === 0 ? NODES : present.length)
  if (count > NODES_MAX) throw usageError(`--nodes must be at most ${NODES_MAX}, got ${count}`)
  const shards = settings.shards ?? severalShardsEach(count)
  if (shards > SHARDS_MAX) throw usageError(`--shards must be at most ${SHARDS_MAX}, got ${shards}`)
  const ids = [...present]
  while (ids.length < count) ids.push(before === undefined ? ids.length + 1 : nextId(data, ids))
  const basePortMax = PORT_MAX - HTTP_OFFSET - Math.max(...ids)
  if (basePort > basePortMax) {
    throw usageError(
      `--base-port must be at most ${basePortMax} for ${count} nodes, got ${basePort}`,
    )
  }
  if (count < present.length) {
    throw usageError(
      `the cluster in ${data} has ${present.length} nodes; ` +
        'to shrink it, start all of them and use "kvctl node remove"',
    )
  }
  const bootstrap = before ?? { nodes: count, shards }
  const clusterId = contentOf(join(data, CLUSTER_ID_FILE)) ?? randomBytes(16).toString('hex')
  const listen = (id: number): string => `${HOST}:${basePort + id}`
  const initialMembers = Array.from({ length: bootstrap.nodes }, (_, index) => index + 1)
  const founding = bootstrapFlags(clusterId, initialMembers.map(listen), bootstrap.shards)
  const joining = joiningFlags(clusterId, initialMembers.map(listen))
  const secure = settings.secure || isSecure(data)
  const nodes = ids.map((id) => {
    const membership = initialMembers.includes(id)
      ? ['--node-id', String(id), ...founding]
      : joining
    return nodeIn(data, id, basePort + id, { membership, secure })
  })
  return {
    clusterId,
    data,
    bootstrap,
    nodes,
    endpoints: ids.map(listen),
    action: before === undefined ? 'bootstrap' : 'start',
    tls: secure ? userFiles(data) : undefined,
  }
}

/** Plans one additional node for a running cluster. */
export function planJoin(directory: string): DevPlan {
  const data = resolve(directory)
  const bootstrap = readBootstrapSettings(data)
  const clusterId = contentOf(join(data, CLUSTER_ID_FILE))
  const endpoints = contentOf(join(data, ENDPOINTS_FILE))?.split(',')
  if (bootstrap === undefined || clusterId === undefined || endpoints === undefined) {
    throw usageError(`no cluster found in ${data}; start one with "kvctl dev", or specify --data`)
  }
  const present = nodesIn(data, bootstrap)
  const id = nextId(data, present)
  if (present.length >= NODES_MAX)
    throw usageError(`a local cluster has at most ${NODES_MAX} nodes`)
  const port = Math.max(...endpoints.map(portOf)) + 1
  const node = nodeIn(data, id, port, {
    membership: joiningFlags(clusterId, endpoints),
    secure: isSecure(data),
  })
  const all = [...endpoints, node.listen]
  const tls = isSecure(data) ? userFiles(data) : undefined
  return { clusterId, data, bootstrap, nodes: [node], endpoints: all, action: 'join', tls }
}

/** @param addresses of the initial members, whose ids count from 1 */
export function bootstrapFlags(
  clusterId: string,
  addresses: readonly string[],
  shards: number,
): readonly string[] {
  return [
    ...['--cluster-id', clusterId],
    ...['--members', addresses.map((address, index) => `${index + 1}=${address}`).join(',')],
    ...['--initial-shards', String(shards)],
    ...['--replicas', String(Math.min(REPLICAS, addresses.length))],
  ]
}

function joiningFlags(clusterId: string, addresses: readonly string[]): readonly string[] {
  return ['--cluster-id', clusterId, '--join', addresses.join(',')]
}

export function nodeIn(
  data: string,
  id: number,
  port: number,
  { membership, secure }: { readonly membership: readonly string[]; readonly secure: boolean },
): NodePlan {
  return {
    id,
    listen: `${HOST}:${port}`,
    http: `${HOST}:${port + HTTP_OFFSET}`,
    data: join(data, `node-${id}`),
    logFile: join(data, `node-${id}.log`),
    auditFile: join(data, `node-${id}.audit`),
    membership,
    tls: secure ? nodeFiles(data) : undefined,
  }
}

/** The current nodes: initial and joined ones, without those that were removed. */
function nodesIn(data: string, bootstrap: BootstrapSettings): number[] {
  const ids = Array.from({ length: bootstrap.nodes }, (_, index) => index + 1)
  for (const name of readdirSync(data)) {
    const id = Number(/^node-(\d+)$/.exec(name)?.[1] ?? 0)
    if (id > bootstrap.nodes) ids.push(id)
  }
  return ids.filter((id) => !existsSync(removedFile(data, id))).sort((a, b) => a - b)
}

/** Skips the numbers of removed nodes, whose directories may still exist. */
function nextId(data: string, present: readonly number[]): number {
  let id = Math.max(0, ...present) + 1
  while (existsSync(removedFile(data, id))) id++
  return id
}

/** The marker file of a node that was removed from the cluster. */
function removedFile(data: string, id: number): string {
  return join(data, `node-${id}.removed`)
}

/** Marks a node as removed, so that later starts skip it. */
export function markRemoved({ data }: DevPlan, { id }: NodePlan): void {
  writeFileSync(removedFile(data, id), '')
}

/**
 * Returns the plan without the nodes that are already running; joined nodes run in their own
 * terminals. Throws if all nodes are running or a port is in use.
 */
export async function withoutRunning(plan: DevPlan): Promise<DevPlan> {
  const running = await runningNodes(plan)
  const nodes = plan.nodes.filter(({ listen }) => !running.has(listen))
  const isRunning =
    `the cluster in ${plan.data} is already running (${[...running.values()].join(', ')}); ` +
    'use it, or stop it first with Ctrl-C or kill; ' +
    'a second cluster needs its own --data and --base-port'
  const isElsewhere = running.size > plan.nodes.length - nodes.length
  if (isElsewhere || nodes.length === 0) throw new CliError(EXIT_FAILED, isRunning)
  const advice = running.size > 0 ? isRunning : 'choose other ports with --base-port'
  return withPorts({ ...plan, nodes }, advice)
}

/**
 * Reserves the ports of the nodes, and notes those that `recallPorts` must get back. Throws if
 * another one is in use, appending `advice` to the message.
 */
export async function withPorts(plan: DevPlan, advice: string): Promise<DevPlan> {
  const ports = plan.nodes.flatMap(({ listen, http }) => [portOf(listen), portOf(http)])
  const states = await Promise.all(ports.map(reservePort))
  const portsThatAre = (state: (typeof states)[number]): number[] =>
    ports.filter((_, at) => states[at] === state)
  await checkFree(portsThatAre('settled'), advice)
  await recallPorts(portsThatAre('unknown'), advice)
  return { ...plan, lentPorts: portsThatAre('borrowed') }
}

/** Makes other clusters return these ports, for which they restart nodes. */
export async function recallPorts(ports: readonly number[], advice: string): Promise<void> {
  await Promise.all(ports.map(takePort))
  await checkFree(ports, advice)
}

async function checkFree(ports: readonly number[], advice: string): Promise<void> {
  for (const port of ports) {
    const problem = await portProblem(port)
    if (problem === undefined) continue
    throw new CliError(EXIT_FAILED, `cannot listen on ${HOST}:${port}: ${problem}; ${advice}`)
  }
}

/** Gives each node an address for the HTTP API: its usual port on loan, or else a free one. */
export async function withApi(plan: DevPlan): Promise<DevPlan> {
  const loans = new Map<number, Loan>()
  const free = await freePorts(plan.nodes.length)
  const nodes = plan.nodes.map(async (node, index) => {
    const usual = portOf(node.listen) + API_OFFSET
    const loan = await borrowPort(usual)
    if (loan !== undefined) loans.set(node.id, loan)
    return { ...node, api: `${HOST}:${loan === undefined ? free[index]! : usual}` }
  })
  return { ...plan, nodes: await Promise.all(nodes), loans }
}

/** Creates the data directory of a new cluster. */
export function createDataDirectory({ data, clusterId, bootstrap }: DevPlan): void {
  try {
    mkdirSync(data, { recursive: true })
    writeIfMissing(join(data, CLUSTER_ID_FILE), clusterId)
    writeIfMissing(join(data, BOOTSTRAP_FILE), JSON.stringify(bootstrap))
  } catch (error) {
    const reason = messageOf(error)
    throw new CliError(
      EXIT_FAILED,
      `cannot create the data directory ${data}: ${reason}; choose another one with --data`,
    )
  }
}

/** Writes the endpoints file, from which kvctl discovers the cluster. */
export function writeEndpoints({ data, endpoints }: DevPlan): void {
  writeFileSync(join(data, ENDPOINTS_FILE), `${endpoints.join(',')}\n`)
}

function readBootstrapSettings(data: string): BootstrapSettings | undefined {
  const path = join(data, BOOTSTRAP_FILE)
  const text = contentOf(path)
  if (text === undefined) return undefined
  try {
    return bootstrapFile.parse(JSON.parse(text))
  } catch {
    throw new CliError(
      EXIT_FAILED,
      `${path} is corrupt: it must contain {"nodes":<count>,"shards":<count>} ` +
        'with the values that the cluster was bootstrapped with',
    )
  }
}

/** Describes, by address, the nodes of this cluster that respond at their last known addresses. */
async function runningNodes({ data, clusterId, tls }: DevPlan): Promise<Map<string, string>> {
  const endpoints = contentOf(join(data, ENDPOINTS_FILE))?.split(',') ?? []
  // The cluster may have been insecure until now.
  const before = isSecure(data) ? tls : undefined
  const running = new Map<string, string>()
  if (endpoints.length === 0) return running
  const { AdminClient } = await import('../client/api/admin/admin-client.ts')
  const probes = endpoints.map(async (address) => {
    const admin = new AdminClient([address], { timeoutMs: RESPONSE_TIMEOUT_MS, tls: before })
    try {
      const { clusterId: other, nodeId } = await admin.call('Status')
      if (other !== clusterId) return
      const pid = contentOf(join(data, `node-${nodeId}`, 'LOCK'))
      const process = pid === undefined ? '' : `, process ${pid}`
      running.set(address, `node ${nodeId} at ${address}${process}`)
    } catch {
      // The node is not running.
    } finally {
      admin.close()
    }
  })
  await Promise.all(probes)
  return new Map([...running].sort())
}

/** Undefined for a missing or an empty file: a full disk or a crash may have left an empty one. */
function contentOf(path: string): string | undefined {
  const text = existsSync(path) ? readFileSync(path, 'utf8').trim() : ''
  return text === '' ? undefined : text
}

function writeIfMissing(path: string, content: string): void {
  if (contentOf(path) === undefined) replaceFile(path, `${content}\n`)
}
