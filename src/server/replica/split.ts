/**
 * Drains a shard of prepared transactions so that its leader can propose a split. No transaction
 * may be prepared when the split is applied. The leader therefore defers new prepares for up to one
 * second and triggers recovery of old ones. It proposes the split once no locks are held and no
 * prepare is in flight. On timeout the deferred prepares proceed, and the split must be requested
 * again.
 *
 * Between proposing and applying the split, nothing else is proposed and no read is served
 * (proposals.ts, leader-reads.ts).
 */
import type { Timestamp } from '../../base/ids.ts'
import { encodeCommand } from '../../shard/entries/command-codec.ts'
import type { Command, KeyspaceShare } from '../../shard/messages/command.ts'
import { refused, type CommandCall, type Refused } from '../calls/calls.ts'
import type { LedReplica } from './led-replica.ts'
import type { Proposals } from './proposals.ts'
import { shareAbove } from './split-share.ts'

/** Maximum time for which new prepares are deferred, in milliseconds. */
const HOLD_MS = 1_000
/** While a split is waiting, prepares older than this are recovered. In microseconds. */
const LEFTOVER_MICROS = 200_000
const MILLION = 1_000_000

type SplitCommand = Extract<Command, { kind: 'split' }>

interface Waiting {
  readonly call: CommandCall
  readonly command: SplitCommand
  readonly untilMs: number
  shares: readonly KeyspaceShare[] | undefined
}

export class SplitProposal {
  private readonly replica: LedReplica
  private readonly proposals: Pick<Proposals, 'carriesPrepares' | 'submit'>
  private readonly goOn: (call: CommandCall) => void
  private waiting: Waiting | undefined
  private held: CommandCall[] = []

  /** @param retry resubmits a command that was deferred */
  constructor(
    replica: LedReplica,
    proposals: Pick<Proposals, 'carriesPrepares' | 'submit'>,
    goOn: (call: CommandCall) => void,
  ) {
    this.replica = replica
    this.proposals = proposals
    this.goOn = goOn
  }

  get isIdle(): boolean {
    return this.waiting === undefined && this.held.length === 0
  }

  /** Whether new prepares must be deferred. */
  get holdsBack(): boolean {
    return this.waiting !== undefined
  }

  ask(call: CommandCall, command: SplitCommand): void {
    if (this.waiting !== undefined) {
      call.answered(refused('OVERLOADED', 'the shard is about to be split', { retryAfterMs: 100 }))
      return
    }
    const untilMs = this.replica.environment.monotonic.monotonicMs() + HOLD_MS
    const waiting = { call, command, untilMs, shares: undefined }
    this.waiting = waiting
    this.findShares(waiting).catch(() => {
      if (this.waiting === waiting) this.giveUp('its size could not be estimated')
    })
  }

  /** Defers a prepare until the split is proposed or abandoned. */
  hold(call: CommandCall): void {
    this.held.push(call)
  }

  /** Proposes the split if the shard is drained. Call after each apply and on each tick. */
  look(): void {
    const { waiting } = this
    if (waiting === undefined) return
    const { machine, environment, shard } = this.replica
    const { monotonic, clock } = environment
    const { shares } = waiting
    if (shares !== undefined && machine.locks.isEmpty && !this.proposals.carriesPrepares) {
      this.waiting = undefined
      this.proposals.submit(withShares(waiting.call, { ...waiting.command, shares }))
      environment.wake(shard)
      // The deferred prepares queue behind the split in the open batch.
      this.letGo()
    } else if (monotonic.monotonicMs() >= waiting.untilMs) {
      this.giveUp(`${machine.locks.size} transactions hold locks`)
    } else {
      const before = (clock.peek() - LEFTOVER_MICROS) as Timestamp
      for (const record of machine.preparedRecords()) {
        if (record.prepareTimestamp < before) environment.tell({ kind: 'overdue', record })
      }
    }
  }

  /** Rejects the split and the deferred prepares. */
  end(refusal: Refused): void {
    const { waiting, held } = this
    this.waiting = undefined
    this.held = []
    waiting?.call.answered(refusal)
    for (const call of held) call.answered(refusal)
  }

  private giveUp(why: string): void {
    const { waiting } = this
    this.waiting = undefined
    waiting?.call.answered(
      refused('OVERLOADED', `the shard was not split: ${why}`, { retryAfterMs: 1_000 }),
    )
    this.letGo()
  }

  private letGo(): void {
    const calls = this.held
    this.held = []
    for (const call of calls) this.goOn(call)
  }

  /** Estimates the fraction of each keyspace that moves to the right-hand shard. */
  private async findShares(waiting: Waiting): Promise<void> {
    const { machine, environment } = this.replica
    const { segment, descriptor } = machine
    const place = { segment, range: descriptor.range }
    const shares: KeyspaceShare[] = []
    for (const use of machine.usage()) {
      const share = await shareAbove(environment.engine, place, use, waiting.command.token)
      shares.push({ keyspace: use.keyspace, millionths: Math.round(share * MILLION) })
    }
    waiting.shares = shares
    this.look()
  }
}

function withShares(call: CommandCall, command: SplitCommand): CommandCall {
  const { log, rangeEpoch, deadlineMs } = call
  return {
    command,
    bytes: encodeCommand(command),
    log,
    rangeEpoch,
    deadlineMs,
    answered: (outcome) => call.answered(outcome),
  }
}
