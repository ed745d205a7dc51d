/**
 * Models the placement operator. It asks the current leader for the next step of a replacement, and
 * destroys removed replicas once a leader shows the new membership as finalized. It knows only what
 * leaders have applied.
 */
import type { ReplicaId } from '../../../src/base/ids.ts'
import {
  encodeConfChange,
  message,
  type ConfChange,
  type ConfChangeSingle,
  type RawNode,
} from '../../../src/raft/index.ts'
import { isJoint, isVoter } from '../../../src/raft/membership.ts'
import type { SimReplica } from '../sim-replica.ts'
import { ANY_EPOCH, finalizeEntry } from './group-history.ts'
import type { ReplicaGroup } from './replica-group.ts'

/** One operator: adds replicas, removes replicas, or does both in one change. */
export interface Replacement {
  readonly add: readonly ReplicaId[]
  readonly remove: readonly ReplicaId[]
}

const NO_BYTES = new Uint8Array(0)
/** A learner that is at most this many entries behind may be promoted. */
const CAUGHT_UP = 3

export class Operator {
  private readonly group: ReplicaGroup
  private readonly plan: Replacement[]
  /** The epoch of the newest membership seen finalized. Leaders with an older one are ignored. */
  private epoch = 0

  constructor(group: ReplicaGroup, plan: readonly Replacement[]) {
    this.group = group
    this.plan = [...plan]
  }

  get isDone(): boolean {
    return this.plan.length === 0
  }

  /** The replicas that the current replacement adds. */
  get adding(): readonly ReplicaId[] {
    return this.plan[0]?.add ?? []
  }

  /** Takes the next step on `leader`, which considers itself the leader. */
  ask(leader: SimReplica): void {
    const next = this.plan[0]
    const node = leader.node!
    const { broken, history } = this.group
    const { epoch } = history.configurationAt(leader.appliedIndex)
    if (next === undefined || epoch < this.epoch) return
    if (!node.committedInTerm && broken !== 'change-before-own-entry') return
    const { confState } = leader
    if (isJoint(confState)) {
      // The entry that leaves the joint membership is already in the log.
      if (broken === 'settled-early') node.propose(finalizeEntry(ANY_EPOCH))
    } else if (!this.propose(leader, next)) {
      if (!this.isFinalized(leader)) node.propose(finalizeEntry(epoch))
      else this.finish(next, epoch)
    }
    this.group.observe(leader)
  }

  /** Returns false if the membership already matches the target. */
  private propose(leader: SimReplica, { add, remove }: Replacement): boolean {
    const node = leader.node!
    const { confState } = leader
    const { voters, learners } = confState
    const leaving = remove.filter((id) => isVoter(confState, id))
    const coming = add.filter((id) => !isVoter(confState, id))
    if (leaving.length + coming.length === 0) return false
    const unknown = coming.find((id) => !learners.includes(id))
    if (unknown !== undefined) {
      this.change(leader, [{ kind: 'add-learner', id: unknown }])
    } else if (coming.some((id) => !hasCaughtUp(node, id))) {
      // The learners are still catching up.
    } else if (leaving.includes(leader.id)) {
      const transferees = voters.filter((id) => !remove.includes(id))
      const matchOf = (id: ReplicaId) => node.progress.get(id)!.match
      node.transferLeader(transferees.sort((a, b) => matchOf(b) - matchOf(a))[0]!)
    } else {
      this.change(leader, [
        ...coming.map((id) => ({ kind: 'add-voter', id }) as const),
        ...leaving.map((id) => ({ kind: 'remove', id }) as const),
      ])
    }
    return true
  }

  private change({ id, node }: SimReplica, changes: readonly ConfChangeSingle[]): void {
    const whole: ConfChange = { transition: 'auto', changes, context: NO_BYTES }
    if (this.group.broken === 'change-upon-change') {
      for (const each of changes) node!.proposeConfChange({ ...whole, changes: [each] })
    } else if (this.group.broken === 'change-before-own-entry') {
      // `proposeConfChange` would reject such a change.
      const data = encodeConfChange(whole)
      const entries = [{ type: 'conf-change-v2', data, term: 0, index: 0 }] as const
      node!.step(message('MsgProp', { from: id, to: id, entries }), this.group.nowMs)
    } else {
      node!.proposeConfChange(whole)
    }
  }

  private isFinalized({ appliedIndex }: SimReplica): boolean {
    const { broken, history } = this.group
    if (broken === 'destroyed-unsettled') return true
    return history.isFinalizedAt(appliedIndex)
  }

  private finish({ remove }: Replacement, epoch: number): void {
    this.epoch = epoch
    for (const id of remove) this.group.destroy(id)
    this.plan.shift()
  }
}

/** Whether the learner has responded and is nearly up to date. */
function hasCaughtUp({ progress, lastIndex }: RawNode, learner: ReplicaId): boolean {
  const { match } = progress.get(learner)!
  return match > 0 && match >= lastIndex - CAUGHT_UP
}
