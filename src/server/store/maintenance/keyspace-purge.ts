/**
 * Deletes the rows of dropped keyspaces. Once a second, each local leader checks whether its shard
 * still has rows of a keyspace that placement has dropped. If so, it proposes a `drop-keyspaces`
 * command, which deletes the rows when it is applied. Each such command causes range deletions on
 * every replica, so a node proposes only a few per second.
 *
 * The command has no effect while a transaction is prepared in the keyspace. It is retried a second
 * later. A keyspace that a backup still has to read is kept until the backup's protected timestamp
 * has passed the drop or has lapsed.
 */
import { keyspaceId, type KeyspaceId } from '../../../base/ids.ts'
import { ownerOf } from '../../../model/receipts.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'
import { protects } from '../../../placement/state/protected-timestamps.ts'
import type { Command } from '../../../shard/messages/command.ts'
import type { KeyspaceRange } from '../../../shard/state/dropped-keyspaces.ts'
import { internalCall } from '../../common/calls/calls.ts'
import type { KvReplica } from '../replica/kv-replica.ts'

/** Maximum number of commands proposed per second. */
const SHARDS_PER_TICK = 8

export class KeyspacePurge {
  private readonly view: ClusterView
  private readonly replicas: () => Iterable<KvReplica>
  private readonly now: () => number
  /** Replicas with a command in flight. */
  private readonly inFlight = new Set<KvReplica>()

  constructor(view: ClusterView, replicas: () => Iterable<KvReplica>, now: () => number) {
    this.view = view
    this.now = now
    this.replicas = replicas
  }

  /** Call once a second. */
  tick(): void {
    if (!this.view.hasDropped) return
    let proposed = 0
    for (const replica of this.replicas()) {
      if (!replica.serving || this.inFlight.has(replica)) continue
      const dropped = this.droppedIn(replica)
      if (dropped === undefined) continue
      this.propose(replica, this.rangeAround(dropped))
      if (++proposed === SHARDS_PER_TICK) return
    }
  }

  private droppedIn({ machine }: KvReplica): KeyspaceId | undefined {
    for (const keyspace of machine.keyspaces()) {
      if (this.isPurgeable(ownerOf(keyspace))) return ownerOf(keyspace)
    }
    return [...machine.conflictsDue.keys()].find((keyspace) => this.isPurgeable(keyspace))
  }

  private isPurgeable(keyspace: KeyspaceId): boolean {
    const { view } = this
    const dropped = view.dropped(keyspace)
    if (dropped === undefined || dropped.wasHidden === true) return view.isDropped(keyspace)
    return !view.protectedTimestamps.some(
      (record) =>
        record.backup !== undefined &&
        protects(record, keyspace) &&
        record.readAt < dropped.droppedAt &&
        record.expiresAt > this.now(),
    )
  }

  /** Extends the range over adjacent dropped keyspaces, so that shards have few ranges to store. */
  private rangeAround(keyspace: KeyspaceId): KeyspaceRange {
    // Recoveries and restores leave gaps of millions of ids, so ids are not tried one by one.
    const known = [...this.view.allKeyspaces(), ...this.view.droppedKeyspaces()].map(({ id }) => id)
    const kept = known.filter((id) => !this.isPurgeable(id))
    const from = Math.max(0, ...kept.filter((id) => id < keyspace)) + 1
    const to = Math.min(Math.max(...known) + 1, ...kept.filter((id) => id > keyspace))
    return { from: keyspaceId(from), to: keyspaceId(to) }
  }

  private propose(replica: KvReplica, range: KeyspaceRange): void {
    const command: Command = { kind: 'drop-keyspaces', ...range }
    this.inFlight.add(replica)
    replica.submit(
      internalCall(command, replica.descriptor.epoch.range, () => {
        this.inFlight.delete(replica)
      }),
    )
  }
}
