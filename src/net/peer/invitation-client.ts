/**
 * The call with which a new machine claims its certificate, before it can authenticate the server.
 */
import type { Clock } from '../../base/clock.ts'
import { ADMIN_SERVICE } from '../grpc/services.ts'
import { unverifiedCredentials } from '../grpc/tls.ts'
import { wire } from '../wire/protobuf.ts'
import { errorOfStatus } from '../wire/error-codec.ts'
import { callOnce } from './join-client.ts'

export interface InvitationClaim {
  /** Hexadecimal. */
  readonly secretHash: string
  /** Random id of the data directory, hexadecimal. */
  readonly directory: string
}

/**
 * Returns the encrypted credentials. The server is not verified; successful decryption with the
 * secret proves that they come from the cluster. Rejects with the node's `RingKvError`, or with
 * another error if no node responds.
 */
export async function takeInvitation(
  address: string,
  { secretHash, directory }: InvitationClaim,
  clock: Clock,
): Promise<Uint8Array> {
  const request = new wire.TakeInvitationRequest({
    secretHash: Buffer.from(secretHash, 'hex'),
    directory,
  })
  const dialOptions = { clock, credentials: unverifiedCredentials() }
  try {
    const { sealed } = await callOnce(address, ADMIN_SERVICE.TakeInvitation, request, dialOptions)
    return sealed
  } catch (error) {
    throw errorOfStatus(error as object) ?? error
  }
}
