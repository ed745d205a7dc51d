/**
 * Wraps a unary call, which may write without operation ids. The gateway then mints the ids and
 * acts as their client. Like any client, it must acknowledge the outcomes it has seen by advancing
 * its low-water mark. Otherwise the shards would keep each outcome for a minute, and a few large
 * batches would fill their deduplication tables.
 */
import type { Keep, OperationIds, SentId } from '../../../base/operation-ids.ts'
import { currentScope } from '../../../flow/request-scope.ts'
import type { Identity } from '../../../net/grpc/caller.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import type { wire } from '../../../net/wire/protobuf.ts'

export class UnaryWriter implements Requester {
  readonly client = ''
  readonly actor = ''
  private readonly call: Requester
  private readonly ids: OperationIds
  private readonly minted: { readonly id: SentId; readonly keep: Keep }[] = []

  constructor(call: Requester, ids: OperationIds) {
    this.call = call
    this.ids = ids
  }

  get peer(): string {
    return this.call.peer
  }

  get identity(): Identity | undefined {
    return this.call.identity
  }

  get connected(): boolean {
    return this.call.connected
  }

  /** Mints an id that stays outstanding until this call responds. */
  mint(keep: Keep): SentId {
    // An id that is never released would hold back the low-water mark forever.
    if (this.minted.length === 0) currentScope()?.onFailure?.(() => this.release(true))
    const id = this.ids.mint(0)
    this.minted.push({ id, keep })
    return id
  }

  respond(requestId: number, response: wire.Response.$Properties): void {
    // An error includes an id if its outcome is unknown, and the caller may resolve that id later.
    const results = response.batchPut?.results ?? [response]
    this.release(results.some(({ error }) => Boolean(error?.id) || error?.name === 'INTERNAL'))
    this.call.respond(requestId, response)
  }

  private release(isInDoubt: boolean): void {
    for (const { id, keep } of this.minted.splice(0)) {
      if (isInDoubt) this.ids.markUnknown(id, keep)
      else this.ids.acknowledge(id)
    }
  }
}
