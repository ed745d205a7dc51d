/**
 * The manifest of a snapshot or a change segment. It is written last, and lists the metadata and
 * the data files. See docs/internals/repository.md "Manifests".
 */
import { z } from 'zod'
import { FIELD_TYPES, type CollectionSpec } from '../../model/collections.ts'
import { keyspaceId, type Key } from '../../base/ids.ts'
import { companionOf } from '../../model/receipts.ts'
import { RowTally, type RowTotals } from '../../versions/row-block.ts'
import { DATA_FILE, type Span } from './paths.ts'

const COUNT = z.int().min(0)
export const TOTALS = z.object({
  rows: COUNT,
  bytes: COUNT,
  checksum: z.string().regex(/^[0-9a-f]{16}$/),
})

export const FILE = z.object({
  name: z.string().regex(DATA_FILE, "not the name of a data file in the manifest's directory"),
  bytes: COUNT,
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  totals: TOTALS,
})

/** The receipts of a keyspace are a set under the id of its companion, unless there are none. */
const ROW_SET = z.object({ keyspace: COUNT, totals: TOTALS, files: z.array(FILE) })

/** The cluster validates the contents when they are restored. */
const COLLECTION: z.ZodType<CollectionSpec> = z.object({
  name: z.string(),
  prefix: z.string().transform((prefix) => prefix as Key),
  merge: z.array(z.object({ path: z.string(), rule: z.string() })),
  superseded: z.array(z.string()).optional(),
  indexes: z.array(
    z.object({
      name: z.string(),
      fields: z.array(z.string()),
      types: z.array(z.enum(FIELD_TYPES).nullable()).optional(),
    }),
  ),
})

const KEYSPACE = z.object({
  id: COUNT,
  name: z.string(),
  partition: z.union([
    z.object({ kind: z.enum(['key', 'all']) }),
    z.object({ kind: z.literal('first'), parts: COUNT, separator: z.string() }),
  ]),
  policy: z.enum(['auto', 'lww', 'abort', 'text']),
  retentionMs: COUNT,
  quotaBytes: COUNT,
  /** Absent if there are none, or if the backup does not record them. */
  collections: z.array(COLLECTION).readonly().optional(),
})

/** Users and roles pass through unchanged: the cluster validates them when they are restored. */
const NAMED = z.array(z.looseObject({ name: z.string() }))

const REVOCATION = z.object({
  serial: z.string(),
  fingerprint: z.string().optional(),
  name: z.string(),
  until: COUNT,
})

const CLUSTER_STATE = z.object({
  at: COUNT,
  settings: z.record(z.string(), z.number()),
  access: z
    .looseObject({ users: NAMED, roles: NAMED, revoked: z.array(REVOCATION).readonly().optional() })
    .optional(),
})

export const MANIFEST_SCHEMA = z
  .object({
    from: COUNT,
    to: COUNT,
    rowFormat: COUNT,
    /** How many rounds of merging produced the segment. */
    level: COUNT,
    /** As in `BackupMetadata`. */
    lineage: z.string(),
    lastKeyspaceId: COUNT,
    /** The cluster version at `to` or soon after. Not every backup records it. */
    clusterVersion: COUNT.optional(),
    /** The keyspaces at `from`, and after each later change. */
    keyspaces: z.array(z.object({ at: COUNT, list: z.array(KEYSPACE) })),
    /** The settings, users and roles at `from`, and whenever a backup found them changed. */
    cluster: z.array(CLUSTER_STATE),
    /**
     * The live rows of a keyspace at one moment. A snapshot has one for each keyspace, and a
     * segment for each keyspace that appears in its interval.
     */
    copies: z.array(ROW_SET.extend({ at: COUNT })),
    /** The versions in `(from, to]`, for each keyspace that has any. */
    changes: z.array(ROW_SET),
  })
  .refine(
    ({ from, keyspaces, cluster }) => keyspaces[0]?.at === from && cluster[0]?.at === from,
    'the metadata does not begin at the start of the interval',
  )

/** Takes the place of the manifest of a snapshot that must never be completed. */
export const ABANDONED = z.object({ abandoned: z.literal(true) })

export type Manifest = z.infer<typeof MANIFEST_SCHEMA>
export type DataFile = z.infer<typeof FILE>
export type RowSet = z.infer<typeof ROW_SET>
export type Keyspace = z.infer<typeof KEYSPACE>
export type ClusterState = z.infer<typeof CLUSTER_STATE>

/** The first cluster version that has receipts of offline edits. */
export const RECEIPTS_SINCE = 15

/** The ids under which a cluster of this version has the rows of a keyspace, and its receipts. */
export function withCompanion(keyspace: number, clusterVersion = 0): number[] {
  const hasReceipts = clusterVersion >= RECEIPTS_SINCE
  return hasReceipts ? [keyspace, companionOf(keyspaceId(keyspace))] : [keyspace]
}

export function rowSetOf(keyspace: number, files: readonly DataFile[]): RowSet {
  return { keyspace, totals: totalsOf(files), files: [...files] }
}

export function totalsOf(parts: readonly { readonly totals: RowTotals }[]): RowTotals {
  return parts.reduce<RowTally>((tally, { totals }) => tally.addTotals(totals), new RowTally())
    .totals
}

export function filesOf({ copies, changes }: Manifest): DataFile[] {
  return [...copies, ...changes].flatMap(({ files }) => files)
}

export function storedBytesOf(files: readonly DataFile[]): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0)
}

/** The entry of a timeline that is in effect at `at`, which must not precede the first one. */
export function stateAt<State extends { readonly at: number }>(
  timeline: readonly State[],
  at: number,
): State {
  return timeline.findLast((state) => state.at <= at)!
}

/** The names among `names` that no keyspace has at the end of the manifest. */
export function absentNames({ keyspaces }: Manifest, names: readonly string[] | null): string[] {
  const { list } = keyspaces.at(-1)!
  return (names ?? []).filter((name) => list.every((keyspace) => keyspace.name !== name))
}

/** Drops each entry that differs from its predecessor only in its time. */
export function withoutRepeats<State extends { readonly at: number }>(
  timeline: readonly State[],
): State[] {
  const texts = timeline.map((state) => JSON.stringify({ ...state, at: 0 }))
  return timeline.filter((_, index) => texts[index] !== texts[index - 1])
}

/**
 * Every manifest repeats all keyspaces, users and roles, and a repository can have a hundred
 * thousand manifests. This keeps one copy of equal metadata in memory.
 * @param shared the copies so far, by their JSON
 */
export function withSharedMetadata(manifest: Manifest, shared: Map<string, unknown>): Manifest {
  const share = <Value>(value: Value): Value => {
    const json = JSON.stringify(value)
    if (!shared.has(json)) shared.set(json, value)
    return shared.get(json) as Value
  }
  return {
    ...manifest,
    keyspaces: manifest.keyspaces.map(({ at, list }) => ({ at, list: share(list) })),
    cluster: manifest.cluster.map(({ at, ...state }) => ({ at, ...share(state) })),
  }
}

export function isSameSpan(a: Span, b: Span): boolean {
  return a.from === b.from && a.to === b.to
}
