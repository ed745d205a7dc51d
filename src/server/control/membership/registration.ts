/**
 * This node's registration with the placement group: builds the node's description for status
 * reports, and tracks whether the cluster accepts or rejects the node.
 */
import { FatalError } from '../../../base/errors.ts'
import { PROTOCOL, VERSION } from '../../../base/version.ts'
import type { StatusReport, NodeRejection } from '../../../net/peer/transport.ts'
import { diskReserveOf } from '../../common/context/environment.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import type { PeerHeartbeats } from '../../common/peers/peer-heartbeats.ts'
import { fatalForMember } from './rejections.ts'

/** Interval at which an unchanged rejection is logged again. */
const REPEAT_LOG_MS = 600_000

export interface RegistrationOptions extends Omit<NodeContext, 'alarms'> {
  readonly peerHeartbeats: Pick<PeerHeartbeats, 'localHealth'>
  readonly alarms: () => StatusReport['alarms']
}

export class Registration {
  private readonly options: RegistrationOptions
  private readonly startedMs: number
  private lastRejection: { readonly reason: string; readonly loggedMs: number } | undefined

  constructor(options: RegistrationOptions) {
    this.options = options
    this.startedMs = options.clock.monotonicMs()
  }

  /** The node-level part of a status report. */
  describe(): Omit<StatusReport, 'shards' | 'full'> {
    const { self, config, identity, bootId, bootCounter, clock } = this.options
    const { peerHeartbeats, resources, alarms, release, pacer } = this.options
    return {
      node: self,
      identity,
      address: config.advertise,
      httpAddress: config.http,
      labels: config.labels,
      capacity: config.capacity,
      version: VERSION,
      bootId,
      bootCounter,
      protocol: PROTOCOL,
      speaks: release.supported,
      uptimeSeconds: Math.floor((clock.monotonicMs() - this.startedMs) / 1000),
      ...resources(),
      diskReserveBytes: diskReserveOf(this.options),
      memoryLimitBytes: config.memory,
      snapshotRate: Math.ceil(pacer.snapshotRate * pacer.expectedShare),
      healthFlags: peerHeartbeats.localHealth,
      alarms: alarms(),
      mapVersion: this.options.cluster.view.version,
    }
  }

  /**
   * Why the cluster rejects this node; undefined if it accepts the node or has not responded yet.
   */
  get rejection(): string | undefined {
    return this.lastRejection?.reason
  }

  /**
   * Records the cluster's response. A temporary rejection is logged when its reason changes, and
   * then every ten minutes. A permanent one ends the process.
   */
  recordResponse(rejection: NodeRejection | undefined): void {
    const { log, clock, fatal } = this.options
    const nowMs = clock.monotonicMs()
    const before = this.lastRejection
    if (rejection === undefined) {
      this.lastRejection = undefined
      if (before !== undefined) log('info', 'the cluster now accepts this node', {})
      return
    }
    const { message: reason } = rejection
    const failure = fatalForMember(rejection)
    if (failure !== undefined) {
      fatal(failure)
      return
    }
    const isDue = before?.reason !== reason || nowMs - before.loggedMs >= REPEAT_LOG_MS
    this.lastRejection = { reason, loggedMs: isDue ? nowMs : before.loggedMs }
    if (isDue) log('error', `the cluster rejects this node: ${reason}`, {})
  }

  /** The error for a node id that is registered with another data directory. */
  foreignDirectoryError(): FatalError {
    return new FatalError(
      'data-directory-foreign',
      `node ${this.options.self} is registered with another data directory: a node that lost its disk must join as a new node`,
    )
  }
}
