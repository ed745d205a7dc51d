/**
 * Locates keys in the keyspaces that had their keyspace's name before. A token depends on the
 * keyspace id, so once a name has passed on, a retry is routed to another shard than the one that
 * recorded the outcome of its first attempt.
 */
import type { Key, KeyspaceId, OperationId, Token } from '../../../base/ids.ts'
import { EXPIRY_MICROS_MAX } from '../../../base/operation-ids.ts'
import { tokenOf } from '../../../model/token.ts'
import type { KeyspaceRef } from '../../../net/wire/request-context.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'
import { formerHolders, type FormerHolder } from '../../../placement/map/name-history.ts'

/** Allowance for a gateway that learned of a change late, in microseconds. */
const MAP_LAG_MICROS = 60_000_000

/** Where a key is stored in one keyspace. */
export interface KeyLocation {
  readonly keyspace: KeyspaceId
  readonly token: Token
}

export class FormerKeyspaces {
  private readonly view: ClusterView
  private byName = new Map<string, FormerHolder[]>()
  /** The version of the view that `byName` was built from. */
  private version = 0

  constructor(view: ClusterView) {
    this.view = view
  }

  /** The keyspaces, besides the current one, that the operation may have reached by this name. */
  named(name: string, { expiry }: OperationId): KeyspaceRef[] {
    const { view } = this
    if (this.version !== view.version) {
      this.byName = formerHolders(view)
      this.version = view.version
    }
    // No gateway accepts an id earlier than its maximum lifetime before its expiry.
    const since = expiry - EXPIRY_MICROS_MAX - MAP_LAG_MICROS
    const current = view.keyspaceNamed(name)
    return (this.byName.get(name) ?? []).flatMap(({ id, until, partition = current?.partition }) =>
      until < since || id === current?.id || partition === undefined ? [] : [{ id, partition }],
    )
  }
}

export function locationsIn(keyspaces: readonly KeyspaceRef[], key: Key): KeyLocation[] {
  return keyspaces.map(({ id, partition }) => ({
    keyspace: id,
    token: tokenOf(id, key, partition),
  }))
}
