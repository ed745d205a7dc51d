import type { Finding } from '../../api/cluster.ts'
import type { Identity, Reply, Setup } from '../../api/routes.ts'

/** What every page receives. */
export interface PageProps {
  readonly query: URLSearchParams
  readonly setup: Setup
  readonly identity: Identity
  readonly findings: Reply<readonly Finding[]>
}

/** Polling intervals: for one node's view, and for queries that reach every node. */
export const LIVE = { everyMs: 1000 }
export const SLOW = { everyMs: 3000 }
