/** Reads one page of a watcher's catch-up scan (shard/reads/changes.ts) from an engine snapshot. */
import {
  bytesOfChange,
  type Change,
  type ChangesPlan,
  type ChangesPosition,
} from '../../shard/reads/changes.ts'
import type { EngineReader } from '../../storage/engine.ts'

export interface ChangesPage {
  readonly changes: readonly Change[]
  /** The position at which the scan continues; undefined = the scan is complete. */
  readonly next: ChangesPosition | undefined
}

/** Examines one bounded batch of heads (latest versions). The last change may exceed `maxBytes`. */
export async function readChanges(
  plan: ChangesPlan,
  snapshot: EngineReader,
  maxBytes: number,
): Promise<ChangesPage> {
  const { keys, next } = plan.changed(await snapshot.iterate(plan.heads))
  const changes: Change[] = []
  let bytes = 0
  for (const changed of keys) {
    const { token, key } = changed
    if (bytes >= maxBytes) return { changes, next: { token, key, since: undefined } }
    const [around, above] = plan.historyOf(changed)
    const rows = await Promise.all([snapshot.iterate(around), snapshot.iterate(above)])
    const { versions, complete } = plan.versionsOf(changed, ...rows)
    for (const [i, version] of versions.entries()) {
      const change = { token, key, version }
      changes.push(change)
      bytes += bytesOfChange(change)
      const isLast = complete && i === versions.length - 1
      if (bytes >= maxBytes && !isLast) {
        return { changes, next: { token, key, since: version.timestamp } }
      }
    }
    if (!complete) return { changes, next: { token, key, since: versions.at(-1)?.timestamp } }
  }
  return { changes, next }
}
