/**
 * The `ListWait` requests of one client. A node cannot tell that a caller has aborted: the request
 * keeps its place in the node's queue, and would use up a wake-up. The client therefore leaves it
 * open, and its next wait for the same list continues that request instead of sending another.
 */
import { keyBytes } from '../../../base/ids.ts'
import { onAbort, reasonOf } from '../abort.ts'
import type { ClientCore } from '../client-core.ts'
import type { CallOptions } from '../options/options.ts'
import type { KeyName } from '../transactions/wanted-keys.ts'

/** A node ends one wait request after this many milliseconds. */
const POLL_MS_MAX = 30_000

interface Poll extends KeyName {
  /** When the node ends the request, on the monotonic clock. */
  readonly endMs: number
  readonly isReady: Promise<boolean>
}

/** The open requests whose callers have aborted. */
const abandonedPolls = new WeakMap<ClientCore, Set<Poll>>()

/** Waits for an element with one request. It may return false before `endMs`. */
export function pollList(
  core: ClientCore,
  target: KeyName,
  endMs: number,
  options: CallOptions,
): Promise<boolean> {
  const { signal } = options
  if (signal?.aborted === true) return Promise.reject(reasonOf(signal))
  const poll = adopt(core, target, endMs) ?? send(core, target, endMs, options)
  if (signal === undefined) return poll.isReady
  return new Promise((resolve, reject) => {
    const unsubscribe = onAbort(signal, () => {
      abandon(core, poll)
      reject(reasonOf(signal))
    })
    poll.isReady.finally(unsubscribe).then(resolve, reject)
  })
}

function send(core: ClientCore, target: KeyName, latestMs: number, options: CallOptions): Poll {
  const { dispatcher } = core
  const endMs = Math.min(latestMs, dispatcher.nowMs() + POLL_MS_MAX)
  const listWait = {
    keyspace: target.keyspace,
    key: keyBytes(target.key),
    // Read at every send, so that a request that is resent to another node waits only the rest.
    get waitMs(): number {
      return Math.max(1, Math.ceil(endMs - dispatcher.nowMs()))
    },
  }
  const isReady = core.invoke(
    { kind: 'read', request: { listWait }, ...target },
    endMs + core.timeoutMs(options),
    undefined,
    (response) => response.listWait?.ready === true,
  )
  return { ...target, endMs, isReady }
}

function abandon(core: ClientCore, poll: Poll): void {
  const polls = abandonedPolls.get(core) ?? new Set()
  abandonedPolls.set(core, polls.add(poll))
  const forget = (): void => void polls.delete(poll)
  poll.isReady.then(forget, forget)
}

/** Takes over an abandoned request that is not yet due, and ends by `latestMs`. */
function adopt(core: ClientCore, { keyspace, key }: KeyName, latestMs: number): Poll | undefined {
  const polls = abandonedPolls.get(core)
  if (polls === undefined) return undefined
  const nowMs = core.dispatcher.nowMs()
  for (const poll of polls) {
    if (poll.keyspace !== keyspace || poll.key !== key) continue
    if (poll.endMs <= nowMs || poll.endMs > latestMs) continue
    polls.delete(poll)
    return poll
  }
  return undefined
}
