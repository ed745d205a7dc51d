/** The nodes of a running cluster, matched with those of a topology. */
import { type AdminClient } from '../../client/api/admin/admin-client.ts'
import { withRetries } from './admin.ts'
import { hostOfAddress } from '../../base/address.ts'

export interface Member {
  readonly id: number
  /** `10.0.0.1:7400` */
  readonly address: string
  readonly host: string
  /** Whether the cluster considers the node live. */
  readonly isUp: boolean
  readonly version: string
  /** The node that is replacing it; 0 if none has joined. */
  readonly successor: number
}

/** Excludes removed nodes. */
export async function membersOf(admin: AdminClient): Promise<readonly Member[]> {
  const nodes = await withRetries(() => admin.list('nodes'))
  return nodes
    .filter(({ intent }) => intent !== 'removed')
    .map(({ id, address, liveness, version, successor }) => ({
      id: id ?? 0,
      address: address ?? '',
      host: hostOfAddress(address ?? ''),
      isUp: liveness === 'up',
      version: version ?? '',
      successor: successor ?? 0,
    }))
}
