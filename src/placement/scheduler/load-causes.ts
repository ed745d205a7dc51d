/** The wording of the load policy's decisions, for `kvctl shard show`. */
import { ELECTION_CAUSES, type ElectionCause } from '../../base/election-cause.ts'
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { Operator } from '../state/operator.ts'
import type { LeaderMove } from './leader-round.ts'
import type { Estimate, Verdict } from './load-splits.ts'
import type { Waiting } from './waiting.ts'

const MOVES: Record<LeaderMove['cause'], string> = {
  evict: 'which should not lead it',
  spread: 'which was short of CPU',
  gather: 'to join the other shards of its replica set',
  balance: 'to even out the leaders',
}

const ELECTIONS: Record<ElectionCause, string> = {
  timeout: 'elected after the previous leader was lost',
  transfer: 'the previous leader transferred its leadership',
  startup: 'elected after its node started',
  'new-shard': 'elected when the shard was created',
}

const VERDICTS: Record<Verdict['is'], string> = {
  'few-requests': 'no split: the shard has too few of the requests',
  'busier-shard': 'no split: a busier shard needs the idle replicas',
  changing: 'no split while the shard changes or a node is replaced',
  'no-room': 'no split: no other replica has CPU to spare',
  'not-saturated': 'no split: its quota is used up, but its event loop is not saturated',
  'hot-partition': 'no split: no token divides the requests',
  'transactions-cross': 'no split: too many transactions would cross shards',
  useful: 'the shard splits if that lasts',
  due: 'a split is due',
}

/** @param move the last transfer that placement requested to the present leader */
export function leaderText(
  report: { readonly pinned?: boolean; readonly electionCause?: string },
  move: LeaderMove | undefined,
): string {
  if (report.pinned === true) return 'an administrator chose it'
  const cause = ELECTION_CAUSES.find((each) => each === report.electionCause)
  if (move && (cause ?? 'transfer') === 'transfer')
    return `moved from node ${move.from}, ${MOVES[move.cause]}`
  return cause === undefined ? '' : ELECTIONS[cause]
}

export function verdictText(verdict: Verdict, waiting: Waiting | undefined): string {
  const figures = 'gain' in verdict ? ` ${estimateText(verdict)}` : ''
  const held =
    verdict.is === 'due' && waiting ? `, but waits: ${waiting.code} ${waiting.detail}` : ''
  return `its leader is short of CPU; ${VERDICTS[verdict.is]}${figures}${held}`.trim()
}

export function loadSplitText(leader: NodeId, estimate: Estimate): string {
  return `node ${leader} was short of CPU ${estimateText(estimate)}`
}

function estimateText({ gain, cost }: Estimate): string {
  return `(${Math.round(100 * gain)}% more capacity for ${Math.round(100 * cost)}% more work)`
}

/** The cause of each shard's latest split, as far as the operators are still retained. */
export function splitTexts(operators: readonly Operator[]): Map<ShardId, string> {
  const texts = new Map<ShardId, string>()
  for (const { shard, action, state, reason, cause = 'its size or load' } of operators) {
    if (action.kind !== 'split' || state !== 'done') continue
    const planned = reason === 'asked' ? 'an administrator asked' : 'to even out the data'
    for (const half of [shard, action.child]) texts.set(half, reason === 'size' ? cause : planned)
  }
  return texts
}
