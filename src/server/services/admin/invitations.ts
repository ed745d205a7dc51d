/**
 * The Admin RPCs for invitations, which let a new machine obtain its certificate with a single-use
 * join token.
 */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { timestamp } from '../../../base/ids.ts'
import { textPrefix } from '../../../base/text.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  INVITATION_MS_MAX,
  redemptionProblem,
  type Invitation,
} from '../../../placement/state/invitations.ts'
import type { Node } from '../../node/node.ts'
import { changeRules, rulesOf } from './access-rules.ts'
import { callerOf } from './guard.ts'
import { idOfInvitation } from './invitation-id.ts'

type InvitationInfo = wire.InvitationInfo.$Properties

const RETRY_AFTER_MS = 500
const SHOWN_CHARS = 40
/** Length of a SHA-256 hash. Longer input from unauthenticated callers is truncated. */
const HASH_BYTES = 32

export class Invitations {
  private readonly node: Node
  /**
   * Hashes of the invitations being redeemed. Unauthenticated callers get one proposal in flight
   * per invitation.
   */
  private readonly redeeming = new Set<string>()

  constructor(node: Node) {
    this.node = node
  }

  /** @throws RingKvError INVALID_ARGUMENT, OVERLOADED */
  async invite(request: wire.InviteNodeRequest): Promise<InvitationInfo> {
    const { node } = this
    const { hosts, lifeMs, sealed } = request
    // Throws in an insecure cluster.
    rulesOf(node)
    if (lifeMs <= 0 || lifeMs > INVITATION_MS_MAX) {
      throw invalid('the lifetime of an invitation must be positive and at most one day')
    }
    const at = node.clock.peek()
    const secretHash = hex(request.secretHash)
    const invitation = { secretHash, hosts, until: timestamp(at + Math.floor(lifeMs) * 1000) }
    const encrypted = Buffer.from(sealed).toString('base64')
    const change = { kind: 'invite', at, invitation, sealed: encrypted } as const
    await changeRules(node, change, callerOf(request)?.user)
    return infoOf({ ...invitation, takenBy: undefined })
  }

  list(): InvitationInfo[] {
    const now = this.node.clock.peek()
    return rulesOf(this.node)
      .invitations.filter(({ until }) => until > now)
      .map(infoOf)
  }

  /** @throws RingKvError NOT_FOUND, and CONFLICT if it was used */
  async withdraw(request: wire.WithdrawInvitationRequest): Promise<object> {
    const { id } = request
    const found = rulesOf(this.node).invitations.find((each) => idOf(each) === id)
    if (found === undefined) {
      throw new RingKvError('NOT_FOUND', `there is no invitation "${textPrefix(id, SHOWN_CHARS)}"`)
    }
    if (found.takenBy !== undefined) {
      throw new RingKvError(
        'CONFLICT',
        'this join token has already been used: if that was not you, revoke the certificate (kvctl cert revoke)',
      )
    }
    const change = { kind: 'withdraw-invitation', secretHash: found.secretHash } as const
    await changeRules(this.node, change, callerOf(request)?.user)
    return {}
  }

  /**
   * Open to unauthenticated callers. Only the hash of a valid invitation causes a proposal to
   * placement.
   * @throws RingKvError NOT_FOUND, also if the invitation has not reached this node yet; CONFLICT
   *   if it has expired or another data directory used it; OVERLOADED; INVALID_ARGUMENT in an
   *   insecure cluster
   */
  async redeem(
    request: wire.TakeInvitationRequest,
  ): Promise<wire.TakeInvitationResponse.$Properties> {
    const { node, redeeming } = this
    const { clock } = node
    const { access } = node.requests
    if (access.isSecure && !access.isReady) {
      throw new RingKvError(
        'NO_QUORUM',
        'this node is starting and has not loaded the join tokens yet',
      )
    }
    const { directory } = request
    const secretHash = hex(request.secretHash.subarray(0, HASH_BYTES))
    const found = rulesOf(node).invitations.find((each) => each.secretHash === secretHash)
    const problem = redemptionProblem(found, directory, clock.peek())
    if (problem !== undefined) throw new RingKvError(problem.error, problem.message)
    if (redeeming.has(secretHash)) {
      const details = { retryAfterMs: RETRY_AFTER_MS }
      throw new RingKvError(
        'OVERLOADED',
        'another request with this join token is in progress',
        details,
      )
    }
    redeeming.add(secretHash)
    try {
      const at = clock.peek()
      const change = { kind: 'take-invitation', at, secretHash, directory } as const
      const { sealed = '' } = await changeRules(node, change, undefined)
      return { sealed: Buffer.from(sealed, 'base64') }
    } finally {
      redeeming.delete(secretHash)
    }
  }
}

function infoOf(invitation: Invitation): InvitationInfo {
  const { hosts, until, takenBy } = invitation
  return { id: idOf(invitation), hosts: [...hosts], until, taken: takenBy !== undefined }
}

function idOf({ secretHash }: Invitation): string {
  return idOfInvitation(Buffer.from(secretHash, 'hex'))
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex')
}
