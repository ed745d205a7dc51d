/** `kvctl status`: a summary of the cluster's health. */
import type { KvctlCommand } from '../common/command.ts'
import type { CliSession } from '../common/session.ts'
import { ignoring } from '../../../base/errors.ts'
import { printable } from '../../../base/printable.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { EXIT_UNHEALTHY } from '../../../base/exit.ts'
import { byId, NODES, type Node } from '../layouts/node.ts'
import { operatorData, operatorTexts, type Operator } from '../layouts/operator.ts'
import type { Output } from '../output/output.ts'
import { problemsOf, statusOf, unservedProblemOf } from '../../../doctor/status-problems.ts'
import { addView } from '../output/view.ts'
import { healthOf } from '../../../console/server/cluster/snapshot.ts'

type Status = wire.StatusResponse.$Properties

/** The table shows deviations once some node's share of the data has this many bytes. */
const SHARE_BYTES_MIN = 1 << 20

const HEALTH_COLORS = {
  healthy: 'green',
  degraded: 'yellow',
  unavailable: 'red',
  unknown: 'red',
} as const

export function addStatusCommand(program: KvctlCommand): void {
  const status = program
    .command('status')
    .description('show the health of the cluster and its nodes').epilog(`
Exits with code ${EXIT_UNHEALTHY} unless the cluster is healthy. It is "unavailable" if a shard has no leader, or
the cluster is migrating or too old, and "unknown" if the responding node cannot tell.
It is "degraded" if a node is down, rejected by the
cluster, slow, low on disk space or memory, waits for a snapshot or has a wrong clock; or if a shard
is under-replicated, or has too many replicas in one host, rack or zone. Run "kvctl doctor" for
remedies.

Examples:
  kvctl status
  kvctl status --watch
  kvctl status -o json          with all problems`)
  addView(status, async (session) => {
    const found = await statusOf(session.admin())
    const nodes = [...(await session.admin().list('nodes'))].sort(byId)
    const operators = await operatorsOf(session, found)
    return {
      print: (output) => printStatus(output, found, nodes, operators),
      exitCode: problemsOf(found).length > 0 ? EXIT_UNHEALTHY : undefined,
    }
  })
}

/** Only the placement leader knows them, and the status must not depend on it. */
async function operatorsOf(session: CliSession, status: Status): Promise<readonly Operator[]> {
  if (!status.placementLeader || !status.replicasWanted || unservedProblemOf(status)) return []
  const listing = session.admin().list('operators')
  return (await listing.catch(ignoring('NO_QUORUM', 'INTERNAL'))) ?? []
}

/** Exported for tests. */
export function printStatus(
  output: Output,
  status: Status,
  nodes: readonly Node[],
  operators: readonly Operator[] = [],
): void {
  if (output.structured) {
    output.data({
      ...statusData(status),
      operators: operators.map(operatorData),
      nodes: nodes.map(NODES.data),
    })
    return
  }
  if (output.format === 'name') {
    output.line(status.clusterId ?? '')
    return
  }
  const problems = problemsOf(status).map((text) => printable(output.hints.within(text)))
  // Scripts search the output for "healthy", so the other words must not contain it.
  const word = healthOf(status, problems)
  const health = output.paint(HEALTH_COLORS[word], word)
  const unknown = status.shardsLeaderUnknown ? `, ${status.shardsLeaderUnknown} unknown` : ''
  const replicas = status.replicasWanted ? ` (${status.replicasWanted} replicas each)` : ''
  const pause = output.hints.within('paused until "kvctl rebalance --resume"')
  const off = output.hints.within('only on request (balance=0) until "kvctl config set balance=1"')
  const moves = [
    ...(status.rebalancePaused ? [pause] : []),
    ...(status.balanceOff ? [off] : []),
    ...operatorTexts(operators),
  ]
  const rows: [string, string][] = [
    ['cluster', `${status.clusterId ?? ''}  ${health}`],
    ['nodes', `${status.nodesUp ?? 0} of ${status.nodes ?? 0} up${hostsText(nodes)}`],
    [
      'shards',
      `${status.shardsWithLeader ?? 0} of ${status.shards ?? 0} with a leader${unknown}, ${status.underReplicated ?? 0} under-replicated${replicas}`,
    ],
    ...leaderRows(status, nodes),
    ...sharingRows(status),
    ...moves.map((text, at): [string, string] => [at === 0 ? 'rebalancing' : '', printable(text)]),
    ...noticeRows('in progress', status, (kind) => kind !== 'distant'),
    ...noticeRows('note', status, (kind) => kind === 'distant'),
    ['placement', status.placementLeader ? `led by node ${status.placementLeader}` : 'no leader'],
    [
      'stale reads',
      word === 'unavailable' || word === 'unknown'
        ? `lag unknown${unservedProblemOf(status) ? '' : ': shards without a reachable leader keep falling behind'}`
        : `at most ${status.closedLagMs ?? 0} ms behind on this node, for shards with active writes`,
    ],
    ['reported by', `node ${status.nodeId ?? 0}, version ${status.version ?? ''}`],
  ]
  const [first, ...others] = problems
  if (first !== undefined) rows.splice(1, 0, ['problems', first], ...others.map(unnamed))
  for (const [name, text] of rows) output.line(`${output.paint('dim', name.padEnd(11))} ${text}`)
  output.list({ ...NODES, rows: withoutTinyShares(nodes) })
}

/** In a cluster that is nearly empty, a single key would show as a large deviation. */
function withoutTinyShares(nodes: readonly Node[]): readonly Node[] {
  const isTiny = nodes.every(({ shareBytes }) => (shareBytes ?? 0) < SHARE_BYTES_MIN)
  return isTiny ? nodes.map((node) => ({ ...node, shareBytes: 0 })) : nodes
}

/** Gathered leaders look like an imbalance (docs/operations/manage.md "Leaders"). */
function leaderRows({ shards, nodesUp }: Status, nodes: readonly Node[]): [string, string][] {
  const leader = nodes.find(({ leaders }) => leaders === shards)
  if (leader === undefined || (shards ?? 0) < 2 || (nodesUp ?? 0) < 2) return []
  const why = 'by default this is intended at low load, and makes writes faster'
  return [['leaders', `node ${leader.id ?? 0} leads every shard; ${why}`]]
}

/** A host is up if any of its nodes is. Empty unless some host has several nodes. */
function hostsText(nodes: readonly Node[]): string {
  const labeled = nodes.filter(({ labels, intent }) => labels?.['host'] && intent !== 'removed')
  const count = (some: readonly Node[]): number =>
    new Set(some.map(({ labels }) => `${labels?.['zone']} ${labels?.['rack']} ${labels?.['host']}`))
      .size
  if (count(labeled) === labeled.length) return ''
  return `, on ${count(labeled.filter(({ liveness }) => liveness === 'up'))} of ${count(labeled)} hosts`
}

/** Sharing that an administrator has allowed is not among the problems, so it gets its own row. */
function sharingRows({ domains }: Status): [string, string][] {
  if (domains?.sharingAllowed !== true) return []
  const shared = (domains.shared ?? []).map(({ label, count }) => {
    return `${count} ${count === 1 ? 'shard has' : 'shards have'} too many replicas in one ${label}`
  })
  return [['domains', ['sharing is allowed', ...shared].join('; ')]]
}

function noticeRows(
  name: string,
  { notices }: Status,
  has: (kind: string) => boolean,
): [string, string][] {
  return (notices ?? [])
    .filter(({ kind }) => has(kind ?? ''))
    .map(({ text }, at) => [at === 0 ? name : '', printable(text ?? '')])
}

function noticesOf({ notices }: Status): string[] {
  return (notices ?? []).map(({ text }) => text ?? '')
}

function unnamed(text: string): [string, string] {
  return ['', text]
}

function statusData(status: Status): object {
  return {
    cluster: status.clusterId,
    healthy: problemsOf(status).length === 0,
    health: healthOf(status, problemsOf(status)),
    problems: problemsOf(status),
    causes: (status.problems ?? []).map(({ kind, node, text }) => ({ kind, node, text })),
    notices: noticesOf(status),
    rebalancePaused: status.rebalancePaused,
    balanceOff: status.balanceOff,
    nodesUp: status.nodesUp,
    nodesTotal: status.nodes,
    shards: status.shards,
    shardsWithLeader: status.shardsWithLeader,
    shardsLeaderUnknown: status.shardsLeaderUnknown,
    underReplicated: status.underReplicated,
    replicasWanted: status.replicasWanted,
    sharedDomains: (status.domains?.shared ?? []).map(findingData),
    blockedRepairs: (status.domains?.blocked ?? []).map(findingData),
    placementLeader: status.placementLeader,
    answeredBy: status.nodeId,
    version: status.version,
    clock: status.clock,
    closedLagMs: status.closedLagMs,
  }
}

function findingData({ label, count, shards }: wire.DomainFinding.$Properties): object {
  return { label, count, shards }
}
