/**
 * Limits how many cross-shard one-shot transactions a gateway runs at once. Each holds locks or
 * reservations across round trips, so thousands that start together, as after a stall, abort and
 * wait for each other until none finishes in time.
 */
import type { GatewayContext } from '../shared/context.ts'
import { isSingleShard } from '../shared/shard-fragments.ts'
import { Turns } from '../../flow/scheduling/turns.ts'
import type { TransactionCall } from './transaction-call.ts'

const RUNNING_MAX = 128
/** A turn ends after this many milliseconds, since its transaction may wait for a leader. */
const TURN_MS_MAX = 1_000

export class OneShotTurns {
  private readonly context: GatewayContext
  private readonly turns: Turns<'all'>

  constructor(context: GatewayContext) {
    this.context = context
    this.turns = new Turns(context.waitOptions('oneShots'), RUNNING_MAX, { turnMsMax: TURN_MS_MAX })
  }

  /** Calls `start` in the transaction's turn, or fails it with `OVERLOADED`. */
  whenDue(peer: string, call: TransactionCall, start: () => void): void {
    const { shards } = this.context
    const { tokens } = call.request
    if (isSingleShard(shards, tokens)) {
      start()
      return
    }
    const turn = this.turns.turnOf('all')
    turn.wait(peer, call, (refusal) => {
      if (refusal !== undefined) {
        call.fail(refusal)
        return
      }
      call.endTurn = () => turn.end()
      call.resume(start)
    })
  }
}
