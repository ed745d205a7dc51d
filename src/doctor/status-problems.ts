/** Derives the list of health problems from the Admin service's `Status` response. */
import { ignoring } from '../base/errors.ts'
import { OLDEST_SERVED } from '../base/release.ts'
import { VERSION } from '../base/version.ts'
import type { AdminClient } from '../client/api/admin/admin-client.ts'
import type { wire } from '../net/wire/protobuf.ts'
import { formatSeconds } from '../syntax/units.ts'

type Status = wire.StatusResponse.$Properties

/**
 * Reads the status. A node of this release reports that its cluster is migrating, but one of an
 * earlier release does not know that its cluster is too old, so that problem is added here.
 */
export async function statusOf(admin: AdminClient): Promise<wire.StatusResponse> {
  const status = await admin.call('Status')
  if (status.version === VERSION || status.shards === 0) return status
  // A node without this call is at the first version.
  const { version = 1 } = (await admin.call('ShowVersion').catch(ignoring('UNIMPLEMENTED'))) ?? {}
  if (version >= OLDEST_SERVED) return status
  const text = `the cluster is too old for RingKV ${VERSION}: it is at version ${version}, and needs ${OLDEST_SERVED}`
  status.problems = [{ kind: 'too-old', text }, ...status.problems]
  return status
}

/** The problem that keeps the whole cluster from serving this release's clients, if any. */
export function unservedProblemOf({ problems }: Status): wire.Problem.$Properties | undefined {
  return problems?.find(({ kind }) => kind === 'migrating' || kind === 'too-old')
}

/** Returns one phrase per problem. An empty list means that the cluster is healthy. */
export function problemsOf(status: Status): string[] {
  const problems = (status.problems ?? []).map(({ text }) => text ?? '')
  const nodesDown = (status.nodes ?? 0) - (status.nodesUp ?? 0)
  const unknown = status.shardsLeaderUnknown ?? 0
  const leaderless = (status.shards ?? 0) - (status.shardsWithLeader ?? 0) - unknown
  const under = status.underReplicated ?? 0
  if (nodesDown > 0)
    problems.push(`${nodesDown} ${nodesDown === 1 ? 'node is' : 'nodes are'} not up`)
  if (leaderless > 0) {
    problems.push(`${leaderless} ${leaderless === 1 ? 'shard has' : 'shards have'} no leader`)
  }
  if (unknown > 0) {
    problems.push(
      `node ${status.nodeId ?? 0} does not know the leader of ${unknown} ${unknown === 1 ? 'shard' : 'shards'}`,
    )
  }
  if (under > 0) {
    problems.push(`${under} ${under === 1 ? 'shard has' : 'shards have'} too few live replicas`)
  }
  if ((status.placementLeader ?? 0) === 0) problems.push('the placement group has no leader')
  for (const { node, aheadMs } of status.wrongClocks ?? []) {
    problems.push(`the clock of node ${node ?? 0} is ${clockOffsetText(aheadMs ?? 0)}; correct it`)
  }
  if ((status.shardAhead ?? 0) > 0) {
    const off = clockOffsetText(status.shardAheadMs ?? 0)
    problems.push(
      `shard ${status.shardAhead ?? 0} has timestamps ${off} of cluster time, ` +
        'so its values do not expire; see "kvctl clock adopt"',
    )
  }
  if (status.timeAgreed === false) problems.push('no majority of nodes agrees on the time')
  return problems
}

/** Formats a clock offset, for example `250 ms ahead`. */
export function clockOffsetText(aheadMs: number): string {
  const span = formatSeconds(Math.round(Math.abs(aheadMs) / 1000))
  const exact = Math.abs(aheadMs) < 10_000 ? `${Math.abs(aheadMs)} ms` : span
  return aheadMs < 0 ? `${exact} behind` : `${exact} ahead`
}
