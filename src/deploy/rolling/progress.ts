/**
 * How far a rolling restart is, kept beside the topology file. Written before what it tells of, so
 * that another command can go on after this machine has died at any moment.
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
  /** `rolling-restart` or `upgrade VERSION`, for people. */
  command: z.string(),
  /** Undefined = nodes start with the version that they had. */
  version: z.string().optional(),
  /** Whether the version of the cluster is raised at the end, for good. */
  finalize: z.boolean().optional(),
  /** Where hosts get that version from that do not have it. */
  package: z.string().optional(),
  /** Whether each node gets its settings from the topology before it starts. */
  settings: z.boolean().optional(),
  /** ISO 8601. */
  since: z.string(),
  /** Addresses of the nodes that are to be restarted, the one that is worked on among them. */
  left: z.array(z.string()),
  /** The node that is worked on. */
  begun: z
    .object({
      node: z.string(),
      /** Shards that it led, to lead them again. */
      led: z.array(z.number()),
      isRestarted: z.boolean(),
    })
    .optional(),
})

export type Progress = z.output<typeof progressSchema>

/** A new beginning in place of what was interrupted: the node that was worked on comes first. */
export function beginning(next: Progress, interrupted: Progress | undefined): Progress {
  const begun = interrupted?.begun
  if (begun === undefined || !next.left.includes(begun.node)) return next
  return { ...next, begun: { ...begun, isRestarted: false } }
}

export class ProgressFile {
  readonly path: string

  /** @param topology `cluster.yaml` is followed by `cluster.yaml.rolling` */
  constructor(topology: string) {
    this.path = `${topology}.rolling`
  }

  /** Undefined = nothing was interrupted. Throws if the file is damaged. */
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

  /** Replaces the file at once or not at all. */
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

  /** All nodes are done. */
  remove(): void {
    rmSync(this.path, { force: true })
  }
}
