/**
 * Serves a node's part of a scan in key order, from all the requested shards that it can serve.
 *
 * Each replica first makes the read's timestamp stable, under the rules of any MVCC read
 * (shard-read.ts). That cannot be undone: whatever the replica applies later has a greater
 * timestamp, whether or not it still leads. When all have responded, one turn rechecks what else
 * may have changed, freezes their dirty heads and takes an engine snapshot.
 *
 * The shard to which the read was routed must take part, so its rejection is the response. Any
 * other is left out, and the gateway asks for its tokens again.
 */
import type { ShardId } from '../../base/ids.ts'
import { currentScope, runInScope } from '../../base/request-scope.ts'
import type { OrderedRead } from '../../shard/messages/request.ts'
import { orderedPage } from '../../shard/reads/ordered-scan.ts'
import { joinRanges, tokenCount } from '../../shard/token-ranges.ts'
import { abandoned, type CallRejection, type ReadCall } from '../calls/calls.ts'
import { readFailed, servingFailed } from './environment.ts'
import type { KvReplica } from './kv-replica.ts'
import { admitRead, readBytes, readInSnapshot } from './scan-page.ts'

interface LocalReplicas {
  replica(shard: ShardId): KvReplica | undefined
  replicas(): Iterable<KvReplica>
}

/** @param routed the replica of the shard to which the read was routed */
export function serveOrdered(
  local: LocalReplicas,
  routed: KvReplica,
  call: ReadCall,
  read: OrderedRead,
): void {
  const scope = currentScope()
  const { environment } = routed
  const others = read.shards.flatMap((shard) => local.replica(shard) ?? [])
  const replicas = new Set([routed, ...others])
  const stable: KvReplica[] = []
  let waiting = replicas.size
  let rejection: CallRejection | undefined
  const isolated = (run: () => void): void => {
    runInScope(scope, () => {
      try {
        run()
      } catch (error) {
        servingFailed(environment, error)
      }
    })
  }

  const readPage = (): void => {
    if (call.isAbandoned === true) {
      call.onReadOutcome(abandoned())
      return
    }
    if (!admitRead(call, environment, isolated, readPage)) return
    const shards = stable.flatMap((replica) => {
      const isOpen = !replica.isClosed && !replica.raft.isRetired
      return (isOpen && replica.machine.freezeForOrderedScan(read)) || []
    })
    const covered = joinRanges(shards.flatMap(({ ranges }) => ranges))
    const isIndexed = environment.keyIndex.serves(read.keyspace)
    const reply = { kind: 'ordered', readAt: read.at, isIndexed, covered } as const
    if (!isIndexed || covered.length === 0) {
      call.onReadOutcome({ kind: 'read', reply: { ...reply, rows: [], completeTo: undefined } })
      return
    }
    const stored = tokenCount([...local.replicas()].map(({ descriptor }) => descriptor.range))
    call.marks?.push({ stage: 'engine_read', atMs: environment.monotonic.monotonicMs() })
    const reads = orderedPage(read, shards, stored / tokenCount(covered))
    const bytes = readBytes(read, routed.machine.meanRowBytes(read.keyspace))
    readInSnapshot(reads, call, bytes, environment).then(
      (page) =>
        isolated(() =>
          call.onReadOutcome(page ? { kind: 'read', reply: { ...reply, ...page } } : abandoned()),
        ),
      (error: unknown) => readFailed(environment, error),
    )
  }

  for (const replica of replicas) {
    if (rejection !== undefined) return
    const isRouted = replica === routed
    replica.read({
      read,
      rangeEpoch: isRouted ? call.rangeEpoch : replica.descriptor.epoch.range,
      deadlineMs: call.deadlineMs,
      marks: isRouted ? call.marks : undefined,
      onReadOutcome: (outcome) => {
        if (outcome.kind === 'read') stable.push(replica)
        else if (isRouted) call.onReadOutcome((rejection = outcome))
        if (--waiting === 0 && rejection === undefined) isolated(readPage)
      },
    })
  }
}
