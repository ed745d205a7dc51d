/**
 * Admission of proposals into the leader's log: commands, membership changes, and the automatic
 * change that leaves a joint membership.
 */
import { assert } from '../base/assert.ts'
import {
  decodeConfChange,
  encodeConfChange,
  LEAVE_JOINT,
  leavesJoint,
  type ConfChange,
} from './conf-change.ts'
import { describeConf, describeConfChange, hexId } from './describe.ts'
import { isJoint } from './membership.ts'
import { NONE } from './messages.ts'
import { appendOwn, broadcastAppend, type Proposal } from './replication.ts'
import type { RaftState } from './state.ts'

export type ProposalRejection = 'removed' | 'transferring' | 'uncommitted-limit'

export const EMPTY_ENTRY: Proposal = { type: 'normal', data: new Uint8Array(0) }
const LEAVE_JOINT_ENTRY: Proposal = {
  type: 'conf-change-v2',
  data: encodeConfChange(LEAVE_JOINT),
}

/** Appends proposals and sends them. Membership changes must have been checked. */
export function proposeEntries(
  state: RaftState,
  proposals: readonly Proposal[],
): ProposalRejection | undefined {
  assert(proposals.length > 0, 'an empty proposal')
  if (state.ownProgress === undefined) return 'removed'
  if (state.leadTransferee !== NONE) {
    state.debug(
      () =>
        `${hexId(state.id)} [term ${state.term}] transfer leadership to ` +
        `${hexId(state.leadTransferee)} is in progress; dropping proposal`,
    )
    return 'transferring'
  }
  const pendingBefore = state.pendingConfIndex
  const accepted = proposals.map((proposal, position) =>
    proposal.type === 'normal' ? proposal : admitConfChange(state, proposal, position),
  )
  if (!appendOwn(state, accepted)) {
    // The change is not in the log, so it must not count as pending. Otherwise the leader would
    // reject every later membership change.
    state.pendingConfIndex = pendingBefore
    return 'uncommitted-limit'
  }
  broadcastAppend(state)
  return undefined
}

/** Returns why the membership change may not be appended now, or undefined if it may. */
export function confChangeRejection(state: RaftState, change: ConfChange): string | undefined {
  const { applied } = state.log
  if (state.pendingConfIndex > applied) {
    return (
      `possible unapplied conf change at index ${state.pendingConfIndex} ` +
      `(applied to ${applied})`
    )
  }
  const leaving = leavesJoint(change)
  if (isJoint(state.conf) && !leaving) return 'must transition out of joint config first'
  if (!isJoint(state.conf) && leaving) return 'not in joint state; refusing empty conf change'
  return undefined
}

/**
 * Proposes to leave a joint membership with `autoLeave`, once the change that entered it is
 * applied.
 */
export function leaveJointIfDue(state: RaftState): void {
  if (!state.conf.autoLeave || !state.isLeader) return
  if (state.log.applied < state.pendingConfIndex) return
  if (proposeEntries(state, [LEAVE_JOINT_ENTRY]) !== undefined) return
  state.info(
    () => `initiating automatic transition out of joint configuration ${describeConf(state.conf)}`,
  )
}

/**
 * A rejected change becomes an empty entry, so that the surrounding proposals keep their indexes.
 */
function admitConfChange(state: RaftState, proposal: Proposal, position: number): Proposal {
  const change = decodeConfChange(proposal.data)
  if (!state.config.disableConfChangeValidation) {
    const rejection = confChangeRejection(state, change)
    if (rejection !== undefined) {
      state.info(
        () =>
          `${hexId(state.id)} ignoring conf change ${describeConfChange(change)} ` +
          `at config ${describeConf(state.conf)}: ${rejection}`,
      )
      return EMPTY_ENTRY
    }
  }
  state.pendingConfIndex = state.log.lastIndex + 1 + position
  return proposal
}
