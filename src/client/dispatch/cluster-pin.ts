/**
 * Pins a client to one cluster: the `clusterId` option, or else the cluster found at first contact.
 * The id never changes afterwards.
 *
 * At first contact a seed address may already belong to another cluster, and that node may respond
 * first. The seeds that are dialed in parallel therefore vote, and a tie is an error.
 */
import type { Scheduler, Timer } from '../../base/clock.ts'
import { invalid, RingKvError } from '../../base/errors.ts'
import { wrongCluster } from '../../net/grpc/cluster-id.ts'
import type { ClusterCheck } from '../../net/session/session-client.ts'

/** Number of seed addresses that are dialed in parallel. */
export const SEEDS_AT_ONCE = 3
/** How long a vote waits for further seeds after the first response, milliseconds. */
const VOTE_GRACE_MS = 500
const CLUSTER_ID = /^[\x21-\x7e]{1,64}$/

interface Vote {
  readonly voters: number
  /** Cluster id by address; undefined for a node that is unreachable or reports none. */
  readonly ballots: Map<string, string | undefined>
  readonly waiters: (() => void)[]
  timer: Timer | undefined
}

export class ClusterPin implements ClusterCheck {
  /** Undefined until a node has reported one. */
  id: string | undefined
  /** Set if the last vote ended in a tie. No node is admitted then. */
  tie: RingKvError | undefined
  private readonly scheduler: Scheduler
  private vote: Vote | undefined

  /** Throws `INVALID_ARGUMENT` if `id` cannot be a cluster id. */
  constructor(id: string | undefined, scheduler: Scheduler) {
    if (id !== undefined && (typeof id !== 'string' || !CLUSTER_ID.test(id))) {
      throw invalid('clusterId must be 1 to 64 printable ASCII characters without spaces')
    }
    this.id = id
    this.scheduler = scheduler
  }

  /** Call before dialing the first of `seeds` addresses. Does nothing once an id is pinned. */
  beginVote(seeds: number): void {
    if (this.id !== undefined || this.vote !== undefined) return
    this.tie = undefined
    const voters = Math.min(seeds, SEEDS_AT_ONCE)
    this.vote = { voters, ballots: new Map(), waiters: [], timer: undefined }
  }

  async admit(address: string, id: string | undefined): Promise<void> {
    const { vote } = this
    if (vote !== undefined) {
      await new Promise<void>((resolve) => {
        vote.waiters.push(resolve)
        vote.timer ??= this.scheduler.after(VOTE_GRACE_MS, () => this.decide(vote))
        vote.ballots.set(address, id)
        this.decideIfClear(vote)
      })
    }
    if (this.tie !== undefined) throw this.tie
    this.id ??= id
    if (id !== undefined && id !== this.id) throw wrongCluster(id, this.id!)
  }

  unreachable(address: string): void {
    const { vote } = this
    if (vote === undefined || vote.ballots.has(address)) return
    vote.ballots.set(address, undefined)
    this.decideIfClear(vote)
  }

  /** Ends a vote without waiting for further seeds. */
  close(): void {
    if (this.vote !== undefined) this.decide(this.vote)
  }

  private decideIfClear(vote: Vote): void {
    if (vote.waiters.length === 0) {
      // No seed is up yet: the vote starts over.
      if (vote.ballots.size >= vote.voters) vote.ballots.clear()
      return
    }
    const hasMajority = (tally(vote)[0]?.count ?? 0) > vote.voters / 2
    if (hasMajority || vote.ballots.size >= vote.voters) this.decide(vote)
  }

  private decide(vote: Vote): void {
    this.vote = undefined
    vote.timer?.cancel()
    const [first, second] = tally(vote)
    if (second === undefined || second.count < first!.count) this.id = first?.id
    else this.tie = tieError(vote)
    for (const resume of vote.waiters) resume()
  }
}

/** The reported ids, the most frequent first. */
function tally({ ballots }: Vote): { id: string; count: number }[] {
  const ids = [...ballots.values()].filter((id) => id !== undefined)
  return [...new Set(ids)]
    .map((id) => ({ id, count: ids.filter((other) => other === id).length }))
    .sort((left, right) => right.count - left.count)
}

function tieError({ ballots }: Vote): RingKvError {
  const reported = [...ballots].flatMap(([address, id]) =>
    id === undefined ? [] : [`${address}: ${id}`],
  )
  return new RingKvError(
    'WRONG_CLUSTER',
    `the addresses belong to different clusters (${reported.sort().join('; ')}): ` +
      'correct them, or specify the cluster id',
  )
}
