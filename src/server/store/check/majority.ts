/** Decides by a majority vote over digests which replicas have diverged. */
import type { NodeId } from '../../../base/ids.ts'

export type Verdict =
  | { readonly kind: 'equal' }
  /** More than half of the compared replicas agree, and `nodes` differ from them. */
  | { readonly kind: 'minority'; readonly nodes: readonly NodeId[] }
  /** The replicas differ and no majority agrees. With two replicas, either one may be corrupt. */
  | { readonly kind: 'unclear' }

/** @param digests the digest of each compared replica, by node */
export function verdictOf(digests: ReadonlyMap<NodeId, string>): Verdict {
  const votes = new Map<string, number>()
  for (const digest of digests.values()) votes.set(digest, (votes.get(digest) ?? 0) + 1)
  if (votes.size <= 1) return { kind: 'equal' }
  for (const [agreed, count] of votes) {
    if (count * 2 <= digests.size) continue
    const nodes = [...digests].filter(([, digest]) => digest !== agreed).map(([node]) => node)
    return { kind: 'minority', nodes }
  }
  return { kind: 'unclear' }
}
