/**
 * Drains a shard of prepared transactions so that its leader can propose a split. No transaction
 * may be prepared when the split is applied. The leader therefore defers new prepares for up to one
 * second and triggers recovery of old ones. It proposes the split once no locks are held and no
 * prepare is in flight. On timeout the deferred prepares proceed, and the split must be requested
 * again.
 *
 * Meanwhile the leader estimates which fraction ("share") of each keyspace moves to the right-hand
 * shard. The split command carries these estimates, so that every replica divides its key and byte
 * counts identically without scanning.
 *
 * Between proposing and applying the split, nothing else is proposed and no read is served
 * (proposals.ts, leader-reads.ts).
 */
import type { Timestamp } from '../../../base/ids.ts'
import { encodeCommand } from '../../../shard/entries/command-codec.ts'
import type { CommandOf, KeyspaceShare } from '../../../shard/messages/command.ts'
import { rejected, type CommandCall, type CallRejection } from '../../common/calls/calls.ts'
import type { ReplicaContext } from './replica-context.ts'
import type { Proposals } from './proposals.ts'
import { rowShareAbove, shareAbove } from './split-share.ts'

/** Maximum time for which new prepares are deferred, in milliseconds. */
const DRAIN_TIMEOUT_MS = 1_000
/** While a split is waiting, prepares older than this are recovered. In microseconds. */
const OVERDUE_PREPARE_MICROS = 200_000
const MILLION = 1_000_000

type SplitCommand = CommandOf<'split'>

interface PendingSplit {
  readonly call: CommandCall
  readonly command: SplitCommand
  /** Monotonic time at which the split is abandoned, in milliseconds. */
  readonly untilMs: number
  shares: readonly KeyspaceShare[] | undefined
}

export class SplitProposal {
  private readonly replica: ReplicaContext
  private readonly proposals: Pick<Proposals, 'hasPendingPrepares' | 'submit'>
  private readonly retry: (call: CommandCall) => void
  private pending: PendingSplit | undefined
  private deferred: CommandCall[] = []

  /** @param retry resubmits a command that was deferred */
  constructor(
    replica: ReplicaContext,
    proposals: Pick<Proposals, 'hasPendingPrepares' | 'submit'>,
    retry: (call: CommandCall) => void,
  ) {
    this.replica = replica
    this.proposals = proposals
    this.retry = retry
  }

  get isIdle(): boolean {
    return this.pending === undefined && this.deferred.length === 0
  }

  /** Whether new prepares must be deferred. */
  get defersPrepares(): boolean {
    return this.pending !== undefined
  }

  /** Starts draining the shard for a split. Only one split can be pending. */
  request(call: CommandCall, command: SplitCommand): void {
    if (this.pending !== undefined) {
      call.onOutcome(
        rejected('OVERLOADED', 'the shard is about to be split', { retryAfterMs: 100 }),
      )
      return
    }
    const untilMs = this.replica.environment.monotonic.monotonicMs() + DRAIN_TIMEOUT_MS
    const pending = { call, command, untilMs, shares: undefined }
    this.pending = pending
    this.estimateShares(pending).catch(() => {
      if (this.pending === pending) this.abandon('its size could not be estimated')
    })
  }

  /** Defers a prepare until the split is proposed or abandoned. */
  defer(call: CommandCall): void {
    this.deferred.push(call)
  }

  /** Proposes the split if the shard is drained. Call after each apply and on each tick. */
  tryPropose(): void {
    const { pending } = this
    if (pending === undefined) return
    const { machine, environment, shard } = this.replica
    const { monotonic, clock } = environment
    const { shares } = pending
    if (shares !== undefined && machine.locks.isEmpty && !this.proposals.hasPendingPrepares) {
      this.pending = undefined
      this.proposals.submit(withShares(pending.call, { ...pending.command, shares }))
      environment.wake(shard)
      // The deferred prepares queue behind the split in the open batch.
      this.resumeDeferred()
    } else if (monotonic.monotonicMs() >= pending.untilMs) {
      this.abandon(delayReason(machine.locks.size, this.proposals.hasPendingPrepares))
    } else {
      const overdueBefore = (clock.peek() - OVERDUE_PREPARE_MICROS) as Timestamp
      for (const record of machine.preparedRecords()) {
        if (record.prepareTimestamp < overdueBefore) environment.emit({ kind: 'overdue', record })
      }
    }
  }

  /** Rejects the split and the deferred prepares. */
  rejectAll(rejection: CallRejection): void {
    const { pending, deferred } = this
    this.pending = undefined
    this.deferred = []
    pending?.call.onOutcome(rejection)
    for (const call of deferred) call.onOutcome(rejection)
  }

  private abandon(reason: string): void {
    const { pending } = this
    this.pending = undefined
    pending?.call.onOutcome(
      rejected('OVERLOADED', `the shard was not split: ${reason}`, { retryAfterMs: 1_000 }),
    )
    this.resumeDeferred()
  }

  private resumeDeferred(): void {
    const calls = this.deferred
    this.deferred = []
    for (const call of calls) this.retry(call)
  }

  /** Estimates the fraction of each keyspace that moves to the right-hand shard. */
  private async estimateShares(pending: PendingSplit): Promise<void> {
    const { machine, environment } = this.replica
    const { segment, descriptor } = machine
    const extent = { segment, range: descriptor.range }
    const { engine } = environment
    const { token } = pending.command
    const shares: KeyspaceShare[] = []
    for (const usage of machine.usage()) {
      const add = (share: number | undefined): void => {
        if (share !== undefined)
          shares.push({ keyspace: usage.keyspace, millionths: Math.round(share * MILLION) })
      }
      if (usage.historyBytes > 0) add(await rowShareAbove(engine, extent, 'history', usage, token))
      add(await shareAbove(engine, extent, usage, token))
    }
    pending.shares = shares
    this.tryPropose()
  }
}

function withShares(call: CommandCall, command: SplitCommand): CommandCall {
  const { mustLog, rangeEpoch, mapVersion, deadlineMs } = call
  return {
    command,
    bytes: encodeCommand(command),
    mustLog,
    rangeEpoch,
    mapVersion,
    deadlineMs,
    onOutcome: (outcome) => call.onOutcome(outcome),
  }
}

/** Why a split could not be proposed before its deadline. */
function delayReason(lockHolders: number, hasPendingPrepares: boolean): string {
  if (lockHolders === 1) return '1 transaction holds locks'
  if (lockHolders > 1) return `${lockHolders} transactions hold locks`
  return hasPendingPrepares
    ? 'transactions are still being prepared'
    : 'the sizes of the two halves have not been estimated yet'
}
