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
export class RecordingDispatcher extends Dispatcher {
  readonly started: UnresolvedOperation[] = []

  override submit(init: CallInit): Call {
    const { header, keyspace, key, keys } = init
    if (header !== undefined) {
      const id = this.ids.operationId(header.id)
      this.started.push({ id, keys: keys ?? [{ keyspace, key: keyBytes(key) }] })
    }
    return super.submit(init)
  }
}

export class ClientProcess {
  readonly id: NodeId
  readonly client: Client
  isOver = false
  readonly time: NodeTime
  private readonly started: UnresolvedOperation[]
  private readonly whenOver = new Set<() => void>()

  constructor(id: NodeId, time: NodeTime, client: Client, started: UnresolvedOperation[]) {
    this.id = id
    this.time = time
    this.client = client
    this.started = started
  }

  /** Settles like the request, or throws `ClientCrashed` if the process dies first. */
  during<Response>(request: () => Promise<Response>): Promise<Response> {
    return new Promise((resolve, reject) => {
      const over = (): void => reject(new ClientCrashed('the client crashed'))
      this.whenOver.add(over)
      const unsubscribe = (): boolean => this.whenOver.delete(over)
      request()
        .finally(unsubscribe)
        .then(resolve, (error: unknown) =>
          reject(error instanceof Error ? error : new Error(String(error))),
        )
    })
  }

  /** The writes started since the last call, oldest first. */
  takeStarted(): UnresolvedOperation[] {
    return this.started.splice(0)
  }

  crash(): void {
    this.isOver = true
    this.time.kill()
    for (const over of this.whenOver) over()
    this.whenOver.clear()
  }
}
