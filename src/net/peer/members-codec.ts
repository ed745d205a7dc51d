/** Wire encoding of the membership change steps that placement sends to a shard's leader. */
import { nodeId, replicaId, shardId } from '../../base/ids.ts'
import { wire } from '../wire/protobuf.ts'
import type { MembersRequest } from './transport.ts'

const { MembersStep } = wire

export function encodeMembersRequest({
  shard,
  epoch,
  step,
}: MembersRequest): wire.ChangeMembersRequest.$Properties {
  const common = { shard, configEpoch: epoch.config, rangeEpoch: epoch.range }
  switch (step.kind) {
    case 'add-learner':
      return { ...common, step: MembersStep.MEMBERS_STEP_ADD_LEARNER, node: step.node }
    case 'catch-up':
      return { ...common, step: MembersStep.MEMBERS_STEP_CATCH_UP, add: step.replica }
    case 'lead': {
      const { replica: add, forBalance } = step
      return { ...common, step: MembersStep.MEMBERS_STEP_LEAD, add, forBalance }
    }
    case 'swap': {
      const { add, remove } = step
      return { ...common, step: MembersStep.MEMBERS_STEP_SWAP, add, remove }
    }
    case 'remove-learner':
      return { ...common, step: MembersStep.MEMBERS_STEP_REMOVE_LEARNER, remove: step.replica }
  }
}

/** Returns undefined if a newer node requests a step that this version does not know. */
export function decodeMembersRequest(
  request: wire.ChangeMembersRequest,
): MembersRequest | undefined {
  const step = stepOf(request)
  return (
    step && {
      shard: shardId(request.shard),
      epoch: { config: request.configEpoch, range: request.rangeEpoch },
      step,
    }
  )
}

function stepOf(request: wire.ChangeMembersRequest): MembersRequest['step'] | undefined {
  const add = replicaId(request.add)
  const remove = replicaId(request.remove)
  switch (request.step) {
    case MembersStep.MEMBERS_STEP_ADD_LEARNER:
      return { kind: 'add-learner', node: nodeId(request.node) }
    case MembersStep.MEMBERS_STEP_CATCH_UP:
      return { kind: 'catch-up', replica: add }
    case MembersStep.MEMBERS_STEP_LEAD:
      return { kind: 'lead', replica: add, forBalance: request.forBalance }
    case MembersStep.MEMBERS_STEP_SWAP:
      return { kind: 'swap', add, remove }
    case MembersStep.MEMBERS_STEP_REMOVE_LEARNER:
      return { kind: 'remove-learner', replica: remove }
    default:
      return undefined
  }
}
