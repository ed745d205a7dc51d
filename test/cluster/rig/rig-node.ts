/**
 * One simulated machine of the rig: an in-memory disk and engine that survive crashes, and the real
 * `Node` of the current boot, if it is up. Tests inject disk and engine faults through the hooks
 * here.
 */
import assert from 'node:assert/strict'
import {
  DEFAULT_KEYSPACE,
  keyOfText,
  nodeId,
  type NodeId,
  type ShardId,
} from '../../../src/base/ids.ts'
import { RELEASE } from '../../../src/base/release.ts'
import type { SeededRandom } from '../../../src/base/random.ts'
import { tokenOf } from '../../../src/model/token.ts'
import type { Config } from '../../../src/config/config.ts'
import type { CpuLoad } from '../../../src/placement/scheduler/cpu-load.ts'
import { openScratchFile } from '../../../src/server/store/scan-cache/scratch-ring.ts'
import { joinCluster } from '../../../src/server/control/membership/join.ts'
import {
  recoverPlacementIn,
  type SurvivingPlacement,
} from '../../../src/server/store/lifecycle/placement-recovery.ts'
import { Node } from '../../../src/server/node/node.ts'
import type { Secrets } from '../../../src/security/secrets.ts'
import { joinedEngine } from '../../../src/server/store/engine/joined-engine.ts'
import type { EngineSnapshot, Row } from '../../../src/storage/engine.ts'
import { stateDigest, VersionsDigest } from '../../shard/digest.ts'
import { assertPointersMatch } from '../../shard/pointers.ts'
import { metaKey } from '../../../src/shard/rows/keys.ts'
import type { NodeLog } from '../../../src/base/node-log.ts'
import { decodeMeta, versionRanges } from '../../../src/shard/state/meta-row.ts'
import { openDataDirectory, type DataDirectory } from '../../../src/storage/data-directory.ts'
import { readSmallFile, replaceSmallFile } from '../../../src/storage/file-system.ts'
import { MemoryStore } from '../../storage/memory/memory-engine.ts'
import { MemoryDisk, type DiskOperation } from '../../storage/memory/memory-files.ts'
import type { ApplyLimits } from '../../../src/shard/evaluation/apply-limits.ts'
import { RaftLog } from '../../../src/storage/raft-log.ts'
import type { ScanCacheCheck } from './checked-scan-cache.ts'
import { CPU_CAPACITY, RigCpu } from './rig-cpu.ts'
import type { RigNetwork } from './rig-network.ts'
import { NodeTime, type RigTime } from './rig-time.ts'

interface Boot {
  readonly node: Node
  readonly directory: DataDirectory
  readonly cpu: RigCpu
}

/** Default latency of simulated storage operations. */
const DISK_LATENCY_MS = 0.2
const ENGINE_LATENCY_MS = 0.3
/** Default disk size, large enough never to fill. */
const DISK_BYTES = 2 ** 41

export class RigNode {
  /** 0 until the cluster has assigned an id. */
  id: NodeId
  /** The clock and scheduler of the current or most recent boot. */
  time: NodeTime
  /** Fatal errors that the node reported. */
  readonly failures: unknown[] = []
  /** Called for each disk operation. May return an error code to fail it, or crash the node. */
  diskFault: (operation: DiskOperation, path: string) => string | undefined = () => undefined
  diskLatencyMs: (operation: DiskOperation, path: string) => number = () => DISK_LATENCY_MS
  /** Called at the start of each engine operation. May crash the node. */
  engineTap: (operation: string) => void = () => undefined
  /** Called after `engineTap`. Returning a message fails this operation and every later one. */
  engineFault: (operation: string) => string | undefined = () => undefined
  /** Called for every log line. */
  log: NodeLog = () => undefined
  /** Size of the disk. */
  capacityBytes = Infinity
  /** Makes the node reject writes as if its disk were nearly full, although none can fail. */
  reportedFreeBytesMax = Infinity
  /** Whether it has ever measured less than a mebibyte of free space. */
  wasShortOfSpace = false
  /** Called for every failure that ends the process. */
  died: (error: unknown) => void = () => undefined
  engineLatencyMs: (operation: string) => number = () => ENGINE_LATENCY_MS
  /** Whether the event loop reports that it is always idle, or else always busy. */
  hasIdleProcessor = false
  /** The gets per second that saturate the node. */
  cpuCapacity = CPU_CAPACITY
  /** The CPU load that the node reports to placement. */
  cpuLoad: () => CpuLoad | undefined = () =>
    this.boot?.cpu.load(this.rigTime.nowMs, this.cpuCapacity)
  /**
   * See `JoinOptions.listen`. If undefined, the node joins without an address check, as
   * earlier releases do.
   */
  listen: (() => Promise<() => void>) | undefined
  /** The limits of apply for the next boot. */
  applyLimits: ApplyLimits | undefined
  /** For the next boot. */
  scanCacheCheck: ScanCacheCheck | undefined
  /** Configuration for the next boot. */
  config: Config
  /** Release for the next boot. */
  release = RELEASE
  private readonly rigTime: RigTime
  private readonly network: RigNetwork
  private readonly random: SeededRandom
  private disk: MemoryDisk
  private store = new MemoryStore()
  private boot: Boot | undefined
  private boots = 0
  private downListeners: (() => void)[] = []

  constructor(config: Config, time: RigTime, network: RigNetwork, random: SeededRandom) {
    this.id = nodeId(config.nodeId ?? 0)
    this.config = config
    this.rigTime = time
    this.network = network
    this.random = random
    this.time = new NodeTime(time)
    this.disk = this.newDisk()
  }

  get address(): string {
    return this.config.advertise
  }

  get isUp(): boolean {
    return this.boot !== undefined
  }

  get node(): Node {
    assert(this.boot !== undefined, `node ${this.id} is down`)
    return this.boot.node
  }

  /** The engine and the log of the current boot. */
  get directory(): DataDirectory {
    assert(this.boot !== undefined, `node ${this.id} is down`)
    return this.boot.directory
  }

  /** Needs simulated time to advance. Never settles if the node crashes meanwhile. */
  async start(): Promise<void> {
    assert(this.boot === undefined, `node ${this.id} runs already`)
    const time = new NodeTime(this.rigTime)
    time.wallOffsetMicros = this.time.wallOffsetMicros
    time.rate = this.time.rate
    time.thrown = (error) => this.fatal(error, time)
    this.time = time
    this.boots++
    const directory = await this.open(time)
    const bootId = `${directory.directoryId.slice(0, 8)}.${this.boots}`
    const config = await joinCluster({
      config: this.config,
      directory,
      bootId,
      release: this.release,
      scheduler: time,
      newClusterId: () => this.randomHex(),
      requestJoin: (address, request) => {
        return this.network.callAt(address, time, (handlers) => handlers.join(request))
      },
      ...(this.listen === undefined ? {} : { listen: this.listen }),
      cancelled: new AbortController().signal,
      log: () => undefined,
    })
    this.id = nodeId(config.nodeId)
    const [fileSystem, { scanCacheCheck }] = [this.disk.mount(), this]
    const node = new Node(config, {
      clock: time,
      scheduler: time,
      random: this.random.fork(),
      engine: directory.engine,
      raftLog: directory.raftLog,
      applyLimits: this.applyLimits,
      openScratchFile: async () => {
        const file = await openScratchFile(fileSystem, config.data)
        return scanCacheCheck?.faulty(file) ?? file
      },
      scanCacheLimits: scanCacheCheck?.limits,
      connect: (handlers, clockReading) =>
        this.network.connect(this.id, this.address, time, handlers, clockReading),
      bootId,
      bootCounter: directory.bootCounter,
      contacts: directory.contacts,
      saveContacts: (contacts) => directory.saveContacts(contacts),
      release: this.release,
      saveVersion: (version) => directory.saveVersion(version),
      identity: directory.directoryId,
      gatewayId: this.randomHex(),
      secrets: this.config.tlsCa === undefined ? undefined : this.secrets,
      log: (level, message, fields) => {
        this.log(level, message, fields)
        if (level === 'error') this.failures.push(new Error(message, { cause: fields }))
      },
      idleMs: () => (this.hasIdleProcessor ? time.monotonicMs() : 0),
      resources: () => {
        const diskFreeBytes = Math.min(this.disk.freeBytes(), DISK_BYTES, this.reportedFreeBytesMax)
        this.wasShortOfSpace ||= diskFreeBytes < 2 ** 20
        const diskTotalBytes = Math.min(this.capacityBytes, DISK_BYTES)
        return { diskFreeBytes, diskTotalBytes, memoryBytes: 2 ** 30, cpuLoad: this.cpuLoad() }
      },
      fatal: (error) => this.fatal(error, time),
    })
    scanCacheCheck?.watch(node.scanCache)
    this.boot = { node, directory, cpu: new RigCpu(node, this.rigTime.nowMs) }
    await node.start()
  }

  /** Simulates a power failure. */
  crash(): void {
    this.time.kill()
    this.boot = undefined
    this.disk.crash(this.random)
    this.store.crash(this.random)
    this.gone()
  }

  /** Shuts the process down gracefully, without power loss. Needs simulated time to advance. */
  async shutDown(): Promise<void> {
    const { node, directory } = this
    const { time } = this
    await node.prepareShutdown(this.config.stopGrace)
    await node.stop()
    await directory.close()
    if (!time.isAlive) return
    time.kill()
    this.boot = undefined
    this.gone()
  }

  /**
   * Does what `kvd placement-recover` does. The node must be down. Needs simulated time to advance.
   */
  async recoverPlacement(apply: boolean): Promise<SurvivingPlacement> {
    assert(this.boot === undefined, `node ${this.id} runs`)
    const time = new NodeTime(this.rigTime)
    this.time = time
    const directory = await this.open(time)
    try {
      return await recoverPlacementIn(directory, this.config.data, apply)
    } finally {
      await directory.close()
      time.kill()
    }
  }

  /** Replaces the disk with an empty one. The node must be down. */
  wipe(): void {
    assert(this.boot === undefined, `node ${this.id} runs`)
    this.disk = this.newDisk()
    this.store = new MemoryStore()
  }

  /**
   * Replaces the data directory with a copy of another node's, which must be running with no
   * replicas, and so an empty engine. This node must be down.
   */
  async copyDisk(other: RigNode): Promise<void> {
    const [from, to] = [other.disk.mount(), this.disk.mount()]
    const { data } = this.config
    for (const part of ['raft', 'kv']) await to.makeDirectory(`${data}/${part}`)
    for (const directory of [data, `${data}/raft`]) {
      for (const name of await from.list(directory)) {
        const content = await readSmallFile(from, `${directory}/${name}`).catch(() => undefined)
        if (content !== undefined) await replaceSmallFile(to, `${directory}/${name}`, content)
      }
    }
  }

  /** Sets the free disk space to `bytes`. */
  leaveFree(bytes: number): void {
    this.capacityBytes = Number.MAX_SAFE_INTEGER
    this.capacityBytes += bytes - this.disk.freeBytes()
  }

  /** The raw disk, for injecting corruption. */
  get media(): MemoryDisk {
    return this.disk
  }

  /** Calls `lost` when the current process ends. */
  onDown(lost: () => void): void {
    this.downListeners.push(lost)
  }

  /** The shard that owns a key of the default keyspace, according to this node's map. */
  shardOf(key: string): ShardId {
    const { shards } = this.node.cluster.view
    const rules = this.node.cluster.rules(DEFAULT_KEYSPACE)!
    const slot = shards.slotOf(tokenOf(DEFAULT_KEYSPACE, keyOfText(key), rules.partition))
    return shards.shardAt(slot)
  }

  /**
   * Fingerprint of everything that the replica of this shard holds, in memory and in the engine.
   */
  async digest(shard: ShardId): Promise<string> {
    const { node, directory } = this
    const { machine } = node.store.replica(shard)!
    await node.driver.pump.caughtUp()
    const state = stateDigest(machine)
    const [stored, whole] = [directory.engine.snapshot(), joinedEngine(directory.engine).snapshot()]
    const meta = decodeMeta((await stored.get(metaKey(shard)))!)
    const rowsOf = async (reader: EngineSnapshot): Promise<Row[]> => {
      const pages = await Promise.all(versionRanges(meta).map((range) => reader.iterate(range)))
      await reader.close()
      return pages.flat()
    }
    assertPointersMatch(await rowsOf(stored))
    const versions = new VersionsDigest(meta)
    versions.add(await rowsOf(whole))
    return `${state}/${versions.value()}`
  }

  /** Secrets need not be unpredictable in a simulation. */
  private get secrets(): Secrets {
    return {
      random: (bytes) =>
        this.randomHex()
          .repeat(Math.ceil(bytes / 16))
          .slice(0, bytes * 2),
      hash: (password, salt) => {
        return Promise.resolve(
          Buffer.from(salt + password)
            .toString('hex')
            .slice(-64)
            .padStart(64, '0'),
        )
      },
    }
  }

  private gone(): void {
    this.network.down(this.id)
    for (const lost of this.downListeners.splice(0)) lost()
  }

  private open(time: NodeTime): Promise<DataDirectory> {
    const { config, disk, store } = this
    const fileSystem = disk.mount()
    return openDataDirectory({
      fileSystem,
      path: config.data,
      expected: {
        clusterId: config.clusterId,
        nodeId: config.nodeId === undefined ? undefined : nodeId(config.nodeId),
      },
      release: this.release,
      newDirectoryId: () => this.randomHex(),
      processId: this.boots,
      openEngine: () =>
        Promise.resolve(
          store.open({
            scheduler: time,
            latencyMs: (operation) => this.engineLatencyMs(operation),
            failure: (operation) => {
              this.engineTap(operation)
              return this.engineFault(operation)
            },
          }),
        ),
      openLog: (directory, createIfMissing) =>
        RaftLog.open({
          fileSystem,
          scheduler: time,
          random: this.random.fork(),
          directory,
          createIfMissing,
          fileBytes: config.logFileSize,
          maxBytes: config.logMax,
          cacheBytes: config.logCache,
          onFatal: (error) => this.fatal(error, time),
        }),
    })
  }

  /** A real process would exit here. */
  private fatal(error: unknown, boot: NodeTime): void {
    if (!boot.isAlive) return
    this.failures.push(error)
    this.crash()
    this.died(error)
  }

  private newDisk(): MemoryDisk {
    return new MemoryDisk({
      scheduler: {
        after: (delayMs, run) => this.time.after(delayMs, run),
        every: (intervalMs, run) => this.time.every(intervalMs, run),
        endOfTurn: (run) => this.time.endOfTurn(run),
        afterTurn: (run) => this.time.afterTurn(run),
      },
      latencyMs: (operation, path) => this.diskLatencyMs(operation, path),
      fault: (operation, path) => this.diskFault(operation, path),
      capacityBytes: () => this.capacityBytes,
    })
  }

  private randomHex(): string {
    return Array.from({ length: 32 }, () => this.random.integer(0, 15).toString(16)).join('')
  }
}
