/**
 * The public id of an invitation is a short prefix of its hash, which is not enough to redeem it.
 */
const ID_BYTES = 6

export function idOfInvitation(secretHash: Uint8Array): string {
  return Buffer.from(secretHash.subarray(0, ID_BYTES)).toString('hex')
}
