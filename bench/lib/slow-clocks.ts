/**
 * Slows the clocks and timers of a process, so that a share of a core looks like a whole one to it.
 * Timeouts, batching delays and the load policy then keep their proportion to the work.
 */
import { syncBuiltinESMExports } from 'node:module'
import timers from 'node:timers'
import promises from 'node:timers/promises'

export interface SlowTime {
  /** The seconds that pass in one real second. */
  readonly speed: number
  /** When the slow wall clock equals the real one. Processes that share it agree on the time. */
  readonly originMs: number
}

/** Call before the SDK or a node is loaded, because they keep the functions that they find. */
export function slowClocks({ speed, originMs }: SlowTime): void {
  const [monotonicMs, wallMs] = [performance.now.bind(performance), Date.now]
  performance.now = () => monotonicMs() * speed
  // `eventLoopUtilization` stays real, like the kernel's counters with which a node compares it.
  Object.defineProperty(performance.nodeTiming, 'idleTime', {
    get: () => performance.eventLoopUtilization().idle * speed,
  })
  Date.now = () => Math.floor(originMs + (wallMs() - originMs) * speed)
  globalThis.Date = new Proxy(Date, {
    construct: (real, args, target) =>
      Reflect.construct(real, args.length === 0 ? [Date.now()] : args, target) as Date,
  })
  const slow = (owner: object, name: string, delayAt: number): void => {
    const real = Reflect.get(owner, name) as (...args: unknown[]) => unknown
    Reflect.set(owner, name, (...args: unknown[]) => {
      args[delayAt] = Math.min(Math.ceil(Number(args[delayAt] ?? 0) / speed), 2 ** 31 - 1)
      return real(...args)
    })
  }
  for (const owner of [globalThis, timers]) {
    slow(owner, 'setTimeout', 1)
    slow(owner, 'setInterval', 1)
  }
  slow(promises, 'setTimeout', 0)
  slow(AbortSignal, 'timeout', 0)
  syncBuiltinESMExports()
}

/** The environment in which another process has the same clocks. */
export function slowEnvironment(time: SlowTime): Record<string, string> {
  const preload = `import { slowClocks } from ${JSON.stringify(import.meta.url)}
slowClocks(${JSON.stringify(time)})`
  return { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(preload)}` }
}
