/** Executes a restore plan. Nothing becomes visible until every keyspace is loaded and verified. */
import { hasCode } from '../../base/errors.ts'
import { keyspaceId } from '../../base/ids.ts'
import { companionOf } from '../../model/receipts.ts'
import type { BackupAccess } from '../../model/backup-metadata.ts'
import type { ImportInfo } from '../../client/api/admin/backup-client.ts'
import type { RowTotals } from '../../versions/row-block.ts'
import { BackupError, isBackupError } from '../errors.ts'
import { Catalog, type Damage } from '../repository/catalog.ts'
import { chainTo } from '../repository/intervals.ts'
import { directoryOf, parsePath } from '../repository/paths.ts'
import type { Repository } from '../repository/repository.ts'
import { FILE_BYTES } from '../repository/row-files.ts'
import { rateLimitOf, type Progress, type Runtime } from '../runtime.ts'
import { loadKeyspace, type Checkpoint, type LoadContext } from './load-keyspace.ts'
import { findMoment } from './moment.ts'
import { nameConflicts } from './obstacles.ts'
import type { PlannedKeyspace, RestorePlan, RestoreRequest, Target } from './plan-types.ts'

/** A running backup can merge the segments of a load once per level. */
const LOAD_ATTEMPTS = 4

export interface RestoreOptions extends RestoreRequest {
  readonly runtime: Runtime
  readonly progress: Progress
  readonly workers: number
  /** 0 = unlimited. */
  readonly bytesPerSecond: number
  readonly checkpointBytes?: number
}

export interface RestoredKeyspace extends PlannedKeyspace {
  readonly totals: RowTotals
  /** The rows among `totals` that have expired since the restored moment. */
  readonly expired: number
}

export async function restore(
  repository: Repository,
  target: Target,
  plan: RestorePlan,
  options: RestoreOptions,
): Promise<RestoredKeyspace[]> {
  const { client } = target
  const { runtime, progress, workers, checkpointBytes = FILE_BYTES } = options
  refuse(plan.obstacles)
  if (options.withUsers) {
    // Finds a missing permission before the load instead of after it.
    await client.importAccess({ users: [], roles: [] })
    await restoreRevocations(target, plan)
  }
  if (options.withSettings && Object.keys(plan.settings).length > 0) {
    await target.changeSettings(plan.settings)
  }
  const rate = rateLimitOf(runtime, options.bytesPerSecond)
  const context = {
    repository,
    client,
    runtime,
    progress,
    workers,
    checkpointBytes,
    rate,
    now: plan.now,
    largest: { keyBytes: 0, valueBytes: 0 },
  }
  progress.expectedRows = plan.keyspaces.reduce((sum, { rows }) => sum + rows, 0)
  const restored = []
  for (const keyspace of plan.keyspaces) restored.push(await restoreHidden(context, plan, keyspace))
  await warnOfLimits(context)
  if (!options.replace) refuse(await nameConflicts(target, plan.keyspaces))
  // Before publishing, so that repeating the command completes a restore that fails in between.
  if (options.withUsers)
    await client.importAccess(plan.moment.cluster.access as unknown as BackupAccess)
  const keyspaces = restored.map(({ keyspace, name, replacedName = '', finishedAt }) => {
    return { keyspace, name, replacedName, finishedAt }
  })
  await client.call('PublishImports', { keyspaces })
  return restored
}

async function warnOfLimits({ client, runtime, largest }: LoadContext): Promise<void> {
  const { keyBytesMax, valueBytesMax } = await client.call('ListImports')
  if (largest.keyBytes > keyBytesMax) {
    runtime.notify(
      `warning: a restored key has ${largest.keyBytes} bytes; to write such keys, raise keyBytes from ${keyBytesMax}`,
    )
  }
  if (largest.valueBytes > valueBytesMax) {
    runtime.notify(
      `warning: a restored value has ${largest.valueBytes} bytes; to write such values, raise valueBytes from ${valueBytesMax}`,
    )
  }
}

function refuse(obstacles: readonly string[]): void {
  if (obstacles.length > 0)
    throw new BackupError('blocked', `cannot restore: ${obstacles.join('\n  ')}`)
}

async function restoreHidden(
  context: LoadContext,
  plan: RestorePlan,
  planned: PlannedKeyspace,
): Promise<RestoredKeyspace & { readonly keyspace: number; readonly finishedAt: number }> {
  const { client, progress } = context
  const { hidden, loaded } = await load(context, plan, planned)
  progress.step = `verifying ${planned.name}`
  const finish = async (keyspace: number, sent: RowTotals, what: string): Promise<number> => {
    const { totals, finishedAt } = await client.finishImport(keyspace)
    if (totals.rows === sent.rows && totals.checksum === sent.checksum) return finishedAt
    await client.call('AbortImport', { keyspace: hidden.keyspace })
    throw new BackupError(
      'mismatch',
      `the cluster stored ${describe(totals)} for ${what} ${planned.name}, but the repository has ${describe(sent)}; the rows were discarded`,
    )
  }
  const { totals, expired, receipts } = loaded
  let finishedAt = await finish(hidden.keyspace, totals, 'keyspace')
  if (receipts !== undefined && receipts.rows > 0) {
    const companion = companionOf(keyspaceId(hidden.keyspace))
    finishedAt = Math.max(finishedAt, await finish(companion, receipts, 'the receipts of keyspace'))
  }
  return { ...planned, totals, expired, keyspace: hidden.keyspace, finishedAt }
}

async function load(
  context: LoadContext,
  { moment, retentionMsMin }: RestorePlan,
  { source, label, rows }: PlannedKeyspace,
): Promise<{ readonly hidden: ImportInfo; readonly loaded: Checkpoint }> {
  const { client, repository, progress } = context
  const { name, partition, policy, retentionMs, quotaBytes, collections = [] } = source.keyspace
  const rules = {
    partition,
    policy,
    retentionMs: Math.max(retentionMs, retentionMsMin),
    quotaBytes,
  }
  const rowsBefore = progress.rows
  const corrupt = new Map<string, Damage[]>()
  for (let attempt = 1, current = source; ; attempt++) {
    const hidden = await client.beginImport({
      ...rules,
      label,
      collections,
      asOf: moment.at,
      lastSourceId: moment.lastKeyspaceId,
    })
    try {
      const loaded = await loadKeyspace(context, current, hidden)
      progress.rows = rowsBefore + rows
      return { hidden, loaded }
    } catch (error) {
      if (!isBackupError(error, 'missing', 'damaged') || attempt === LOAD_ATTEMPTS) throw error
      const { kind, path = '', message } = error
      const file = parsePath(path)
      if (file !== undefined) corrupt.set(directoryOf(file.span), [{ path, message }])
      const catalog = (await Catalog.load(repository)).withDamage(corrupt)
      if (kind === 'damaged') {
        if (file === undefined || chainTo(catalog.intact, moment.at) === undefined) throw error
        context.runtime.notify(`warning: ${message}; using other files that cover the moment`)
      }
      current = findMoment(catalog, moment.at, [name]).sources[0]!
      progress.rows = rowsBefore
    }
  }
}

function describe({ rows, checksum }: RowTotals): string {
  return `${rows} rows with checksum ${checksum}`
}

/** Comes before the users, so that a revoked certificate never works in between. */
async function restoreRevocations({ client }: Target, { moment, now }: RestorePlan): Promise<void> {
  // `ofUser` keeps the tokens valid: a node that was revoked never had today's signing keys.
  const certificates = moment.revoked
    .filter(({ until }) => until > now)
    .map(({ serial, fingerprint = '', name, until }) => ({
      serial,
      fingerprint,
      name,
      endsAt: until,
      ofUser: true,
    }))
  if (certificates.length === 0) return
  await client.call('RevokeCertificates', { certificates }).catch((error: unknown) => {
    if (!hasCode(error, 'CONFLICT')) throw error
    refuse([
      'the backup revokes your certificate or that of a node: replace it first (kvctl cert renew)',
    ])
  })
}
