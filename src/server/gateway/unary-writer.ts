/**
 * A unary call, which may write without operation ids. Then the gateway mints them, and so is
 * their client. Like any other it must tell the shards which outcomes it has seen. Else they would
 * remember each for a minute, and a few large batches would fill their tables.
 */
import type { OperationIds, SentId } from '../../base/operation-ids.ts'
import { currentScope } from '../../base/request-scope.ts'
import type { Identity } from '../../net/grpc/caller.ts'
import type { Requester } from '../../net/session/request-handler.ts'
import type { wire } from '../../net/wire/protobuf.ts'

export class UnaryWriter implements Requester {
  readonly client = ''
  readonly actor = ''
  private readonly call: Requester
  private readonly ids: OperationIds
  private readonly minted: SentId[] = []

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

  /** An id that is open until this call is answered. */
  mint(): SentId {
    // An id that stays open would hold back the low-water mark for good.
    if (this.minted.length === 0) currentScope()?.onFailure?.(() => this.release(true))
    const id = this.ids.mint(0)
    this.minted.push(id)
    return id
  }

  respond(requestId: number, response: wire.Response.$Properties): void {
    // An error names an id if its outcome is unknown. The caller may then ask for it.
    const results = response.batchPut?.results ?? [response]
    this.release(results.some(({ error }) => Boolean(error?.id) || error?.name === 'INTERNAL'))
    this.call.respond(requestId, response)
  }

  private release(isInDoubt: boolean): void {
    for (const id of this.minted.splice(0)) {
      if (isInDoubt) this.ids.giveUp(id)
      else this.ids.settle(id)
    }
  }
}
