/** Finds what prevents a planned restore, and what the operator should know before it starts. */
import type { ClusterFacts } from '../../client/api/admin/backup-client.ts'
import { HIDDEN_KEYSPACES_MAX } from '../../model/backup-metadata.ts'
import { describeTime } from '../../versions/describe.ts'
import { RECEIPTS_SINCE, storedBytesOf } from '../repository/manifest.ts'
import type { Import } from './imports.ts'
import { filesOfSource } from './moment.ts'
import type { PlannedKeyspace, RestorePlan, RestoreRequest, Target } from './plan-types.ts'

/** Every cluster has the keyspace `default`, so that name conflicts only if it has keys. */
export async function nameConflicts(
  target: Target,
  keyspaces: readonly PlannedKeyspace[],
): Promise<string[]> {
  const obstacles: string[] = []
  for (const { name, replacedName } of keyspaces) {
    if (replacedName === undefined || (name === 'default' && (await target.isDefaultEmpty())))
      continue
    obstacles.push(
      `keyspace ${name} exists; swap it with --replace, or restore beside it with --keyspace and --into`,
    )
  }
  return obstacles
}

type Draft = Omit<RestorePlan, 'obstacles' | 'warnings'>

export function obstaclesOf(
  { moment, keyspaces, now }: Draft,
  request: RestoreRequest,
  facts: ClusterFacts,
): string[] {
  const obstacles: string[] = []
  if (moment.at > now) {
    obstacles.push(
      `the moment is later than the time of this cluster, ${describeTime(now)}; check the clocks`,
    )
  }
  if (keyspaces.length === 0)
    obstacles.push('the repository has no keyspace at this moment; choose an earlier one with --at')
  const added = keyspaces.filter(({ isResumed }) => !isResumed)
  if (keyspaces.length > HIDDEN_KEYSPACES_MAX) {
    obstacles.push(
      `one restore takes at most ${HIDDEN_KEYSPACES_MAX} keyspaces, not ${keyspaces.length}; restore them in parts with --keyspace, each with --at ${describeTime(moment.at)}`,
    )
  } else if (facts.imports.length + added.length > HIDDEN_KEYSPACES_MAX) {
    obstacles.push(
      `this and the unfinished restores have more than ${HIDDEN_KEYSPACES_MAX} keyspaces; finish those first, or discard them with "kvctl restore --abort"`,
    )
  }
  const hasReceipts = keyspaces.some(({ source }) => filesOfSource(source.receipts).length > 0)
  if (hasReceipts && facts.clusterVersion < RECEIPTS_SINCE) {
    obstacles.push(
      `the backup has receipts of offline edits, which need cluster version ${RECEIPTS_SINCE}; upgrade the cluster first`,
    )
  }
  // The stored size is a lower bound: superseded versions aside, the nodes compress no better.
  const leastBytes = added.reduce((sum, { source }) => sum + storedBytesOf(source.copy.files), 0)
  if (facts.diskFreeBytes > 0 && leastBytes * facts.replicas > facts.diskFreeBytes) {
    obstacles.push('the nodes do not have enough free disk space; free space or add nodes')
  }
  if (request.withUsers && moment.cluster.access === undefined) {
    obstacles.push('the backup has no users, because its cluster was insecure; omit --with-users')
  } else if (request.withUsers && !facts.secure) {
    obstacles.push('this cluster is insecure and cannot have users; omit --with-users')
  }
  return obstacles
}

/** Only a warning, because a manifest does not say which value types its rows have. */
export function versionWarnings({ moment }: Draft, facts: ClusterFacts): string[] {
  const version = moment.clusterVersion
  if (version <= facts.clusterVersion) return []
  return [
    `the backup is from cluster version ${version}, and this cluster is older; the restore fails at the first value that needs that version, so upgrade the cluster first`,
  ]
}

export function warningsOf(
  plan: Draft,
  request: RestoreRequest,
  imports: readonly Import[],
): string[] {
  const warnings: string[] = []
  const { access } = plan.moment.cluster
  if (request.withUsers && access !== undefined && access.revoked === undefined) {
    warnings.push(
      'this backup does not record revoked certificates, so they would work again under the same CA: revoke them with "kvctl cert revoke" before you restore the users',
    )
  }
  if (plan.keyspaces.some(({ isResumed }) => isResumed)) {
    warnings.push(
      `resuming the interrupted restore to ${describeTime(plan.moment.at)}; "kvctl restore --abort" discards it`,
    )
  }
  const others = imports.filter(({ label }) => plan.keyspaces.every((it) => it.label !== label))
  for (const at of new Set(others.map(({ asOf }) => asOf))) {
    const names = others.filter(({ asOf }) => asOf === at).map(({ name }) => name)
    warnings.push(
      `another restore of ${names.join(', ')}, with --at ${describeTime(at)}, is running or was interrupted; "kvctl restore --abort" discards it`,
    )
  }
  if (plan.diskFreeBytes > 0 && plan.diskBytes > plan.diskFreeBytes) {
    warnings.push('the nodes may not have enough free disk space')
  }
  for (const { name, source } of plan.keyspaces) {
    if (source.keyspace.retentionMs >= plan.retentionMsMin) continue
    warnings.push(
      `the retention of ${name} is raised to this cluster's transactionLifetimeMs, ${plan.retentionMsMin} ms`,
    )
  }
  const settings = Object.entries(plan.settings).map(([name, value]) => `${name}=${value}`)
  if (settings.length > 0 && !request.withSettings) {
    warnings.push(
      `the backup has other settings (${settings.join(', ')}); --with-settings restores them`,
    )
  }
  return warnings
}
