/**
 * Records a CPU profile of this process with V8's sampling profiler. It opens no debugging port.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'

/** Concurrent callers share one profile, so that they cannot multiply its cost. */
let running: Promise<Uint8Array> | undefined

/** Returns a gzipped `.cpuprofile`, which names functions but contains none of their data. */
export function cpuProfile(seconds: number): Promise<Uint8Array> {
  return (running ??= record(seconds).finally(() => (running = undefined)))
}

async function record(seconds: number): Promise<Uint8Array> {
  const { Session } = await import('node:inspector/promises')
  const session = new Session()
  session.connect()
  try {
    await session.post('Profiler.enable')
    await session.post('Profiler.start')
    await delay(seconds * 1000, undefined, { ref: false })
    const { profile } = await session.post('Profiler.stop')
    return await promisify(gzip)(JSON.stringify(profile))
  } finally {
    session.disconnect()
  }
}
