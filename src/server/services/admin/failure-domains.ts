/** Describes the failure-domain rule's findings, for the cluster status and for plans. */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'
import {
  blockedRepairs,
  sharedDomains,
  type ShardsByLabel,
} from '../../../placement/scheduler/domain-report.ts'
import { allowsSharing } from '../../../placement/state/enforced-rule.ts'
import { shardsText } from '../../../placement/state/shard-name.ts'
import type { ClusterProblem } from './cluster-problems.ts'

/** The alternative to adding a failure domain, for the end of a message. */
export const ALLOW_SHARING =
  'allow sharing with "kvctl config set allowSharedDomains=1", after which one failure can cost a quorum'

/** Maximum number of shard ids in one finding of the status. */
const LISTED_SHARDS_MAX = 100

export interface DomainStatus {
  readonly domains: wire.DomainStatus.$Properties | null
  readonly problems: readonly ClusterProblem[]
}

/** The status takes two passes over all shards, so it is computed once per version of the view. */
const CACHE = new WeakMap<
  ClusterView,
  { version: number; replicas: number; status: DomainStatus }
>()

/** @param replicas the replication factor; 0 = unknown, because placement does not respond */
export function domainStatus(view: ClusterView, replicas: number): DomainStatus {
  if (replicas === 0) return { domains: null, problems: [] }
  const cached = CACHE.get(view)
  if (cached?.version === view.version && cached.replicas === replicas) return cached.status
  const status = computeStatus(view, replicas)
  CACHE.set(view, { version: view.version, replicas, status })
  return status
}

function computeStatus(view: ClusterView, replicas: number): DomainStatus {
  const sharingAllowed = allowsSharing(view)
  const shared = sharedDomains(view, replicas)
  const blocked = blockedRepairs(view, replicas)
  // Sharing that an administrator has allowed is reported, but does not make the cluster degraded.
  const violations = sharingAllowed ? [] : sharingTexts(shared)
  const waits = [...blocked].map(([label, shards]) => {
    const why = `every free node is in a ${label} that already has its share of the replicas`
    return `repair of ${shardsText(shards)} is waiting, because ${why}: restore or add a ${label}, or ${ALLOW_SHARING}`
  })
  return {
    domains: { sharingAllowed, shared: findingsOf(shared), blocked: findingsOf(blocked) },
    problems: [
      ...violations.map((text) => ({ kind: 'shared-domain', node: 0, text }) as const),
      ...waits.map((text) => ({ kind: 'repair-blocked', node: 0, text }) as const),
    ],
  }
}

/** One phrase for each label at which shards violate the rule. */
export function sharingTexts(shared: ShardsByLabel): string[] {
  return [...shared].map(([label, shards]) => {
    const verb = shards.length === 1 ? 'has' : 'have'
    return `${shardsText(shards)} ${verb} too many replicas in one ${label}`
  })
}

function findingsOf(found: ShardsByLabel): wire.DomainFinding.$Properties[] {
  return [...found].map(([label, shards]) => {
    const first = shards.toSorted((a, b) => a - b).slice(0, LISTED_SHARDS_MAX)
    return { label, count: shards.length, shards: first }
  })
}
