/** Which keyspaces a name has belonged to. A rename, a drop or a restore can pass a name on. */
import { hasRule } from '../state/version-rules.ts'
import type { KeyspaceId, Timestamp } from '../../base/ids.ts'
import { addTo } from '../../base/maps.ts'
import type { PartitionRule } from '../../model/token.ts'
import type { DroppedKeyspace, Keyspace } from '../state/keyspaces.ts'
import type { ClusterView } from './cluster-view.ts'

/** Number of former names that each keyspace keeps. */
const FORMER_NAMES_MAX = 32

export interface FormerHolder {
  readonly id: KeyspaceId
  /** Undefined if the record of a dropped keyspace lacks it. */
  readonly partition: PartitionRule | undefined
  /** When the keyspace lost the name. */
  readonly until: Timestamp
}

export function renamedRecord(
  view: ClusterView,
  keyspace: Keyspace,
  name: string,
  at: Timestamp,
): Keyspace {
  if (!hasRule(view.clusterVersion, 'keepsFormerNames')) return { ...keyspace, name }
  const formerNames = [...(keyspace.formerNames ?? []), { name: keyspace.name, until: at }]
  return { ...keyspace, name, formerNames: formerNames.slice(-FORMER_NAMES_MAX) }
}

export function droppedRecord(
  view: ClusterView,
  keyspace: Keyspace,
  droppedAt: Timestamp,
): DroppedKeyspace {
  const { id, name, partition, formerNames } = keyspace
  if (!hasRule(view.clusterVersion, 'keepsFormerNames')) return { id, name, droppedAt }
  return { id, name, droppedAt, partition, ...(formerNames && { formerNames }) }
}

/** For each name, the keyspaces that have lost it, oldest first. One may have it again. */
export function formerHolders(view: ClusterView): Map<string, FormerHolder[]> {
  const dropped = view
    .droppedKeyspaces()
    .filter(({ wasHidden }) => wasHidden !== true)
    .map(({ id, partition, name, droppedAt, formerNames = [] }) => {
      return { id, partition, formerNames: [...formerNames, { name, until: droppedAt }] }
    })
  const byName = new Map<string, FormerHolder[]>()
  for (const { id, partition, formerNames = [] } of [...dropped, ...view.keyspaces()]) {
    for (const { name, until } of formerNames) {
      addTo(byName, name, { id, partition, until })
    }
  }
  for (const holders of byName.values()) holders.sort((a, b) => a.until - b.until)
  return byName
}
