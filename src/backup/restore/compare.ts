/** Compares what a restore of one moment would load with what the cluster's leaders read at it. */
import { hasCode } from '../../base/errors.ts'
import type { BackupClient } from '../../client/api/admin/backup-client.ts'
import { describeTime } from '../../versions/describe.ts'
import type { RowTotals } from '../../versions/row-block.ts'
import { ScanDigest } from '../../versions/scan-digest.ts'
import { BackupError, isBackupError } from '../errors.ts'
import { Catalog } from '../repository/catalog.ts'
import { totalsOf, withCompanion, type Keyspace } from '../repository/manifest.ts'
import { checkCluster, isSelected } from '../repository/scope.ts'
import { ChangeIndex } from './change-index.ts'
import { blocksOf, isWithin, type LoadContext } from './load-keyspace.ts'
import { findMoment, type KeyspaceSource, type RowSource } from './moment.ts'

/** A running backup can merge the segments of a moment once per level. */
const READ_ATTEMPTS = 4

type Context = Pick<LoadContext, 'repository' | 'client' | 'runtime' | 'progress'>

export interface Comparison {
  readonly at: number
  readonly keyspaces: readonly {
    readonly name: string
    /** Null if the repository lacks the keyspace. */
    readonly repository: RowTotals | null
    readonly cluster: RowTotals
    readonly matches: boolean
  }[]
}

/** @param time undefined = the newest restorable moment */
export async function compareWithCluster(context: Context, time?: number): Promise<Comparison> {
  const { repository, client, progress } = context
  const { clusterId, clusterVersion } = await client.metadata()
  checkCluster(repository, clusterId)
  const { at, sources } = findMoment(await Catalog.load(repository), time, undefined)
  const all = [...(await selectedAt(context, at)), ...sources.map(({ keyspace }) => keyspace)]
  if (all.length === 0) {
    throw new BackupError('not-found', `the repository has no keyspace at ${describeTime(at)}`)
  }
  // The cluster goes first, because its history of the moment does not last.
  const scanned = []
  for (const keyspace of new Map(all.map((it) => [it.id, it])).values()) {
    progress.step = `scanning ${keyspace.name}`
    for (const id of withCompanion(keyspace.id, clusterVersion)) {
      const cluster = await clusterDigest(client, { ...keyspace, id }, at)
      scanned.push({ ...keyspace, areReceipts: id !== keyspace.id, cluster })
    }
  }
  const keyspaces = []
  for (const { id, name, areReceipts, cluster } of scanned) {
    progress.step = `comparing ${name}`
    const source = sources.find(({ keyspace }) => keyspace.id === id)
    const stored =
      source === undefined ? null : await repositoryDigest(context, source, areReceipts, at)
    if (areReceipts && cluster.rows === 0 && !stored?.rows) continue
    const matches = stored?.rows === cluster.rows && stored.checksum === cluster.checksum
    keyspaces.push({
      name: areReceipts ? `${name} (receipts)` : name,
      repository: stored,
      cluster,
      matches,
    })
  }
  return { at, keyspaces }
}

/** The keyspaces that the repository should have, according to the cluster. */
async function selectedAt(
  { client, repository, runtime }: Context,
  at: number,
): Promise<Keyspace[]> {
  try {
    return (await client.metadata({ at })).keyspaces.filter((it) => isSelected(repository, it))
  } catch (error) {
    if (!hasCode(error, 'SNAPSHOT_TOO_OLD')) throw error
    runtime.notify(
      'warning: the cluster no longer lists the keyspaces of that moment; comparing those in the repository',
    )
    return []
  }
}

function clusterDigest(
  client: BackupClient,
  { id, name }: Keyspace,
  at: number,
): Promise<RowTotals> {
  return client.digest(id, at).catch((error: unknown) => {
    if (!hasCode(error, 'SNAPSHOT_TOO_OLD', 'KEYSPACE_UNKNOWN')) throw error
    throw new BackupError(
      'not-found',
      `cannot compare: the cluster no longer has keyspace ${name} as of ${describeTime(at)}; take a backup and compare its newest moment`,
    )
  })
}

async function repositoryDigest(
  context: Context,
  first: KeyspaceSource,
  areReceipts: boolean,
  at: number,
): Promise<RowTotals> {
  for (let attempt = 1, source = first; ; attempt++) {
    try {
      return await digestOf(context, areReceipts ? source.receipts : source, at)
    } catch (error) {
      if (!isBackupError(error, 'missing') || attempt === READ_ATTEMPTS) throw error
      const catalog = await Catalog.load(context.repository)
      source = findMoment(catalog, at, [first.keyspace.name]).sources[0]!
    }
  }
}

async function digestOf(
  context: Context,
  { copy, changes }: RowSource,
  at: number,
): Promise<RowTotals> {
  const digest = new ScanDigest()
  const index = new ChangeIndex(totalsOf(changes.flatMap(({ files }) => files)).rows)
  try {
    for (const part of changes) {
      for await (const row of blocksOf(context, part)) {
        while (row.next()) if (isWithin(part, row)) index.add(row.key, row.timestamp)
      }
    }
    for (const part of [copy, ...changes]) {
      for await (const row of blocksOf(context, part)) {
        for (; row.next(); context.progress.rows++) {
          const newest = index.newest(row.key)
          const isCurrent =
            'upTo' in part ? isWithin(part, row) && newest === row.timestamp : newest === 0
          if (isCurrent && row.isLiveAt(at)) digest.add(row.key, row.version())
        }
      }
    }
    return digest.totals
  } finally {
    index.close()
  }
}
