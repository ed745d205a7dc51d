/**
 * Deletes the rows of dropped keyspaces (docs/design/06-placement.md; docs/decisions/0011). Once a
 * second the leaders on this node check whether their shards still have rows of a keyspace that
 * placement dropped. If so, they log a command that drops it, and apply deletes the rows. Each such
 * command makes every replica delete ranges of rows, so a node logs only a few at a time.
 *
 * While a transaction is prepared in such a keyspace the command has no effect. It is repeated a
 * second later.
 */
import { keyspaceId, type KeyspaceId } from '../../base/ids.ts'
import type { ClusterView } from '../../placement/view.ts'
import type { Command } from '../../shard/messages/command.ts'
import type { KeyspaceRange } from '../../shard/state/dropped-keyspaces.ts'
import { ownCall } from '../calls/calls.ts'
import type { KvReplica } from '../replica/kv-replica.ts'

/** The most commands that are logged in one second. */
const SHARDS_PER_TICK = 8

export class KeyspacePurge {
  private readonly view: ClusterView
  private readonly replicas: () => Iterable<KvReplica>
  /** Replicas whose command is not answered yet. */
  private readonly open = new Set<KvReplica>()

  constructor(view: ClusterView, replicas: () => Iterable<KvReplica>) {
    this.view = view
    this.replicas = replicas
  }

  /** Call once a second. */
  tick(): void {
    if (!this.view.hasDropped) return
    let told = 0
    for (const replica of this.replicas()) {
      if (!replica.serving || this.open.has(replica)) continue
      const dropped = this.droppedIn(replica)
      if (dropped === undefined) continue
      this.propose(replica, this.rangeAround(dropped))
      if (++told === SHARDS_PER_TICK) return
    }
  }

  private droppedIn({ machine }: KvReplica): KeyspaceId | undefined {
    for (const keyspace of machine.keyspaces()) {
      if (this.view.isDropped(keyspace)) return keyspace
    }
    return undefined
  }

  /** The range covers all neighbours that were dropped too, so that shards remember few ranges. */
  private rangeAround(keyspace: KeyspaceId): KeyspaceRange {
    let from: number = keyspace
    let to = keyspace + 1
    while (from > 1 && this.view.isDropped(keyspaceId(from - 1))) from--
    while (this.view.isDropped(keyspaceId(to))) to++
    return { from: keyspaceId(from), to: keyspaceId(to) }
  }

  private propose(replica: KvReplica, range: KeyspaceRange): void {
    const command: Command = { kind: 'drop-keyspaces', ...range }
    this.open.add(replica)
    replica.submit(
      ownCall(command, replica.descriptor.epoch.range, () => {
        this.open.delete(replica)
      }),
    )
  }
}
