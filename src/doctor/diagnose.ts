/**
 * The diagnosis behind `kvctl doctor` and the console: reads the cluster's state and applies the
 * rules.
 */
import { ignoring } from '../base/errors.ts'
import type { AdminClient } from '../client/api/admin/admin-client.ts'
import { backupFindings } from './backup-findings.ts'
import { SEVERITIES, type Cluster, type Finding } from './finding.ts'
import { limitFindings } from './limit-findings.ts'
import { livenessFindings } from './liveness-findings.ts'
import { nodeFindings } from './node-findings.ts'
import { placementFindings } from './placement-findings.ts'
import { recoveryFindings } from './recovery-findings.ts'
import { slowFindings } from './slow-findings.ts'
import { statusOf, unservedProblemOf } from './status-problems.ts'
import { symptomFindings } from './symptom-findings.ts'
import { taskFindings } from './task-findings.ts'
import { unservedFinding, versionFindings } from './version-findings.ts'

type Listings = Pick<Cluster, 'status' | 'nodes' | 'shards'>

/**
 * Returns all findings, most severe first.
 * @param known listings that the caller has just read
 */
export async function diagnose(admin: AdminClient, known?: Listings): Promise<Finding[]> {
  return findingsOf(await examine(admin, known))
}

/** Reads what the rules need. The calls run in parallel, because each may wait for a dead node. */
export async function examine(
  admin: AdminClient,
  known?: Listings,
  hideKeys = false,
): Promise<Cluster> {
  const status = known?.status ?? (await statusOf(admin))
  if (unservedProblemOf(status) !== undefined)
    return { status, nodes: known?.nodes ?? (await admin.list('nodes')), shards: [] }
  const hasPlacement =
    Boolean(status.placementLeader) && !status.problems?.some(({ kind }) => kind === 'no-reports')
  const hasMap = status.shards !== 0
  const [nodes, shards, version, backups, imports, tasks, observed] = await Promise.all([
    known?.nodes ?? admin.list('nodes'),
    known?.shards ?? admin.list('shards'),
    hasMap ? admin.call('ShowVersion') : undefined,
    hasMap ? admin.list('backups') : undefined,
    hasMap ? admin.call('ListImports') : undefined,
    hasPlacement ? admin.list('tasks').catch(ignoring('NO_QUORUM')) : undefined,
    admin.call('ListSymptoms', { hideKeys }).catch(timedOut),
  ])
  const cluster = { status, nodes, shards, version, backups, imports, tasks }
  if (observed !== 'timeout') return { ...cluster, observed }
  const up = nodes.filter(({ liveness, intent }) => liveness === 'up' && intent !== 'removed')
  return {
    ...cluster,
    observed: { missing: up.map(({ id }) => ({ node: id ?? 0, reason: observed })) },
  }
}

/**
 * On an overloaded cluster the symptoms may take too long, which must not cost the other findings.
 */
function timedOut(error: unknown): 'timeout' {
  ignoring('NO_QUORUM')(error)
  return 'timeout'
}

/** Returns all findings, most severe first. */
export function findingsOf(seen: Cluster): Finding[] {
  const cluster = { ...seen, nodes: currentNodes(seen) }
  const unserved = unservedFinding(cluster)
  if (unserved !== undefined) return [unserved]
  const rank = ({ severity }: Finding): number => SEVERITIES.indexOf(severity)
  const found = [
    ...recoveryFindings(cluster),
    ...livenessFindings(cluster),
    ...placementFindings(cluster),
    ...nodeFindings(cluster),
    ...slowFindings(cluster),
    ...symptomFindings(cluster),
    ...limitFindings(cluster),
    ...taskFindings(cluster),
    ...versionFindings(cluster),
    ...backupFindings(cluster),
  ]
  return found.sort((left, right) => rank(left) - rank(right))
}

/**
 * Omits removed nodes, whose last version and labels placement keeps. A node that has just failed
 * is still listed as up for a few seconds, so one that could not be called counts as suspect,
 * unless the caller is known to have failing dials.
 */
function currentNodes({ status, nodes, observed }: Cluster): Cluster['nodes'] {
  const cannotDial = status.problems?.some(
    ({ kind, node }) => kind === 'cannot-dial' && node === status.nodeId,
  )
  const failed = (observed?.missing ?? []).filter(({ reason }) => reason === 'unreachable')
  const ids = new Set(cannotDial === true ? [] : failed.map(({ node }) => node))
  return nodes
    .filter(({ intent }) => intent !== 'removed')
    .map((node) =>
      node.liveness === 'up' && ids.has(node.id) ? { ...node, liveness: 'suspect' } : node,
    )
}
