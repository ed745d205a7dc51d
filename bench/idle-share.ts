/** What processes use, as Linux counts it. */
import { readdirSync, readFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'

/** Clock ticks a second in /proc. */
const TICKS = 100

/** Processor seconds of a process until now. */
export function spent(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ')
  return (Number(fields[11]) + Number(fields[12])) / TICKS
}

/** Seconds for which threads of a process were ready to run and had no processor. */
export function waited(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`)
  return threads.reduce((sum, thread) => sum + waitedByThread(`/proc/${pid}/task/${thread}`), 0)
}

function waitedByThread(directory: string): number {
  try {
    const nanoseconds = readFileSync(`${directory}/schedstat`, 'utf8').split(' ')[1]
    return Number(nanoseconds) / 1e9
  } catch {
    // It has just ended.
    return 0
  }
}

/** How often the main thread of a process has slept and was woken. */
export function wakes(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  return Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)![1])
}

/** Memory of a process, MiB. */
export function residentMib(pid: number): number {
  return Number(/^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024
}

/** The most memory that a process has had, MiB. */
export function peakMib(pid: number): number {
  return Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024
}

/** Mean share of a core that each of them uses. */
export async function idleShare(pids: readonly number[], seconds = 20): Promise<number> {
  const before = pids.map(spent)
  await pause(seconds * 1000)
  const used = pids.map((pid, at) => spent(pid) - before[at]!)
  return used.reduce((sum, each) => sum + each, 0) / pids.length / seconds
}
