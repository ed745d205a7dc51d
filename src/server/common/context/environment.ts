/**
 * Everything that a node needs from outside: time, randomness, disk, network and logging. The real
 * process supplies the operating system's; the simulator supplies deterministic ones, and runs the
 * same node code.
 */
import type { Clock, Scheduler } from '../../../base/clock.ts'
import type { Contacts } from '../../../base/contacts.ts'
import type { Timestamp } from '../../../base/ids.ts'
import type { ClusterVersion, Release } from '../../../base/release.ts'
import type { SeededRandom } from '../../../base/random.ts'
import type { ScanCacheLimits } from '../../../config/memory.ts'
import type { AlarmKind } from '../../../net/peer/check-codec.ts'
import type { NodeHandlers, Transport } from '../../../net/peer/transport.ts'
import type { CpuLoad } from '../../../placement/scheduler/cpu-load.ts'
import type { Secrets } from '../../../security/secrets.ts'
import type { ApplyLimits } from '../../../shard/evaluation/apply-limits.ts'
import type { Engine } from '../../../storage/engine.ts'
import type { File } from '../../../storage/file-system.ts'
import type { RaftLog } from '../../../storage/raft-log.ts'
import type { NodeLog } from '../../../base/node-log.ts'
import type { Certificates } from './certificates.ts'

/** The greatest `logAllowance`, as a multiple of `logMax`. */
export const LOG_ALLOWANCE_FACTOR = 16

/** The latest measurement of the process's disk, memory and CPU. */
export interface Resources {
  readonly diskFreeBytes: number
  readonly diskTotalBytes: number
  /** The reserve that the engine needs; undefined = the setting `diskReserve`. */
  readonly diskReserveBytes?: number
  readonly memoryBytes: number
  /** CPU time of all threads since the start, in milliseconds; undefined in the simulator. */
  readonly cpuMs?: number
  /** Undefined in the first seconds. */
  readonly cpuLoad?: CpuLoad | undefined
}

/** The free space on the data disk, in bytes, below which the node rejects writes. */
export function diskReserveOf(node: {
  readonly config: { readonly diskReserve: number }
  readonly resources: () => Resources
}): number {
  return node.resources().diskReserveBytes ?? node.config.diskReserve
}

/** A problem that needs an administrator's attention. `kvctl doctor` reports it. */
export interface ProcessAlarm {
  readonly kind: AlarmKind
  /** A phrase about the node: "its certificate expires in 5 days". */
  readonly text: string
}

export interface NodeEnvironment {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: SeededRandom
  readonly engine: Engine
  readonly raftLog: RaftLog
  /**
   * The bytes by which snapshot transfers may keep the log above its budget, given the limit on
   * open files. Default: the greatest allowance.
   */
  readonly logAllowance?: number
  /** How apply is divided into steps. Default: `APPLY_LIMITS`. */
  readonly applyLimits?: ApplyLimits | undefined
  /** Opens a new file without a name in the data directory, for the scan cache. */
  readonly openScratchFile: () => Promise<File>
  /** Default: those that follow from `memory`. */
  readonly scanCacheLimits?: ScanCacheLimits | undefined
  /**
   * Creates the transport to the other nodes. It must not call `handlers` or `clockReading` before
   * the node is constructed. Every outgoing frame carries a `clockReading`.
   */
  readonly connect: (handlers: NodeHandlers, clockReading: () => Timestamp) => Transport
  /** Random id of this process run. */
  readonly bootId: string
  /** Random id of the data directory. */
  readonly identity: string
  /** Increases with every start; persisted in the data directory. */
  readonly bootCounter: number
  /** The address book that this node last persisted. */
  readonly contacts: Contacts
  /** Persists the address book. Calls must not overlap. */
  readonly saveContacts: (contacts: Contacts) => Promise<void>
  /** This software's release, with the cluster versions that it supports. */
  readonly release: Release
  /**
   * Persists the cluster version, so that software that does not support it refuses to start on
   * this data directory.
   */
  readonly saveVersion: (version: ClusterVersion) => Promise<void>
  /** 32 random hexadecimal digits, new at every start. */
  readonly gatewayId: string
  /** Undefined in an insecure cluster, which has no users. */
  readonly secrets?: Secrets | undefined
  /** Undefined in an insecure cluster, and where connections are simulated. */
  readonly certificates?: Certificates | undefined
  readonly log: NodeLog
  /** The latest log lines as JSON, oldest first, without secrets or user data. Default: none. */
  readonly recentLog?: () => readonly string[]
  readonly resources: () => Resources
  /** The total time for which the event loop has waited for events, in milliseconds. Default: 0. */
  readonly idleMs?: () => number
  /** The size of the thread pool that runs log writes and engine calls. Default: 8. */
  readonly threads?: number
  /** Problems of the process itself. Default: none. */
  readonly alarms?: () => readonly ProcessAlarm[]
  /** Records a gzipped CPU profile of the process. Absent in a simulation. */
  readonly profile?: (seconds: number) => Promise<Uint8Array>
  /** Reports an unrecoverable failure: the process must exit. */
  readonly fatal: (error: unknown) => void
}
