/** The Admin service as another protocol of the same node calls it. */
import type { Identity } from '../grpc/caller.ts'
import type { AdminFields, AdminMethod, AdminResponse } from '../wire/admin-calls.ts'

interface LocalCaller {
  /** Already authenticated; undefined in an insecure cluster. */
  readonly identity: Identity | undefined
  readonly peer: string
  /** In milliseconds since 1970. */
  readonly deadline: number
}

export type LocalAdmin = <Name extends AdminMethod>(
  name: Name,
  request: AdminFields<Name>,
  caller: LocalCaller,
) => Promise<AdminResponse<Name>>
