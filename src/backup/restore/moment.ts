/** Finds the metadata and the data files that make up one moment of a repository. */
import type { BackupRevocation } from '../../model/backup-metadata.ts'
import { keyspaceId } from '../../base/ids.ts'
import { companionOf } from '../../model/receipts.ts'
import { describeTime } from '../../versions/describe.ts'
import { BackupError, damagedFile } from '../errors.ts'
import type { Catalog } from '../repository/catalog.ts'
import { chainTo, describeInterval } from '../repository/intervals.ts'
import {
  stateAt,
  type ClusterState,
  type DataFile,
  type Keyspace,
  type Manifest,
} from '../repository/manifest.ts'
import { directoryOf, MANIFEST, type Span } from '../repository/paths.ts'
import { problemsOf } from '../repository/verify.ts'

const DAMAGE_SHOWN_MAX = 5

/** Data files of one snapshot or segment. */
export interface Files {
  readonly span: Span
  readonly files: readonly DataFile[]
}

/** Changes, of which only those in `(after, upTo]` count: segments can overlap. */
export interface Changes extends Files {
  readonly after: number
  readonly upTo: number
}

/** Rows at a moment: a copy, and the changes since. */
export interface RowSource {
  readonly copy: Files & { readonly at: number }
  readonly changes: readonly Changes[]
}

export interface KeyspaceSource extends RowSource {
  readonly keyspace: Keyspace
  readonly receipts: RowSource
}

export interface Moment {
  readonly at: number
  readonly sources: readonly KeyspaceSource[]
  readonly cluster: ClusterState
  /** Those of the whole repository: a certificate that was revoked later must not work again. */
  readonly revoked: readonly BackupRevocation[]
  /** The greatest cluster version that the moment's manifests record; 0 = none. */
  readonly clusterVersion: number
  /** The greatest keyspace id in the whole repository. */
  readonly lastKeyspaceId: number
}

/**
 * @param at undefined = the newest restorable moment
 * @param names undefined = all keyspaces
 */
export function findMoment(
  catalog: Catalog,
  at: number | undefined,
  names: readonly string[] | undefined,
): Moment {
  const time = at ?? catalog.end?.to
  if (time === undefined) throw notRestorable(catalog, 'the repository has no complete snapshot')
  const readable = catalog.entries.flatMap(({ manifest }) => manifest ?? [])
  // A lost file of one keyspace need not prevent the restore of another.
  const chain = chainTo(catalog.intact, time) ?? chainTo(readable, time)
  const failure = () => notRestorable(catalog, `${describeTime(time)} cannot be restored`)
  if (chain === undefined) throw failure()
  const last = chain.at(-1)!
  const sources = select(stateAt(last.keyspaces, time).list, names, time).map((keyspace) =>
    sourceOf(chain, keyspace, time),
  )
  const damaged = new Set(catalog.entries.flatMap(({ damage }) => damage.map(({ path }) => path)))
  const isDamaged = ({ span, files }: Files) =>
    files.some(({ name }) => damaged.has(directoryOf(span) + name))
  const parts = sources.flatMap((source) => [source, source.receipts])
  if (parts.some(({ copy, changes }) => [copy, ...changes].some(isDamaged))) throw failure()
  return {
    at: time,
    sources,
    cluster: stateAt(last.cluster, time),
    revoked: revocationsIn(readable),
    clusterVersion: chain.reduce((max, { clusterVersion = 0 }) => Math.max(max, clusterVersion), 0),
    lastKeyspaceId: readable.reduce((max, { lastKeyspaceId }) => Math.max(max, lastKeyspaceId), 0),
  }
}

export function filesOfSource({ copy, changes }: RowSource): DataFile[] {
  return [copy, ...changes].flatMap(({ files }) => files)
}

function revocationsIn(manifests: readonly Manifest[]): BackupRevocation[] {
  const all = manifests.flatMap(({ cluster }) =>
    cluster.flatMap(({ access }) => access?.revoked ?? []),
  )
  return [...new Map(all.map((it) => [`${it.serial}/${it.fingerprint ?? ''}`, it])).values()]
}

function select(
  all: readonly Keyspace[],
  names: readonly string[] | undefined,
  at: number,
): readonly Keyspace[] {
  if (names === undefined) return all
  return [...new Set(names)].map((name) => {
    const keyspace = all.find((it) => it.name === name)
    if (keyspace !== undefined) return keyspace
    throw new BackupError(
      'not-found',
      `the repository has no keyspace ${JSON.stringify(name)} at ${describeTime(at)}; it has: ${all.map((it) => it.name).join(', ') || 'none'}`,
    )
  })
}

function sourceOf(chain: readonly Manifest[], keyspace: Keyspace, at: number): KeyspaceSource {
  const copy = chain
    .flatMap((span) => span.copies.map((set) => ({ span, ...set })))
    .filter((set) => set.keyspace === keyspace.id && set.at <= at)
    .sort((a, b) => a.at - b.at)
    .at(-1)
  if (copy === undefined) {
    throw damagedFile(
      directoryOf(chain.at(-1)!) + MANIFEST,
      `keyspace ${keyspace.name} has no rows`,
    )
  }
  const changesOf = (id: number): Changes[] =>
    chain.slice(1).flatMap((span, index) => {
      const [after, upTo] = [Math.max(chain[index]!.to, copy.at), Math.min(span.to, at)]
      const set = span.changes.find((it) => it.keyspace === id)
      return set === undefined || upTo <= after ? [] : [{ span, files: set.files, after, upTo }]
    })
  const companion = companionOf(keyspaceId(keyspace.id))
  const copied = copy.span.copies.find((set) => set.keyspace === companion && set.at === copy.at)
  const receipts = { copy: { ...copy, files: copied?.files ?? [] }, changes: changesOf(companion) }
  return { keyspace, copy, changes: changesOf(keyspace.id), receipts }
}

function notRestorable(catalog: Catalog, problem: string): BackupError {
  const intervals = catalog.intervals.map((interval) => `\n  ${describeInterval(interval)}`)
  const damage = problemsOf(catalog).slice(0, DAMAGE_SHOWN_MAX)
  return new BackupError(
    damage.length === 0 ? 'not-found' : 'damaged',
    problem +
      (intervals.length === 0 ? '' : `; the restorable moments are:${intervals.join('')}`) +
      damage.map(({ message }) => `\n${message}`).join(''),
  )
}
