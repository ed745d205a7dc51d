/**
 * The layout record: the nodes of each automatic host, and the facts that they were derived from.
 * Every host stores a copy of the whole record. A host's layout is therefore known to every
 * administrator, even while that host is unreachable or after it was reinstalled.
 */
import { z } from 'zod'
import { directory } from '../topology/schema.ts'
import type { Slot } from '../topology/topology.ts'
import type { Hardware } from './facts.ts'

export interface HostEntry {
  /** Incremented by every change. Among the copies of an entry, the highest revision counts. */
  readonly revision: number
  readonly hardware: Hardware
  /** The mount point of each data disk. */
  readonly mounts: Readonly<Record<string, string>>
  /** In the order of their ports. */
  readonly slots: readonly Slot[]
  /** The ports of removed nodes, whose configuration may still be on the host. */
  readonly removed: readonly number[]
}

/** Entries by host address. */
export type LayoutRecord = ReadonlyMap<string, HostEntry>

const FORMAT = 1

const natural = z.int().nonnegative()
const recordSchema = z.object({
  format: z.literal(FORMAT),
  hosts: z.record(
    z.string(),
    z.object({
      revision: natural,
      hardware: z.object({
        numaNodes: z.array(z.array(z.array(natural).min(1)).min(1)).min(1),
        memoryBytes: natural,
      }),
      mounts: z.record(z.string(), z.string()),
      slots: z.array(z.object({ port: natural, http: natural, data: directory })),
      removed: z.array(natural),
    }),
  ),
})

/** Equal records have equal texts. An empty record is the empty text. */
export function recordText(record: LayoutRecord): string {
  if (record.size === 0) return ''
  const hosts = Object.fromEntries([...record].sort(([a], [b]) => (a < b ? -1 : 1)))
  // Parsing puts the fields into the order of the schema.
  return JSON.stringify(recordSchema.parse({ format: FORMAT, hosts }))
}

/** Returns undefined if the text is damaged or has an unknown format. */
export function readRecord(text: string): LayoutRecord | undefined {
  if (text === '') return new Map()
  try {
    return new Map(Object.entries(recordSchema.parse(JSON.parse(text)).hosts))
  } catch {
    return undefined
  }
}

/**
 * The newest entry of each host. Interrupted commands can leave different entries with one
 * revision; the host's own then counts, because it is written before any node is configured.
 * @param copies the copies by the address of the host that stores them
 */
export function mergedRecord(copies: ReadonlyMap<string, LayoutRecord>): LayoutRecord {
  const merged = new Map<string, HostEntry>()
  for (const [holder, copy] of copies) {
    for (const [address, entry] of copy) {
      const lead = entry.revision - (merged.get(address)?.revision ?? -1)
      if (lead > 0 || (lead === 0 && holder === address)) merged.set(address, entry)
    }
  }
  return merged
}
