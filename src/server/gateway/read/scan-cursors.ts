/** Where a scan continues after a page, and what its caller is told if it cannot. */
import { RingKvError } from '../../../base/errors.ts'
import { TOKEN_END, type Key } from '../../../base/ids.ts'
import type { ScanPage, ScanPosition } from '../codec/read-codec.ts'
import { insideRange } from '../../../txn/locks.ts'

/** Byte limit of a page, and of one shard's reply. The last row may exceed it. */
export const PAGE_BYTES = 1 << 20

/** A position may move back by this fraction of the tokens without rows that precede it. */
const BLUR = 1 / 8

const EXPIRED_CURSOR =
  'the cursor has expired: start again without it, and pass the last key that you received as "after"'

/** Adds advice to the error for a key-order cursor whose snapshot is out of retention. */
export function scanError(page: ScanPage, error: RingKvError): RingKvError {
  const hasSnapshot = page.isResumed && page.cursorScope?.kind === 'scan'
  const isExpired = error.code === 'SNAPSHOT_TOO_OLD' && hasSnapshot
  return isExpired ? new RingKvError(error.code, `${EXPIRED_CURSOR} (${error.message})`) : error
}

/**
 * A ring-order scan passes keys outside its range, which its user may not be allowed to read. If a
 * page stops at such a key, this returns an equivalent position without that key or its hash.
 * @param doneTo the token of the last row returned, or at which the page began
 * @param keyBytes the maximum length of a new key. A stored one may be longer.
 */
export function positionToShow(
  page: ScanPage,
  position: ScanPosition,
  doneTo: number,
  keyBytes: number,
): ScanPosition | undefined {
  const { token, key } = position
  if (key === '' || insideRange(page, key)) return position
  const none = '' as Key
  if (token > doneTo)
    return { token: roundestIn(token - (token - doneTo) * BLUR, token), key: none }
  // The page did not get past one partition. Skip its keys below or above the range.
  if (key < page.start) return { token, key: keyBefore(page.start, Math.max(keyBytes, key.length)) }
  return token + 1 < TOKEN_END ? { token: token + 1, key: none } : undefined
}

/** The integer in (low, high] with the most trailing zero bits. */
function roundestIn(low: number, high: number): number {
  let unit = TOKEN_END
  while (high - (high % unit) <= low) unit /= 2
  return high - (high % unit)
}

/** The greatest key below `bound` among those of up to `keyBytes` bytes. */
function keyBefore(bound: Key, keyBytes: number): Key {
  const last = bound.charCodeAt(bound.length - 1)
  const rest = bound.slice(0, -1)
  return (
    last === 0 ? rest : (rest + String.fromCharCode(last - 1)).padEnd(keyBytes, '\xff')
  ) as Key
}
