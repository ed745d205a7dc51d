/**
 * The server side of the map feed: pushes changes of this node's cluster state to the nodes that
 * watch it. In a large cluster, hundreds of nodes may start or fail at once, and each is a change.
 * After a push to many watchers it therefore pauses, and combines what changes meanwhile.
 */
import type { Scheduler, Timer } from '../../../base/clock.ts'
import type { MapUpdate } from '../../../net/peer/transport.ts'
import type { MapDelta } from '../../../placement/map/cluster-view.ts'
import { encodeDelta } from '../../../placement/map/delta-codec.ts'
import type { ClusterState } from './cluster-state.ts'
import type { LeaderHint } from './leader-table.ts'

/** Up to this many watchers get each change at once. */
const FEW_WATCHERS = 8
/** The length of a pause for each watcher, in milliseconds. */
const PAUSE_MS_PER_WATCHER = 1
const NO_DELTA = Buffer.alloc(0)

interface MapPublisherOptions {
  readonly cluster: ClusterState
  readonly scheduler: Pick<Scheduler, 'after'>
  readonly deltaSince: (version: number) => MapDelta
  /** The leaders of all shards, for a new watcher. */
  readonly leaderHints: () => readonly LeaderHint[]
}

export class MapPublisher {
  private readonly options: MapPublisherOptions
  private readonly watchers = new Set<(update: MapUpdate) => void>()
  private pause: Timer | undefined
  /** The hints that wait for the end of the pause. */
  private readonly hints: LeaderHint[] = []

  constructor(options: MapPublisherOptions) {
    this.options = options
    options.cluster.onChange((delta) => {
      // Version 0 marks local descriptors, which watchers ignore.
      if (this.pause === undefined && delta.version > 0) this.publish(delta, [])
    })
  }

  publishLeaderHints(hints: readonly LeaderHint[]): void {
    if (this.pause === undefined) this.publish(undefined, hints)
    else for (const hint of hints) this.hints.push(hint)
  }

  watch(since: number, push: (update: MapUpdate) => void, cancelled: AbortSignal): void {
    // The watcher may have cancelled while it waited for bootstrap.
    if (cancelled.aborted) return
    push(this.updateOf(this.changesSince(since), this.options.leaderHints()))
    this.watchers.add(push)
    cancelled.addEventListener('abort', () => this.watchers.delete(push))
  }

  close(): void {
    this.pause?.cancel()
  }

  private publish(delta: MapDelta | undefined, leaders: readonly LeaderHint[]): void {
    const { size } = this.watchers
    if (size === 0) return
    const update = this.updateOf(delta, leaders)
    for (const push of this.watchers) push(update)
    if (size <= FEW_WATCHERS) return
    this.pause = this.options.scheduler.after(size * PAUSE_MS_PER_WATCHER, () => {
      this.pause = undefined
      const changes = this.changesSince(update.version)
      const hints = this.hints.splice(0)
      if (changes !== undefined || hints.length > 0) this.publish(changes, hints)
    })
  }

  private changesSince(version: number): MapDelta | undefined {
    const { cluster, deltaSince } = this.options
    return version >= cluster.view.version ? undefined : deltaSince(version)
  }

  private updateOf(delta: MapDelta | undefined, leaders: readonly LeaderHint[]): MapUpdate {
    const { version } = this.options.cluster.view
    return { version, delta: delta === undefined ? NO_DELTA : encodeDelta(delta), leaders }
  }
}
