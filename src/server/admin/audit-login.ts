/** Records a login, over gRPC or HTTP, in the audit log. */
import type { ErrorCode } from '../../base/errors.ts'
import type { AccessDenials } from '../access/access-denials.ts'
import type { Audit } from './audit.ts'

interface Login {
  /** The name that the caller claimed. */
  readonly user: string
  readonly address: string
  readonly code: 'ok' | ErrorCode
}

/**
 * Failed logins are logged as denials, which are rate-limited, because any caller can cause many.
 */
export function auditLogin(
  audit: Audit | undefined,
  denials: AccessDenials,
  { user, address, code }: Login,
): void {
  const entry = { address, action: 'Login' }
  if (code === 'ok') audit?.write({ ...entry, subject: user, outcome: code })
  else if (code === 'OVERLOADED') {
    // Cheap to cause. Without the claimed name, the audit log aggregates them by address.
    denials.notify({ ...entry, user: '', code, reason: 'the login was rate-limited' })
  } else denials.notify({ ...entry, user, code, reason: 'the login failed' })
}
