/** Reads the view of the cluster while nodes start and leaders change. */
import type { Clock, Scheduler } from '../../base/clock.ts'
import { withRetries } from '../cluster/admin.ts'
import type { Cluster, ClusterView } from './cluster.ts'

export interface ViewSource {
  readonly cluster: Cluster
  readonly time: Clock & Scheduler
  readonly notify: (line: string) => void
  /** Throws if the command has lost its lock or was interrupted. */
  readonly throwIfAborted: () => void
}

/** Waits out transient errors, such as that of a node whose host has just booted. */
export function awaitView(source: ViewSource): Promise<ClusterView> {
  const { cluster, time, notify, throwIfAborted } = source
  let isReported = false
  const onRetry = ({ message }: Error): void => {
    throwIfAborted()
    if (!isReported) notify(`waiting for the cluster: ${message}`)
    isReported = true
  }
  return withRetries(() => cluster.view(), { time, onRetry })
}
