/**
 * Checks whether two replicas could be elected by disjoint majorities, in which case one majority
 * could lose what the other commits. The check finds the possibility even if it does not occur in
 * the run, so a few runs cover many cases.
 */
import { allVoters } from '../../../src/raft/membership.ts'
import type { ConfState } from '../../../src/raft/index.ts'

export interface Contender {
  readonly id: number
  /** The membership under which it would campaign. */
  readonly confState: ConfState
  /** The term of the last entry in its log. */
  readonly lastTerm: number
  readonly lastIndex: number
}

/** The last log position of replica `id`, which decides its vote. */
export interface LogEnd {
  readonly id: number
  readonly lastTerm: number
  readonly lastIndex: number
}

/**
 * The sets of voters with which a contender could win. A set is a bitmask indexed by replica id.
 */
interface Winner {
  readonly contender: Contender
  readonly bySet: readonly boolean[]
}

/** Describes two contenders that disjoint majorities of `voters` could elect, if there are any. */
export function disjointMajorities(
  contenders: readonly Contender[],
  voters: readonly LogEnd[],
): string | undefined {
  if (new Set(contenders.map(({ confState }) => confState)).size < 2) return undefined
  const all = setOf(voters.map(({ id }) => id))
  const winners = contenders
    .filter(({ id, confState }) => allVoters(confState).some((voter) => voter === id))
    .map((contender) => ({ contender, bySet: winningSets(contender, voters, all) }))
  for (const [at, one] of winners.entries()) {
    for (const other of winners.slice(at + 1)) {
      const set = disjointSet(one, other, all)
      if (set === undefined) continue
      return (
        `${one.contender.id} could be elected by ${membersOf(set)}, ` +
        `and ${other.contender.id} by ${membersOf(all & ~set)}`
      )
    }
  }
  return undefined
}

/** Whether the contender would win if all `voters` responded. */
export function isElectable(contender: Contender, voters: readonly LogEnd[]): boolean {
  return (
    allVoters(contender.confState).some((voter) => voter === contender.id) &&
    wins(contender, electorateOf(contender, voters))
  )
}

function disjointSet(one: Winner, other: Winner, all: number): number | undefined {
  if (one.contender.confState === other.contender.confState) return undefined
  const found = one.bySet.findIndex((wins, set) => wins && other.bySet[all & ~set] === true)
  return found < 0 ? undefined : found
}

function winningSets(contender: Contender, voters: readonly LogEnd[], all: number): boolean[] {
  const electorate = electorateOf(contender, voters)
  return Array.from({ length: all + 1 }, (_, set) => {
    if ((set & ~all) !== 0 || (set & (1 << contender.id)) === 0) return false
    return wins(contender, set & electorate)
  })
}

/**
 * The replicas whose logs allow them to vote for the contender, whether or not they consider
 * themselves voters.
 */
function electorateOf({ lastTerm, lastIndex }: Contender, voters: readonly LogEnd[]): number {
  const granting = voters.filter(
    (voter) =>
      lastTerm > voter.lastTerm || (lastTerm === voter.lastTerm && lastIndex >= voter.lastIndex),
  )
  return setOf(granting.map(({ id }) => id))
}

function wins({ confState }: Contender, granted: number): boolean {
  return (
    hasMajority(granted, setOf(confState.voters)) &&
    hasMajority(granted, setOf(confState.votersOutgoing))
  )
}

function hasMajority(set: number, half: number): boolean {
  return half === 0 || 2 * sizeOf(set & half) > sizeOf(half)
}

function setOf(ids: readonly number[]): number {
  return ids.reduce((set, id) => set | (1 << id), 0)
}

function sizeOf(set: number): number {
  let size = 0
  for (let remaining = set; remaining !== 0; remaining &= remaining - 1) size++
  return size
}

function membersOf(set: number): string {
  const ids = Array.from({ length: 32 }, (_, id) => id).filter((id) => (set & (1 << id)) !== 0)
  return ids.join(', ')
}
