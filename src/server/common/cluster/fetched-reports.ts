/** The reports of all nodes, as a node has fetched them from the placement leader. */
import type { RingKvError } from '../../../base/errors.ts'
import type { ClusterReports } from '../../../net/peer/transport.ts'

export interface FetchedReports extends ClusterReports {
  /** With `notLeader`: there is a leader, but it has responded with this error. */
  readonly failure?: RingKvError | undefined
}
