/**
 * Liveness checks that must pass once the faults have stopped, whatever happened before. They run
 * the group instead of reasoning about its state.
 */
import assert from 'node:assert/strict'
import type { SeededRandom } from '../../../src/base/random.ts'
import { ELECTION_TICKS } from '../test-replica.ts'
import type { Operator } from './operator.ts'
import type { ReplicaGroup } from './replica-group.ts'

/** Time limit in election timeouts. Most groups need two or three. */
const TIMEOUTS_MAX = 100

/** Asserts that the remaining replicas elect a leader and commit an entry. */
export function assertProgress(group: ReplicaGroup): void {
  for (let timeouts = 0; timeouts < TIMEOUTS_MAX; timeouts++) {
    group.quiet(ELECTION_TICKS)
    const { leader } = group
    const proposed = leader?.node!.propose(Buffer.from('after'))
    if (typeof proposed !== 'object') continue
    group.observe(leader!)
    group.quiet(2)
    if (leader!.appliedIndex >= proposed.index && leader!.node!.term === proposed.term) return
  }
  const left = group.running.map(
    ({ id, node, confState }) =>
      `${id}: ${node!.role} of term ${node!.term}, commit ${node!.commit} of ${node!.lastIndex}, ` +
      `voters ${confState.voters.join()}/${confState.votersOutgoing.join()}`,
  )
  assert.fail(`no leader commits anything any more\n${left.join('\n')}`)
}

/** Asserts that the operator finishes, unless it is waiting for a lost replica. */
export function assertFinishes(group: ReplicaGroup, operator: Operator): boolean {
  for (let timeouts = 0; timeouts < TIMEOUTS_MAX && !operator.isDone; timeouts++) {
    if (operator.adding.some((id) => group.replicas[id - 1]!.node === undefined)) return false
    const { leader } = group
    if (leader !== undefined) operator.ask(leader)
    group.quiet(ELECTION_TICKS)
  }
  assert.ok(operator.isDone, 'the operator does not finish')
  return true
}

/**
 * Permanently loses at most one replica: a group must survive one loss at any time. An earlier loss
 * counts until a membership without that replica is finalized.
 */
export function loseOne(group: ReplicaGroup, random: SeededRandom): void {
  const victim = group.running[random.integer(0, group.running.length)]
  if (victim === undefined) return
  const members = group.history.membersSinceFinalized()
  if (members.has(victim.id) && [...group.lost].some((id) => members.has(id))) return
  group.lose(victim.id)
}
