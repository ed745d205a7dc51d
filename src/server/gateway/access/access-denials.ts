/** Publishes every authentication or authorization failure to listeners such as the audit log. */
import type { ErrorCode } from '../../../base/errors.ts'

export interface AccessDenial {
  /** Empty if the caller did not authenticate. */
  readonly user: string
  /** Address of the caller. */
  readonly address: string
  /**
   * The RPC name as in proto/, such as `DrainNode`; for client requests, a name such as `kv.put`.
   */
  readonly action: string
  readonly code: ErrorCode
  readonly reason: string
}

export type DenialListener = (denial: AccessDenial) => void

export class AccessDenials {
  private readonly listeners = new Set<DenialListener>()

  /** Returns a function that unsubscribes. Listeners must not throw. */
  listen(listener: DenialListener): () => void {
    this.listeners.add(listener)
    return () => this.listeners.delete(listener)
  }

  notify(denial: AccessDenial): void {
    for (const listener of this.listeners) listener(denial)
  }
}
