/**
 * The progress of a rolling restart, stored next to the topology file. Each step is recorded before
 * it is performed, so that another command can resume after this machine crashes at any point.
 */
import {
  closeSync,
  fsyncSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { z } from 'zod'

const progressSchema = z.object({
  /** `rolling-restart` or `upgrade VERSION`, for messages. */
  command: z.string(),
  /** Undefined keeps each node's version. */
  version: z.string().optional(),
  /** Whether to finalize the cluster version at the end. */
  finalize: z.boolean().optional(),
  /** The package for hosts that lack the version. */
  package: z.string().optional(),
  /** Whether each node's settings are updated from the topology before its restart. */
  settings: z.boolean().optional(),
  /** ISO 8601. */
  since: z.string(),
  /** Addresses of the nodes still to restart, including the one in progress. */
  left: z.array(z.string()),
  /** The node in progress. */
  begun: z
    .object({
      node: z.string(),
      /** The shards that it led, whose leadership is transferred back afterwards. */
      led: z.array(z.number()),
      isRestarted: z.boolean(),
    })
    .optional(),
})

export type Progress = z.output<typeof progressSchema>

/**
 * Starts a new run that supersedes an interrupted one. The node that was in progress comes first.
 */
export function supersede(next: Progress, interrupted: Progress | undefined): Progress {
  const begun = interrupted?.begun
  if (begun === undefined || !next.left.includes(begun.node)) return next
  return { ...next, begun: { ...begun, isRestarted: false } }
}

export class ProgressFile {
  readonly path: string

  /**
   * @param topology path of the topology file; the progress of `cluster.yaml` is
   *   `cluster.yaml.rolling`
   */
  constructor(topology: string) {
    this.path = `${topology}.rolling`
  }

  /** Returns undefined if nothing was interrupted. Throws if the file is corrupt. */
  read(): Progress | undefined {
    let text: string
    try {
      text = readFileSync(this.path, 'utf8')
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
      throw error
    }
    return progressSchema.parse(JSON.parse(text))
  }

  /** Replaces the file atomically. */
  write(progress: Progress): void {
    const part = `${this.path}.part`
    const file = openSync(part, 'w', 0o640)
    try {
      writeFileSync(file, `${JSON.stringify(progress, undefined, 2)}\n`)
      fsyncSync(file)
    } finally {
      closeSync(file)
    }
    renameSync(part, this.path)
  }

  /** Call when all nodes are done. */
  remove(): void {
    rmSync(this.path, { force: true })
  }
}
