/** The status reports for a change, which waits for an election. A listing does not wait. */
import { sleep } from '../../../base/sleep.ts'
import type { ClusterReports } from '../../../net/peer/transport.ts'
import type { FetchedReports } from '../../common/cluster/fetched-reports.ts'
import type { Node } from '../../node/node.ts'

/** Time within which a new placement leader receives a status report from every live node. */
const REPORTS_TIMEOUT_MS = 3000
const POLL_INTERVAL_MS = 200

/**
 * The latest status reports, after waiting briefly for a placement leader whose reports satisfy
 * `isComplete`. If the time runs out, they may be incomplete or have `notLeader` set.
 */
export async function awaitReports(
  node: Node,
  isComplete: (reports: ClusterReports) => boolean,
): Promise<FetchedReports> {
  const { clock, scheduler } = node.environment
  const untilMs = clock.monotonicMs() + REPORTS_TIMEOUT_MS
  for (;;) {
    const reports = await node.membership.placement.reports()
    if ((!reports.notLeader && isComplete(reports)) || clock.monotonicMs() >= untilMs)
      return reports
    await sleep(scheduler, POLL_INTERVAL_MS)
  }
}

/** The reports from which a change is planned. Waits only if there is no placement leader. */
export async function reportsForPlan(node: Node): Promise<FetchedReports> {
  const reports = await node.membership.placement.reports()
  if (!reports.notLeader || reports.failure !== undefined) return reports
  // A new leader starts without reports, and a plan would take every shard for empty.
  return awaitReports(node, (next) => !lacksShards(node, next))
}

/** A new placement leader has no report on a shard until that shard has a leader. */
export function lacksShards(
  { cluster: { view } }: Node,
  { notLeader, shards }: ClusterReports,
): boolean {
  const reported = new Set(shards.map(({ shard }) => shard))
  return notLeader || view.shards.slots().some((slot) => !reported.has(view.shards.shardAt(slot)))
}
