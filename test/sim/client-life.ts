/**
 * One run of a simulated client process. When it crashes, its requests never complete. Its owner
 * keeps the ids of the writes that it started, as a program that persists them would, and can
 * resolve them through another client.
 */
import { keyBytes, type NodeId } from '../../src/base/ids.ts'
import type { Call, CallInit } from '../../src/client/dispatch/call.ts'
import type { Client } from '../../src/client/api/client.ts'
import { Dispatcher } from '../../src/client/dispatch/dispatcher.ts'
import type { UnresolvedOperation } from '../../src/client/wire/errors.ts'
import type { NodeTime } from '../cluster/rig/rig-time.ts'

/** The process that made the request has crashed. */
export class ClientCrashed extends Error {
  override readonly name = 'ClientCrashed'
}

/** A dispatcher that records the writes that it starts. */
export class WatchedDispatcher extends Dispatcher {
  readonly begun: UnresolvedOperation[] = []

  override submit(init: CallInit): Call {
    const { header, keyspace, key, keys } = init
    if (header !== undefined) {
      const id = this.ids.operationId(header.id)
      this.begun.push({ id, keys: keys ?? [{ keyspace, key: keyBytes(key) }] })
    }
    return super.submit(init)
  }
}

export class ClientLife {
  readonly id: NodeId
  readonly client: Client
  isOver = false
  private readonly time: NodeTime
  private readonly begun: UnresolvedOperation[]
  private readonly whenOver = new Set<() => void>()

  constructor(id: NodeId, time: NodeTime, client: Client, begun: UnresolvedOperation[]) {
    this.id = id
    this.time = time
    this.client = client
    this.begun = begun
  }

  /** Settles like the request, or throws `ClientCrashed` if the process dies first. */
  during<Answer>(request: () => Promise<Answer>): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const over = (): void => reject(new ClientCrashed('the client crashed'))
      this.whenOver.add(over)
      const settled = (): boolean => this.whenOver.delete(over)
      request()
        .finally(settled)
        .then(resolve, (error: unknown) =>
          reject(error instanceof Error ? error : new Error(String(error))),
        )
    })
  }

  /** The writes started since the last call, oldest first. */
  takeBegun(): UnresolvedOperation[] {
    return this.begun.splice(0)
  }

  crash(): void {
    this.isOver = true
    this.time.kill()
    for (const over of this.whenOver) over()
    this.whenOver.clear()
  }
}
