/**
 * Polls until the cluster has completed a requested change. The work continues in the cluster
 * regardless, so an interrupted command resumes waiting when it is run again.
 */
import { systemClock, systemScheduler } from '../../base/clock.ts'
import { sleep } from '../../base/sleep.ts'
import { type AdminClient } from '../../client/api/admin/admin-client.ts'
import { nodesOf, type Host } from '../topology/topology.ts'
import { membersOf } from './members.ts'

const POLL_INTERVAL_MS = 500
const PROGRESS_INTERVAL_MS = 5000
/** Time for the failure detector to notice a dead node, which normally takes a few seconds. */
const DETECTION_TIMEOUT_MS = 20_000

/** The command that is waiting. */
export interface Waiter {
  /** Receives occasional progress messages. */
  readonly notify: (line: string) => void
  /** Throws if the command must stop waiting. */
  throwIfAborted(): void
  /** Throws if waiting has become pointless, as after the crash of an awaited node. */
  throwIfFailed?(): Promise<void>
}

/** Resolves when the nodes at these addresses are up. Ignores members with ids in `gone`. */
export async function awaitUp(
  admin: AdminClient,
  addresses: readonly string[],
  gone: readonly number[],
  waiter: Waiter,
  timeoutMs: number,
): Promise<void> {
  const giveUpAt = systemClock.monotonicMs() + timeoutMs
  await until(waiter, async () => {
    const up = (await membersOf(admin)).filter(({ id, isUp }) => isUp && !gone.includes(id))
    const missing = addresses.filter((address) => !up.some((member) => member.address === address))
    if (missing.length === 0) return ''
    const text = `not joined yet: ${missing.join(', ')}`
    if (systemClock.monotonicMs() < giveUpAt) return text
    throw new Error(`${text}; check "ringkv-deploy logs", fix the cause and run this command again`)
  })
}

/** Throws if a node of these hosts has died, which does not always keep moves from finishing. */
export async function confirmUp(
  admin: AdminClient,
  hosts: readonly Host[],
  waiter: Waiter,
): Promise<void> {
  const giveUpAt = systemClock.monotonicMs() + DETECTION_TIMEOUT_MS
  await until(waiter, async () => {
    const live = (await membersOf(admin)).filter(({ isUp }) => isUp).map(({ address }) => address)
    const silent = nodesOf({ hosts }).filter(({ address }) => !live.includes(address))
    if (silent.length === 0) return ''
    const text = `joined, but not responding: ${silent.map(({ address }) => address).join(', ')}`
    if (systemClock.monotonicMs() < giveUpAt) return text
    throw new Error(text)
  })
}

/** Resolves when none of these nodes is live. Throws if one is still live after the timeout. */
export async function awaitNotLive(
  admin: AdminClient,
  ids: readonly number[],
  waiter: Waiter,
): Promise<void> {
  const giveUpAt = systemClock.monotonicMs() + DETECTION_TIMEOUT_MS
  await until(waiter, async () => {
    const living = (await membersOf(admin)).find(({ id, isUp }) => isUp && ids.includes(id))
    if (living === undefined) return ''
    if (systemClock.monotonicMs() < giveUpAt) return `node ${living.id} still appears to be alive`
    throw new Error(
      `node ${living.id} at ${living.address} is alive and cannot be declared lost; ` +
        'to replace a working host, list both it and its successor in the topology file',
    )
  })
}

/** @param check returns what is still pending, or an empty string when done */
export async function until(waiter: Waiter, check: () => Promise<string>): Promise<void> {
  let reportedAt = systemClock.monotonicMs()
  let last = ''
  for (;;) {
    waiter.throwIfAborted()
    const missing = await check()
    if (missing === '') return
    await waiter.throwIfFailed?.()
    const now = systemClock.monotonicMs()
    if (missing !== last && now - reportedAt >= PROGRESS_INTERVAL_MS) {
      waiter.notify(missing)
      reportedAt = now
      last = missing
    }
    await sleep(systemScheduler, POLL_INTERVAL_MS)
  }
}
