/**
 * The progress of a rolling restart, stored next to the topology file. Each step is recorded before
 * it is performed, so that another command can resume after this machine crashes at any point.
 */
import { readFileSync, rmSync } from 'node:fs'
import { z } from 'zod'
import { replaceFile } from '../../base/replace-file.ts'

const begunNodeSchema = z.object({
  node: z.string(),
  /** The shards that it led, whose leadership is transferred back afterwards. */
  led: z.array(z.number()),
})

const progressSchema = z.object({
  /** `rolling-restart` or `upgrade VERSION`, for messages. */
  command: z.string(),
  /** Undefined keeps each node's version. */
  version: z.string().optional(),
  /** Whether to finalize the cluster version at the end. */
  finalize: z.boolean().optional(),
  /** Whether the upgrade stops all nodes at once. It then has no use for `left` and `step`. */
  stopsAll: z.boolean().optional(),
  /** The package for hosts that lack the version. */
  package: z.string().optional(),
  /** Whether an upgrade is for all hosts, and so also for those that join before it ends. */
  allHosts: z.boolean().optional(),
  /** Whether each node's settings are updated from the topology before its restart. */
  settings: z.boolean().optional(),
  /** ISO 8601. */
  since: z.string(),
  /** Addresses of the nodes still to restart, including those in progress. */
  left: z.array(z.string()),
  /** The nodes in progress, which are on one host. */
  step: z.object({ nodes: z.array(begunNodeSchema), isRestarted: z.boolean() }).optional(),
})

/** A file may hold a step of a single node as `begun`. */
const storedSchema = progressSchema.extend({
  begun: begunNodeSchema.extend({ isRestarted: z.boolean() }).optional(),
})

export type Progress = z.output<typeof progressSchema>

/**
 * Starts a new run that supersedes an interrupted one. The nodes that were in progress come first.
 */
export function supersede(next: Progress, interrupted: Progress | undefined): Progress {
  const nodes = (interrupted?.step?.nodes ?? []).filter(({ node }) => next.left.includes(node))
  return nodes.length === 0 ? next : { ...next, step: { nodes, isRestarted: false } }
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
    const { begun, ...progress } = storedSchema.parse(JSON.parse(text))
    if (begun === undefined) return progress
    const { isRestarted, ...node } = begun
    return { ...progress, step: { nodes: [node], isRestarted } }
  }

  /** Replaces the file atomically. */
  write(progress: Progress): void {
    replaceFile(this.path, `${JSON.stringify(progress, undefined, 2)}\n`, 0o640)
  }

  /** Call when all nodes are done. */
  remove(): void {
    rmSync(this.path, { force: true })
  }
}
