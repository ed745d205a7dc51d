/**
 * The follower role: accepts messages from the current leader, and forwards leader-only requests to
 * it.
 */
import { handleAppend, handleHeartbeat, handleSnapshot } from './leader-messages.ts'
import { hexId } from './describe.ts'
import { startElection } from './election.ts'
import { message, NONE, type Message } from './messages.ts'
import { forgetLead } from './roles.ts'
import type { RaftState } from './state.ts'

/** Returns false if a proposal was dropped. */
export function stepFollower(state: RaftState, incoming: Message): boolean {
  switch (incoming.type) {
    case 'MsgProp':
      return forwardProposal(state, incoming)
    case 'MsgApp':
    case 'MsgHeartbeat':
    case 'MsgSnap':
      state.electionElapsed = 0
      state.lead = incoming.from
      state.campaigns = 0
      handleLeaderMessage(state, incoming)
      return true
    case 'MsgTransferLeader':
      forwardTransfer(state, incoming)
      return true
    case 'MsgForgetLeader':
      forgetLeader(state)
      return true
    case 'MsgTimeoutNow':
      state.info(
        () =>
          `${hexId(state.id)} [term ${state.term}] received MsgTimeoutNow from ` +
          `${hexId(incoming.from)} and starts an election to get leadership.`,
      )
      // Skip pre-vote even if it is enabled: the leader itself requested this election.
      startElection(state, 'transfer')
      return true
    default:
      return true
  }
}

/** Handles an append, heartbeat or snapshot from the current leader. */
export function handleLeaderMessage(state: RaftState, incoming: Message): void {
  if (incoming.type === 'MsgApp') handleAppend(state, incoming)
  else if (incoming.type === 'MsgHeartbeat') handleHeartbeat(state, incoming)
  else handleSnapshot(state, incoming)
}

function forwardProposal(state: RaftState, incoming: Message): boolean {
  if (state.lead === NONE) {
    state.info(() => `${hexId(state.id)} no leader at term ${state.term}; dropping proposal`)
    return false
  }
  state.sendNow({ ...incoming, to: state.lead, term: 0 })
  return true
}

function forwardTransfer(state: RaftState, incoming: Message): void {
  if (state.lead === NONE) {
    state.info(
      () => `${hexId(state.id)} no leader at term ${state.term}; dropping leader transfer msg`,
    )
    return
  }
  const { from } = incoming
  state.sendNow(message('MsgTransferLeader', { from, to: state.lead, term: state.term }))
}

function forgetLeader(state: RaftState): void {
  if (state.config.readMode === 'lease') {
    // This replica has promised the leader not to elect another one.
    if (state.config.trace.wants('error')) {
      state.config.trace.emit('error', 'ignoring MsgForgetLeader due to ReadOnlyLeaseBased')
    }
    return
  }
  if (state.lead === NONE) return
  state.info(
    () => `${hexId(state.id)} forgetting leader ${hexId(state.lead)} at term ${state.term}`,
  )
  forgetLead(state)
}
