/**
 * Classifies the cluster's rejections of this node. A permanent one ends the process, with an exit
 * code for each kind (docs/reference/errors.md); after any other, the node retries.
 */
import { FatalError, type ErrorCode, type FatalKind } from '../../../base/errors.ts'
import type { NodeRejection } from '../../../net/peer/transport.ts'

/**
 * A member cannot dial the joining node. This may be temporary, as while a DNS record propagates.
 */
export const ADDRESS_UNREACHABLE: ErrorCode = 'NOT_FOUND'

const FATAL_FOR_MEMBER: Partial<Record<ErrorCode, FatalKind>> = {
  PERMISSION_DENIED: 'node-removed',
  ALREADY_EXISTS: 'data-directory-foreign',
  CONFLICT: 'data-directory-copied',
  UNIMPLEMENTED: 'version-refused',
}
/**
 * The additional codes are permanent only for a joining node. A member can get them temporarily
 * while nodes change addresses.
 */
const FATAL_FOR_JOINING_NODE: typeof FATAL_FOR_MEMBER = {
  ...FATAL_FOR_MEMBER,
  UNAUTHENTICATED: 'cluster-foreign',
  INVALID_ARGUMENT: 'bad-configuration',
}

/** The fatal error for a member, or undefined if the rejection may be temporary. */
export function fatalForMember(rejection: NodeRejection): FatalError | undefined {
  return failure(FATAL_FOR_MEMBER[rejection.error], rejection)
}

/**
 * The fatal error for a joining node, or undefined if it may retry.
 * @param isAddressOverdue whether its address has had enough time to become reachable
 */
export function fatalForJoiningNode(
  rejection: NodeRejection,
  isAddressOverdue: boolean,
): FatalError | undefined {
  if (rejection.error === ADDRESS_UNREACHABLE && isAddressOverdue) {
    return failure('bad-configuration', rejection)
  }
  return failure(FATAL_FOR_JOINING_NODE[rejection.error], rejection)
}

function failure(kind: FatalKind | undefined, { message }: NodeRejection): FatalError | undefined {
  return kind && new FatalError(kind, `the cluster rejects this node: ${message}`)
}
