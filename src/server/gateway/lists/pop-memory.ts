/**
 * Makes large pops wait for the memory of their responses. A read that finds no room is dropped and
 * repeated, but a pop cannot be taken back. So if lists may be large, the gateway first asks the
 * leader how much the pop would take, and charges that to the request.
 */
import { RingKvError } from '../../../base/errors.ts'
import { timestamp } from '../../../base/ids.ts'
import type { Refusal } from '../../../flow/limits.ts'
import { currentScope } from '../../../flow/request-scope.ts'
import type { PopOperation, TransactOperation } from '../../../shard/messages/command.ts'
import type { GatewayContext } from '../shared/context.ts'

/** Up to this `valueBytes`, a pop is not worth a read. */
const UNMEASURED_BYTES_MAX = 4 << 20

/** Calls `done` when the pops among the operations may be sent, which is usually at once. */
export function awaitPopMemory(
  context: GatewayContext,
  operations: readonly TransactOperation[],
  deadlineMs: number,
  done: (refusal?: Refusal) => void,
): void {
  const { limits } = context.cluster
  const account = currentScope()?.account
  const isMeasured = limits.valueBytes > UNMEASURED_BYTES_MAX
  const pops = isMeasured ? operations.filter((operation) => operation.op === 'pop') : []
  if (account === undefined || pops.length === 0) {
    done()
    return
  }
  let [open, total] = [pops.length, 0]
  for (const pop of pops) {
    measure(context, pop, deadlineMs, (bytes) => {
      total += bytes
      if (--open > 0) return
      if (account.takeRows(total, true)) done()
      else account.waitForRows(total, { call: { deadlineMs }, done })
    })
  }
}

/** A read that fails counts as 0 bytes: the pop meets the same fault, and knows what to report. */
function measure(
  context: GatewayContext,
  { keyspace, key, back, count }: PopOperation,
  deadlineMs: number,
  done: (bytes: number) => void,
): void {
  if (!context.cluster.rules(keyspace)) {
    done(0)
    return
  }
  const get = { kind: 'get', keyspace, keys: [key], at: timestamp(0) } as const
  const read = { ...get, sizesOnly: true, pop: { back, count } } as const
  context.router.read(context.tokenOf(keyspace, key), read, deadlineMs, (reply) => {
    const size = reply instanceof RingKvError ? undefined : reply.rows[0]!.value
    done(size?.type === 'int' ? Number(size.value) : 0)
  })
}
