/**
 * Applies the limit on rewritten bytes (shard/evaluation/rewrites.ts) across shards. Each shard
 * enforces it for its own part, but a node may have a replica of every participant, and a yes vote
 * cannot be taken back. So if a transaction edits enough keys to exceed the limit, the gateway
 * first reads their sizes and adds them up for each node.
 */
import { timestamp, type NodeId } from '../../../base/ids.ts'
import { rewriteBytesOf } from '../../../config/memory.ts'
import { isEdit, rewriteLimitOf, rewritesTooMuch } from '../../../shard/evaluation/rewrites.ts'
import type { TransactOperation } from '../../../shard/messages/command.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { decodeContext } from '../../../versions/context.ts'
import { errorOfRejection } from '../../common/routing/replies.ts'
import { readKeys } from '../read/read-keys.ts'
import type { GatewayContext } from '../shared/context.ts'
import { keysByKeyspace, qualifiedKey } from '../shared/shard-fragments.ts'
import type { TransactionCall } from './transaction-call.ts'

/** Keys in one read, so that a refusal does not wait for the sizes of all. */
const KEYS_PER_READ = 128

/** Calls `commit` unless the transaction is refused. A refusal fences its operation id. */
export function checkRewrites(
  call: TransactionCall,
  operations: readonly TransactOperation[],
  commit: () => void,
): void {
  const { context, deadlineMs } = call
  const { limits } = context.cluster
  const rewriteBytes = rewriteBytesOf(context.options.config.memory)
  const limit = rewriteLimitOf({ rewriteBytes, limits })
  const keysMax = limit / limits.valueBytes
  const edited = operations.length > keysMax ? rewritesIn(context, operations) : []
  if (edited.length <= keysMax) {
    commit()
    return
  }
  const remaining = [...keysByKeyspace(edited)].map(([keyspace, keys]) => ({
    keyspace,
    keys: [...keys],
  }))
  const bytesOn = new Map<NodeId, number>()
  const readNext = (): void => {
    const next = remaining.find(({ keys }) => keys.length > 0)
    if (next === undefined) {
      commit()
      return
    }
    const { keyspace } = next
    const keys = next.keys.splice(0, KEYS_PER_READ)
    const read = { kind: 'get', keyspace, keys, at: timestamp(0), sizesOnly: true } as const
    readKeys(context, read, deadlineMs, (result) =>
      call.resume(() => {
        if ('error' in result) {
          // A copy of the request may have committed.
          call.recoverOutcome(result.error)
          return
        }
        const { shards } = context
        for (const row of result.rows) {
          const { key, value } = row
          const isRewritten = edited.some(
            (each) => each.key === key && each.keyspace === keyspace && rewrites(each, row),
          )
          const bytes = isRewritten && value?.type === 'int' ? Number(value.value) : 0
          const { replicas } = shards.descriptorAt(shards.slotOf(context.tokenOf(keyspace, key)))
          for (const { node } of replicas) bytesOn.set(node, (bytesOn.get(node) ?? 0) + bytes)
        }
        if (Math.max(...bytesOn.values()) <= limit) readNext()
        else call.recoverOutcome(errorOfRejection(rewritesTooMuch(limit)))
      }),
    )
  }
  readNext()
}

/** The writes that may rewrite a stored value. Only the first write of a key can. */
function rewritesIn(
  { cluster }: GatewayContext,
  operations: readonly TransactOperation[],
): TransactOperation[] {
  const written = new Set<string>()
  return operations.filter((operation) => {
    const { op, keyspace, key } = operation
    const name = qualifiedKey(keyspace, key)
    if (op === 'get' || written.has(name)) return false
    written.add(name)
    if (isEdit(operation)) return true
    if (operation.op !== 'put' || operation.context.length === 0) return false
    const policy = operation.policy ?? cluster.rules(keyspace)?.policy
    return policy === 'auto' || policy === 'text'
  })
}

/** A put is merged only if the key has changed since its writer read it. */
function rewrites(operation: TransactOperation, { key, timestamp: at }: ReadRow): boolean {
  if (operation.op !== 'put') return true
  const seen = decodeContext(operation.keyspace, key, operation.context)
  return seen !== undefined && seen.timestamp !== at
}
