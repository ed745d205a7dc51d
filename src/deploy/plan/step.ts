/** Plans are plain data, so that they can be shown before they are executed. */
import type { Script } from '../remote/script.ts'
import type { Host, Node } from '../topology/topology.ts'

export interface Step {
  readonly host: Host
  /** The node that the step configures. */
  readonly node?: Node
  /** A description for the user, such as `install 0.2.0`. */
  readonly title: string
  readonly script: Script
  /** A local file that is copied to the host first. The script finds its path in `PACKAGE`. */
  readonly file?: string
  /** Whether it is bookkeeping, which plans and the audit log list but progress messages omit. */
  readonly isRoutine?: boolean
}

/**
 * Steps that may run in parallel on different hosts; the steps of one host run in order. The next
 * stage starts when all steps of this one have succeeded.
 */
export type Stage = readonly Step[]

/**
 * Every step is idempotent, so after an interruption the plan is simply recomputed and executed.
 */
export type Plan = readonly Stage[]
