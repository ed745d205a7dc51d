/** Refusals that do not pass: the process ends, with a code for each kind (docs/ERRORS.md). */
import { FatalError, type ErrorCode, type FatalKind } from '../../base/errors.ts'
import type { NodeRefusal } from '../../net/peer/transport.ts'

/** A member cannot dial the address of a joining node. That may pass: a DNS record can be late. */
export const ADDRESS_UNREACHABLE: ErrorCode = 'NOT_FOUND'

const FINAL: Partial<Record<ErrorCode, FatalKind>> = {
  PERMISSION_DENIED: 'node-removed',
  ALREADY_EXISTS: 'data-directory-foreign',
  CONFLICT: 'data-directory-copied',
  UNIMPLEMENTED: 'version-refused',
}
/** Wrong for a node that joins. A member may meet them for a while, when nodes move. */
const FINAL_TO_NEWCOMERS: typeof FINAL = {
  ...FINAL,
  UNAUTHENTICATED: 'cluster-foreign',
  INVALID_ARGUMENT: 'bad-configuration',
}

/** Why a member must end; undefined = the refusal may pass. */
export function finalForMember(refusal: NodeRefusal): FatalError | undefined {
  return failure(FINAL[refusal.error], refusal)
}

/**
 * Why a node that joins must end; undefined = it may ask again.
 * @param isAddressOverdue its address has had enough time to become reachable
 */
export function finalForNewcomer(
  refusal: NodeRefusal,
  isAddressOverdue: boolean,
): FatalError | undefined {
  if (refusal.error === ADDRESS_UNREACHABLE && isAddressOverdue) {
    return failure('bad-configuration', refusal)
  }
  return failure(FINAL_TO_NEWCOMERS[refusal.error], refusal)
}

function failure(kind: FatalKind | undefined, { message }: NodeRefusal): FatalError | undefined {
  return kind && new FatalError(kind, `the cluster does not take this node: ${message}`)
}
