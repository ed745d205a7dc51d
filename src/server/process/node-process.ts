/**
 * Runs a node as an operating system process, with the real disk, sockets and clock. Resources are
 * opened in the order in which a failure is cheapest: the data directory with its lock, then the
 * port, then the node. They are closed in reverse order.
 */
import { randomBytes } from 'node:crypto'
import { getHeapStatistics } from 'node:v8'
import {
  logVerbosity,
  setLogVerbosity,
  type Server,
  type ServerCredentials,
  type ServerInterceptor,
  type ServerOptions,
} from '@grpc/grpc-js'
import { openScratchFile } from '../store/scan-cache/scratch-ring.ts'
import { messageOf } from '../../base/message-of.ts'
import { systemClock, systemScheduler, type Timer } from '../../base/clock.ts'
import { realClock } from '../../base/real-time.ts'
import { FatalError } from '../../base/errors.ts'
import { nodeId } from '../../base/ids.ts'
import { SeededRandom } from '../../base/random.ts'
import { OLDEST_SERVED, RELEASE } from '../../base/release.ts'
import type { Config, NodeConfig } from '../../config/config.ts'
import { partsOf } from '../../config/memory.ts'
import { upgradedNodeFile } from '../../migrations/directory.ts'
import { refuseOlderCluster } from '../../migrations/guard.ts'
import { SERVER_OPTIONS } from '../../net/grpc/channel.ts'
import { clusterIdInterceptor } from '../../net/grpc/cluster-id.ts'
import { IsolatingServer } from '../../net/grpc/isolating-server.ts'
import { monitorConnections } from '../../net/grpc/keepalive.ts'
import type { NetEvent, NetLog } from '../../net/grpc/net-log.ts'
import { addHealthAndReflection } from '../../net/grpc/server-extras.ts'
import { takeInvitation } from '../../net/peer/invitation-client.ts'
import { requestJoin, type DialOptions } from '../../net/peer/join-client.ts'
import { joinListener } from '../../net/peer/join-listener.ts'
import { GrpcTransport } from '../../net/peer/grpc-transport.ts'
import { systemSecrets } from '../../security/secrets.ts'
import { readContacts } from '../../storage/contacts-file.ts'
import {
  openDataDirectory,
  type DataDirectory,
  type NodeFile,
} from '../../storage/data-directory.ts'
import { type FileSystem } from '../../storage/file-system.ts'
import { nodeFileSystem } from '../../storage/node-files.ts'
import { RaftLog } from '../../storage/raft-log.ts'
import { openRocksEngine } from '../../storage/rocks-engine.ts'
import { joinCluster } from '../control/membership/join.ts'
import type { NodeEnvironment } from '../common/context/environment.ts'
import type { NodeLog } from '../../base/node-log.ts'
import { decompressionCheck } from '../services/grpc/request-checks.ts'
import { Node } from '../node/node.ts'
import { auditNetEvent, openAuditLog, type AuditLog } from './audit-log.ts'
import { cpuProfile } from './cpu-profile.ts'
import { DescriptorShortage, type FileDescriptors } from './descriptor-shortage.ts'
import { ClientServices } from './client-services.ts'
import { startHttp, type HttpServer, type HttpSources } from './http.ts'
import { acceptInvitation, needsInvitation } from './invitation.ts'
import { openTransportSecurity, type TransportSecurity } from './transport-security.ts'
import { limitMemory } from './limit-memory.ts'
import { openFilesLimit, planOpenFiles, type OpenFilesPlan } from './open-files.ts'
import { checkOwnAddress } from './own-address.ts'
import type { ProcessLog } from './process-log.ts'
import { ResourceMonitor } from './resource-monitor.ts'
import { readRevoked, RevokedFile } from './revoked-file.ts'
import { TABLE_CHECK_INTERVAL_MS, TableMemory } from './table-memory.ts'

/** libuv's default. The `kvd` command sets more. */
const LIBUV_THREADS = 4

const READY_POLL_MS = 50
/**
 * Interval of the readiness check once the node is ready. It is longer because the check visits
 * every replica.
 */
const READY_RECHECK_MS = 1_000

export interface RunningNode {
  /** Why the node should not receive client traffic; undefined when it is ready. */
  readonly notReadyBecause: string | undefined
  /**
   * Shuts down gracefully: transfers leaderships, finishes requests and disk writes, and releases
   * all resources. A second call ends the wait for requests.
   */
  stop(): Promise<void>
}

/** Where the node sends its log and its fatal errors. */
interface Reporting {
  readonly processLog: ProcessLog
  readonly fatal: (error: unknown) => void
}

/** The resources that are opened before the node is created. */
interface OpenResources {
  readonly directory: DataDirectory
  readonly security: TransportSecurity
  readonly auditLog: AuditLog | undefined
  readonly descriptors: FileDescriptors
  readonly fileSystem: FileSystem
}

/**
 * Starts a node, and resolves when it has started; it may not be ready yet. A new node first waits
 * until a cluster accepts it.
 * @param cancelled aborts that wait; the promise then rejects with `StartCancelled`
 * @throws FatalError if the environment or the cluster prevents the start
 */
export async function startNode(
  initialConfig: Config,
  processLog: ProcessLog,
  fatal: (error: unknown) => void,
  cancelled: AbortSignal,
): Promise<RunningNode> {
  const { log } = processLog
  const descriptors = fileDescriptorsOf(initialConfig, log)
  await checkOwnAddress(initialConfig, log)
  const fileSystem = descriptors.shortage.retrying(nodeFileSystem, systemScheduler)
  const auditLog = openAuditLog(initialConfig, log)
  // Invalid certificate files are detected before anything is written.
  let security = needsInvitation(initialConfig)
    ? undefined
    : await openTransportSecurity(initialConfig, log, auditLog?.audit)
  const dialOptions = (): DialOptions => ({
    clock: systemClock,
    credentials: security!.dialCredentials,
  })
  const check =
    security && ((stored?: NodeFile) => checkCluster(initialConfig, stored, dialOptions()))
  const directory = await openDirectory(
    initialConfig,
    fatal,
    descriptors.plan,
    fileSystem,
    check,
  ).catch((error: unknown) => {
    security?.close()
    throw error
  })
  const bootId = randomHex(8)
  try {
    const configWithTls =
      security === undefined
        ? await fetchCertificate(initialConfig, directory, log, cancelled)
        : initialConfig
    const opened = (security ??= await openTransportSecurity(configWithTls, log, auditLog?.audit))
    const now = systemClock.wallMicros()
    opened.certificates?.revoke(await readRevoked(nodeFileSystem, initialConfig.data, now))
    const config = await joinCluster({
      config: configWithTls,
      directory,
      bootId,
      release: RELEASE,
      scheduler: systemScheduler,
      newClusterId: () => randomHex(16),
      requestJoin: async (address, request) => {
        // The member may have started since `checkCluster`, or this node had no certificate then.
        if (request.node === 0) await refuseOlderCluster([address], undefined, dialOptions())
        return requestJoin(address, request, dialOptions())
      },
      listen: async () => {
        const server = joinListener()
        await bind(server, configWithTls.listen, opened.serverCredentials)
        return () => server.forceShutdown()
      },
      cancelled,
      log,
    })
    auditLog?.setNodeId(config.nodeId)
    processLog.setNodeId(config.nodeId)
    return await createAndStartNode(
      { directory, security: opened, auditLog, descriptors, fileSystem },
      config,
      bootId,
      { processLog, fatal },
    )
  } catch (error) {
    security?.close()
    await directory.close()
    throw error
  }
}

/** The stored version lags on a node that was down during a raise, so the peers decide. */
async function checkCluster(
  { data, join, members }: Config,
  stored: NodeFile | undefined,
  dialOptions: DialOptions,
): Promise<void> {
  if (stored?.membership === undefined) return refuseOlderCluster(join, undefined, dialOptions)
  if (stored.clusterVersion.number >= OLDEST_SERVED) return
  const { clusterId, nodeId: self, founding } = stored.membership
  const { nodes } = await readContacts(nodeFileSystem, data)
  const peers = [...members, ...nodes, ...(founding?.members ?? [])].filter(
    ({ node }) => node !== self,
  )
  const addresses = [...join, ...peers.map(({ address }) => address)]
  return refuseOlderCluster(addresses, clusterId, dialOptions)
}

/** @throws FatalError `bad-configuration` if the limit on open files is too low */
function fileDescriptorsOf(config: Config, log: NodeLog): FileDescriptors {
  const plan = planOpenFiles(openFilesLimit(), config)
  if (plan.logMax < config.logMax) {
    const message =
      'logMax is reduced to fit the limit on open files: raise that limit, or logFileSize'
    log('warn', message, { openFilesLimit: plan.limit, logMax: plan.logMax })
  }
  return { plan, shortage: new DescriptorShortage(systemClock, log) }
}

function fetchCertificate(
  config: Config,
  { directoryId }: DataDirectory,
  log: NodeLog,
  cancelled: AbortSignal,
): Promise<Config> {
  return acceptInvitation({
    config,
    directoryId,
    log,
    cancelled,
    fileSystem: nodeFileSystem,
    clock: systemClock,
    scheduler: systemScheduler,
    requestInvitation: (address, claim) => takeInvitation(address, claim, systemClock),
  })
}

/**
 * Locks and opens the data directory, with its engine and Raft log.
 * @throws FatalError if the directory is unusable or in use
 */
export function openDirectory(
  config: Config,
  fatal: (error: unknown) => void,
  { engineFiles, logMax }: OpenFilesPlan = planOpenFiles(openFilesLimit(), config),
  fileSystem: FileSystem = nodeFileSystem,
  check?: (stored: NodeFile | undefined) => Promise<void>,
): Promise<DataDirectory> {
  const { members, replicas, initialShards } = config
  const founding = members.length === 0 ? undefined : { members, replicas, initialShards }
  return openDataDirectory({
    fileSystem,
    path: config.data,
    expected: {
      clusterId: config.clusterId,
      nodeId: config.nodeId === undefined ? undefined : nodeId(config.nodeId),
    },
    upgrade: (file, fields) => upgradedNodeFile(file, fields, founding),
    release: RELEASE,
    checkCluster: check,
    newDirectoryId: () => randomHex(16),
    processId: process.pid,
    openEngine: (path, createIfMissing) =>
      openRocksEngine({
        path,
        createIfMissing,
        writeBufferBytes: config.writeBuffer,
        openFilesMax: engineFiles,
        diskReserveBytes: config.diskReserve,
      }),
    openLog: (path, createIfMissing) =>
      RaftLog.open({
        fileSystem,
        scheduler: systemScheduler,
        random: systemSeed(),
        directory: path,
        createIfMissing,
        fileBytes: config.logFileSize,
        maxBytes: logMax,
        cacheBytes: config.logCache,
        onFatal: fatal,
      }),
  })
}

async function createAndStartNode(
  { directory, security, auditLog, descriptors, fileSystem }: OpenResources,
  config: NodeConfig,
  bootId: string,
  { processLog, fatal }: Reporting,
): Promise<RunningNode> {
  const { log } = processLog
  const { plan, shortage } = descriptors
  // Otherwise grpc-js prints errors to standard error that kvd already reports itself.
  setLogVerbosity(logVerbosity.NONE)
  const netLog = (event: NetEvent): void => {
    if (auditLog !== undefined) auditNetEvent(auditLog.audit, event)
    logNetEvent(log, event)
  }
  const decompression = decompressionCheck(() => node.requests.access)
  const server = new IsolatingServer(serverOptionsOf(config, decompression), netLog)
  const revoked = new RevokedFile(fileSystem, systemScheduler, config.data, (error) => {
    log('error', 'cannot store the list of revoked certificates', { reason: messageOf(error) })
  })
  const resources = new ResourceMonitor(config.data, directory.engine)
  await resources.measure()
  const node: Node = new Node(config, {
    ...systemEnvironment(config, bootId, { server, security }, netLog),
    engine: directory.engine,
    raftLog: directory.raftLog,
    openScratchFile: () => openScratchFile(fileSystem, config.data),
    logAllowance: plan.logAllowance,
    identity: directory.directoryId,
    bootCounter: directory.bootCounter,
    contacts: directory.contacts,
    saveContacts: (contacts) => directory.saveContacts(contacts),
    release: RELEASE,
    saveVersion: (version) => directory.saveVersion(version),
    resources: () => resources.latest,
    idleMs: () => performance.nodeTiming.idleTime,
    threads: Number(process.env['UV_THREADPOOL_SIZE']) || LIBUV_THREADS,
    secrets: security.secure ? systemSecrets : undefined,
    certificates: security.certificates && {
      get own() {
        return security.certificates!.own
      },
      isRevoked: (certificate) => security.certificates!.isRevoked(certificate),
      revoke: (certificates) => {
        security.certificates!.revoke(certificates)
        revoked.save(security.revocations.all)
      },
    },
    profile: cpuProfile,
    alarms: () => [
      ...security.alarms(),
      ...(auditLog?.alarms() ?? []),
      ...processLog.alarms(),
      ...shortage.alarms(),
    ],
    log,
    recentLog: () => processLog.recentLines(),
    fatal,
  })
  node.requests.access.denials.listen(({ user: subject, address, action, reason: target }) => {
    auditLog?.audit.denied({ subject, address, action, target })
  })
  const clients = new ClientServices(node, server, {
    descriptors,
    security,
    audit: auditLog?.audit,
    log: netLog,
  })
  limitMemory(node, clients.connections, log)
  const health = addHealthAndReflection(server)
  await bind(server, config.listen, security.serverCredentials)
  clients.applyLimits()
  monitorConnections(server)
  const counters = () => ({
    logLinesDropped: processLog.droppedLines,
    auditLinesDropped: auditLog?.audit.droppedLines ?? 0,
    connectionsRejected: shortage.rejectedConnections,
  })
  const http = await startServing(node, clients, { security, descriptors, counters })
  const readiness = watchReadiness(node, (isReady) => health.setServing(isReady))
  const tableCheck = watchTables(directory, config, plan, log)
  log('info', 'node started', {
    listen: config.listen,
    http: config.http,
    api: config.api,
    heapLimit: getHeapStatistics().heap_size_limit,
    openFilesLimit: plan.limit,
    clientConnectionsMax: plan.clientConnections,
  })
  const shutDown = async (): Promise<void> => {
    readiness.cancel()
    tableCheck.cancel()
    health.setServing(false)
    await node.prepareShutdown(
      config.stopGrace,
      () => clients.intake.openRequests,
      () => clients.stopListening(),
    )
    resources.close()
    await http?.close()
    await node.stop()
    node.disconnect()
    await clients.close()
    security.close()
    await revoked.close()
    await directory.close()
    log('info', 'node stopped')
  }
  let stopped: Promise<void> | undefined
  return {
    get notReadyBecause() {
      return node.notReadyBecause
    },
    stop() {
      if (stopped === undefined) stopped = shutDown()
      else void node.prepareShutdown(0)
      return stopped
    },
  }
}

function serverOptionsOf(
  { connectionMaxStreams, clusterId }: NodeConfig,
  decompression: ServerInterceptor,
): ServerOptions {
  return {
    ...SERVER_OPTIONS,
    'grpc.max_concurrent_streams': connectionMaxStreams,
    interceptors: [decompression, clusterIdInterceptor(clusterId)],
  }
}

function watchTables(
  { engine }: DataDirectory,
  config: Config,
  plan: OpenFilesPlan,
  log: NodeLog,
): Timer {
  const limits = { indexBytes: partsOf(config.memory).tableIndexes, openFiles: plan.engineFiles }
  const tables = new TableMemory(engine, limits, log)
  // The node learns of an engine failure from its own calls.
  const check = (): void => void tables.check().catch(() => undefined)
  check()
  return systemScheduler.every(TABLE_CHECK_INTERVAL_MS, check)
}

function watchReadiness(node: Node, notify: (isReady: boolean) => void): Timer {
  let timer: Timer
  const poll = (): void => {
    const { ready } = node
    notify(ready)
    timer = systemScheduler.after(ready ? READY_RECHECK_MS : READY_POLL_MS, poll)
  }
  poll()
  return { cancel: () => timer.cancel() }
}

/** The real clock, the operating system's randomness, and the gRPC transport. */
function systemEnvironment(
  config: NodeConfig,
  bootId: string,
  { server, security }: { readonly server: Server; readonly security: TransportSecurity },
  log: NetLog,
): Pick<NodeEnvironment, 'clock' | 'scheduler' | 'random' | 'bootId' | 'gatewayId' | 'connect'> {
  return {
    // Requests read it several times, and `systemClock` looks up a global for each reading.
    clock: realClock,
    scheduler: systemScheduler,
    random: systemSeed(),
    bootId,
    gatewayId: randomHex(16),
    connect: (handlers, clockReading) => {
      const transport = new GrpcTransport(
        {
          clusterId: config.clusterId,
          node: nodeId(config.nodeId),
          bootId,
          address: config.advertise,
          clock: systemClock,
          secure: security.secure,
          revocations: security.revocations,
          get credentials() {
            return security.dialCredentials
          },
          scheduler: systemScheduler,
          clockReading,
          log,
        },
        handlers,
      )
      transport.register(server)
      return transport
    },
  }
}

/** Starts the HTTP endpoint first, so that probes report "not ready" while the node starts. */
async function startServing(
  node: Node,
  clients: ClientServices,
  sources: HttpSources,
): Promise<HttpServer | undefined> {
  const { http: listen } = node.config
  let http: HttpServer | undefined
  try {
    http = listen === '' ? undefined : await startHttp(listen, node, sources)
    await clients.startApi()
    await node.start()
    return http
  } catch (error) {
    await clients.close()
    node.disconnect()
    await http?.close()
    throw error
  }
}

function bind(server: Server, listen: string, credentials: ServerCredentials): Promise<void> {
  return new Promise((resolve, reject) => {
    server.bindAsync(listen, credentials, (error) => {
      if (error === null) resolve()
      else {
        const message = `cannot listen on ${listen}: ${error.message}; is another process using the port?`
        reject(new FatalError('address-in-use', message, { cause: error }))
      }
    })
  })
}

function randomHex(bytes: number): string {
  return randomBytes(bytes).toString('hex')
}

/** A generator seeded by the operating system. */
function systemSeed(): SeededRandom {
  return new SeededRandom(randomBytes(6).readUIntBE(0, 6))
}

function logNetEvent(log: NodeLog, event: NetEvent): void {
  const { kind, node: peerNode, ...details } = { node: undefined, ...event }
  const fields = { peerNode, ...details }
  // Unauthenticated clients could flood the log with these.
  if (kind === 'handshake-failed') {
    log('debug', kind, fields)
    return
  }
  const isRoutine =
    kind === 'peer-connected' || kind === 'peer-disconnected' || kind === 'peer-reachable'
  log(isRoutine ? 'info' : kind === 'handler-failed' ? 'error' : 'warn', kind, fields)
}
