/**
 * What a node gets from outside. A process gives it real time, disks and sockets; the simulator
 * gives it its own, and runs the same node.
 */
import type { Clock, Scheduler } from '../../base/clock.ts'
import type { Contacts } from '../../base/contacts.ts'
import type { Timestamp } from '../../base/ids.ts'
import type { ClusterVersion, Release } from '../../base/release.ts'
import type { SeededRandom } from '../../base/random.ts'
import type { AlarmKind } from '../../net/peer/check-codec.ts'
import type { NodeHandlers, Transport } from '../../net/peer/transport.ts'
import type { Secrets } from '../../security/secrets.ts'
import type { Engine } from '../../storage/engine.ts'
import type { RaftLog } from '../../storage/raft-log.ts'
import type { Certificates } from '../access/certificates.ts'

export type NodeLog = (
  level: 'debug' | 'info' | 'warn' | 'error',
  message: string,
  fields?: Record<string, unknown>,
) => void

/** What the process has and how it does, as last measured. */
export interface Resources {
  readonly diskFreeBytes: number
  readonly diskTotalBytes: number
  readonly memoryBytes: number
  /** Of the machine, which other nodes may use as well; 0 = not known. */
  readonly processors: number
}

/** Something that administrators must look after; `kvctl doctor` names it. */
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
   * Makes the transport to the other nodes. It may call `handlers` and `clockReading` only after
   * the node was made. Every frame carries a `clockReading`.
   */
  readonly connect: (handlers: NodeHandlers, clockReading: () => Timestamp) => Transport
  /** Random, new at every start. */
  readonly bootId: string
  /** Names the data directory. */
  readonly identity: string
  /** Rises with every start; kept in the data directory. */
  readonly bootCounter: number
  /** Where the other nodes were when this node last kept it. */
  readonly contacts: Contacts
  /** Keeps them durably. One call at a time. */
  readonly keepContacts: (contacts: Contacts) => Promise<void>
  /** What this software speaks. */
  readonly release: Release
  /** Keeps the cluster's version durably: software that does not speak it then does not start. */
  readonly keepVersion: (version: ClusterVersion) => Promise<void>
  /** 32 random hexadecimal digits, new at every start. */
  readonly gatewayId: string
  /** Undefined in an insecure cluster, which has no users. */
  readonly secrets?: Secrets | undefined
  /** Undefined in an insecure cluster, and where connections are simulated. */
  readonly certificates?: Certificates | undefined
  readonly log: NodeLog
  readonly resources: () => Resources
  /** What is wrong with the process itself. Default: nothing. */
  readonly alarms?: () => readonly ProcessAlarm[]
  /** The environment failed: the process must end. */
  readonly fatal: (error: unknown) => void
}
