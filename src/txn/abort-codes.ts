/** The error codes that an abort record can carry. */
import type { ErrorCode } from '../base/errors.ts'

/**
 * The codes with which a transaction can be aborted. An `Abort` records the code that the client
 * received, so that every participant gives the same response later. The log stores a code as its
 * index in this list, so only append to it.
 */
export const ABORT_CODES = [
  'RETRY',
  'CONFLICT',
  'DEADLINE',
  'TXN_TOO_LARGE',
  'TYPE_MISMATCH',
  'OVERFLOW',
  'VALUE_TOO_LARGE',
  'KEY_INVALID',
  'INVALID_ARGUMENT',
  'KEYSPACE_UNKNOWN',
  'QUOTA_EXCEEDED',
  'CLOCK_AHEAD',
  'PATCH_FAILED',
  'NOT_FOUND',
  'ALREADY_STORED',
  'RECEIPT_EXPIRED',
] as const satisfies readonly ErrorCode[]

export type AbortCode = (typeof ABORT_CODES)[number]
