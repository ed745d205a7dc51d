/**
 * This node's client of the placement group. It sends commands and queries to the placement leader,
 * local or remote, and retries during an election. A command's reply comes from the leader, but its
 * effect reaches this node's cluster map slightly later; `waitForMap` waits for that.
 */
import { RingKvError } from '../../../base/errors.ts'
import type { NodeId } from '../../../base/ids.ts'
import { inTime, sleep } from '../../../base/sleep.ts'
import { CallFailed, CallNotSent, RejectedByPeer } from '../../../net/peer/transport.ts'
import {
  decodeReply,
  encodeCommand,
  type PlacementCommand,
  type PlacementReply,
} from '../../../placement/commands/command.ts'
import { decodeWork, type PlacementWork } from '../../../placement/scheduler/placement-work.ts'
import type { FetchedReports } from '../../common/cluster/fetched-reports.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import type { PlacementService } from './placement-service.ts'
import type { Peers } from '../../common/peers/peers.ts'
import type { Store } from '../../store/lifecycle/store.ts'

/** How long a request waits for the placement group to elect a leader. */
const LEADER_WAIT_MS = 2_000
/** After this long without a reachable leader, the link is suspected, and other members relay. */
const RELAY_AFTER_MS = 1_000
const RETRY_MS = 50
/** Timeout for fetching the node and shard reports from the placement leader. */
const REPORTS_TIMEOUT_MS = 1_000

export interface PlacementClientOptions extends NodeContext {
  /** The nodes that hold the placement group; empty if none is known. */
  readonly members: () => readonly NodeId[]
  readonly store: Store
  readonly service: PlacementService
  /** The placement leader according to the response to the last status report. */
  readonly lastLeader: () => NodeId | undefined
  readonly peers: Pick<Peers, 'canSend'>
}

export class PlacementClient {
  private readonly options: PlacementClientOptions
  private closed = false
  private relays = 0

  constructor(options: PlacementClientOptions) {
    this.options = options
  }

  /** The placement leader, as far as this node knows. */
  get leader(): NodeId | undefined {
    const { store, lastLeader } = this.options
    return store.placement?.leaderNode ?? lastLeader()
  }

  /** Makes requests that are waiting for a leader fail at their next attempt. */
  close(): void {
    this.closed = true
  }

  /**
   * Proposes a command at the placement leader, waiting for an election if there is no leader.
   * @throws RingKvError NO_QUORUM if no leader accepted the command; OUTCOME_UNKNOWN if it was sent
   *   and no response arrived
   */
  propose(command: PlacementCommand): Promise<PlacementReply> {
    const { clock } = this.options
    const relayFromMs = clock.monotonicMs() + RELAY_AFTER_MS
    return this.retryUntilLeader(() => this.tryOnce(command, clock.monotonicMs() >= relayFromMs))
  }

  /**
   * Placement's pending, running and recently finished tasks and operators.
   * @throws RingKvError NO_QUORUM; INTERNAL if the leader cannot list them
   */
  async work(): Promise<PlacementWork> {
    const { self, service, transport } = this.options
    return this.retryUntilLeader(async () => {
      const local = service.work()
      const { leader } = this
      if (!local.notLeader) return decodeWork(local.reply)
      if (leader === undefined || leader === self) return undefined
      const response = await transport.call(leader, 'work').catch((error: unknown) => {
        const failure = failureOf(leader, error)
        if (failure !== undefined) throw failure
        return local
      })
      return response.notLeader ? undefined : decodeWork(response.reply)
    })
  }

  /** Retries until `attempt` returns a result, for as long as an election may take. */
  private async retryUntilLeader<Result>(
    attempt: () => Promise<Result | undefined>,
  ): Promise<Result> {
    const { clock, scheduler } = this.options
    const untilMs = clock.monotonicMs() + LEADER_WAIT_MS
    for (;;) {
      const response = await attempt()
      if (response !== undefined) return response
      if (this.closed || clock.monotonicMs() >= untilMs) throw noLeader()
      await sleep(scheduler, RETRY_MS)
    }
  }

  /** Returns undefined if the command was certainly not logged, because no leader was reached. */
  private async tryOnce(
    command: PlacementCommand,
    mayRelay: boolean,
  ): Promise<PlacementReply | undefined> {
    const { store, transport } = this.options
    const { placement } = store
    if (placement?.serving === true) {
      const reply = await placement.propose(command)
      if (reply !== undefined) return reply
    }
    const { leader } = this
    const target = this.targetOf(leader, mayRelay)
    if (target === undefined) return undefined
    const response = await transport
      .call(target, 'proposePlacement', encodeCommand(command))
      .catch((error: unknown) => {
        if (error instanceof CallNotSent) return undefined
        if (error instanceof RejectedByPeer) throw rejectedBy(target, error)
        const cause =
          error instanceof CallFailed
            ? `node ${target} failed to handle the command: ${error.message}`
            : `node ${leader ?? target}, the placement leader, did not respond`
        throw unknownOutcome(cause)
      })
    return response === undefined || response.notLeader ? undefined : decodeReply(response.reply)
  }

  /** Sending to an unreachable node would leave the outcome unknown, so none is chosen. */
  private targetOf(leader: NodeId | undefined, mayRelay: boolean): NodeId | undefined {
    const { self, members, peers } = this.options
    const isUsable = (node: NodeId): boolean => node !== self && peers.canSend(node, 'call')
    if (leader !== undefined && isUsable(leader)) return leader
    if (mayRelay) {
      const usable = members().filter(isUsable)
      return usable[this.relays++ % usable.length]
    }
    return leader === undefined ? members().slice(0, 1).find(isUsable) : undefined
  }

  /** Resolves when a change of the cluster map makes `condition` true, or after `withinMs`. */
  waitForMap(condition: () => boolean, withinMs: number): Promise<void> {
    if (condition()) return Promise.resolve()
    const { cluster, scheduler } = this.options
    return new Promise((resolve) => {
      const done = (): void => {
        stop()
        timer.cancel()
        resolve()
      }
      const stop = cluster.onChange(() => {
        if (condition()) done()
      })
      const timer = scheduler.after(withinMs, done)
    })
  }

  /**
   * The latest node and shard reports at the placement leader. If it does not send them in time,
   * the result is empty and has `notLeader` set.
   */
  async reports(): Promise<FetchedReports> {
    const { self, service, transport, scheduler } = this.options
    const local = service.reports()
    const { leader } = this
    if (!local.notLeader || leader === undefined || leader === self) return local
    const remote = transport
      .call(leader, 'reports')
      .catch((error: unknown) => ({ ...local, failure: failureOf(leader, error) }))
    return (await inTime(scheduler, REPORTS_TIMEOUT_MS, remote)) ?? local
  }
}

function noLeader(): RingKvError {
  return new RingKvError(
    'NO_QUORUM',
    'the placement group has no reachable leader; try again in a moment',
  )
}

/** The error with which the leader has responded to a query; undefined = it did not respond. */
function failureOf(leader: NodeId, error: unknown): RingKvError | undefined {
  if (error instanceof RejectedByPeer) return rejectedBy(leader, error)
  if (!(error instanceof CallFailed)) return undefined
  const message = `node ${leader}, the placement leader, responded with an error: ${error.message}`
  return new RingKvError('INTERNAL', message)
}

/** The code invites a retry, which succeeds once this node has a valid certificate or address. */
function rejectedBy(node: NodeId, { message }: RejectedByPeer): RingKvError {
  return new RingKvError('NO_QUORUM', `node ${node} rejects the calls of this node: ${message}`)
}

/** The leader may have logged the command, or may still receive it. */
function unknownOutcome(cause: string): RingKvError {
  return new RingKvError(
    'OUTCOME_UNKNOWN',
    `${cause}. The change may still happen: check before you repeat it`,
  )
}
