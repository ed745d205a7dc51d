/** Reads the CPU and memory usage of processes from Linux's /proc. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { mean, sum } from './statistics.ts'

/** Clock ticks per second in /proc (USER_HZ). */
const TICKS_PER_SECOND = 100
/** A server that uses less than this share of a core has finished its background work. */
const IDLE_SHARE = 0.05
const SETTLE_SECONDS_MAX = 30

/** The cumulative CPU time of a process, in seconds. */
export function cpuSeconds(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ')
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND
}

/** As `cpuSeconds`, but finer than a clock tick. It omits the threads that have exited. */
export function threadSeconds(pid: number): number {
  return scheduledSeconds(pid, 0)
}

/** The time that a process's threads spent runnable but waiting for a CPU, in seconds. */
export function runQueueSeconds(pid: number): number {
  return scheduledSeconds(pid, 1)
}

/** The sum of a field of `schedstat` over the threads of a process. */
function scheduledSeconds(pid: number, field: number): number {
  const secondsOf = (thread: string): number => {
    try {
      const fields = readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8').split(' ')
      return Number(fields[field]) / 1e9
    } catch {
      // The thread has just exited.
      return 0
    }
  }
  return sum(readdirSync(`/proc/${pid}/task`).map(secondsOf))
}

/** The resident memory of a process, in MiB. */
export function residentMib(pid: number): number {
  return Number(/^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024
}

/** The peak resident memory of a process, in MiB. */
export function peakMib(pid: number): number {
  return Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024
}

/** Makes `peakMib` start again from the current resident memory. */
export function resetPeak(pid: number): void {
  writeFileSync(`/proc/${pid}/clear_refs`, '5')
}

/** The fraction of a core that each process uses over `seconds`. */
export async function cpuShares(pids: readonly number[], seconds: number): Promise<number[]> {
  const before = pids.map(cpuSeconds)
  await pause(seconds * 1000)
  return pids.map((pid, at) => (cpuSeconds(pid) - before[at]!) / seconds)
}

/** Waits for compactions and the like, which would take CPU time from another system's turn. */
export async function settled(
  pids: readonly number[],
  secondsMax = SETTLE_SECONDS_MAX,
): Promise<void> {
  for (let second = 0; second < secondsMax; second++) {
    if (mean(await cpuShares(pids, 1)) < IDLE_SHARE) return
  }
}

/** The bytes that a process has read from the disk, not from the page cache. */
export function diskReadBytes(pid: number): number {
  return Number(/^read_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))![1])
}
