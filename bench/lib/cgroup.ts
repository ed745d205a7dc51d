/** Limits the CPU time or the memory of processes, with cgroups v1 or v2. Needs root. */
import { existsSync, mkdtempSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'

const ROOT = '/sys/fs/cgroup'
/** Short, so that a throttled process never pauses for long. */
const CPU_PERIOD_MS = 10
/** The kernel accepts no smaller quota. */
const QUOTA_MS_MIN = 1
const REMOVE_ATTEMPTS = 50
const REMOVE_PAUSE_MS = 100
const IS_FIRST_VERSION = existsSync(join(ROOT, 'cpu'))

/** The part of the machine that limited nodes share. The rest is for the client. */
const NODES_SHARE = 0.75
/** A node has one busy thread, and cannot use up a much larger share. */
const NODE_SHARE_MAX = 0.4

/** The fraction of a core that each of so many nodes can have without competing for it. */
export function nodeShare(nodes: number): number {
  return Math.min(NODE_SHARE_MAX, (NODES_SHARE * availableParallelism()) / nodes)
}

/**
 * The flags that slow the timers of a node with this share of a core in proportion. As on any slow
 * machine, a garbage collection would otherwise cause an election.
 */
export function slowerTimers(share: number): string[] {
  const factor = Math.round(1 / share)
  const times = { tick: 50, heartbeat: 100, election: 500 }
  return Object.entries(times).flatMap(([name, ms]) => [`--raft-${name}`, `${ms * factor}ms`])
}

type Controller = 'cpu' | 'memory'

/** Version 2 allows no children with controllers in a group that has processes. */
function parentOf(controller: Controller): string {
  if (!IS_FIRST_VERSION) return ROOT
  const own = new RegExp(`[:,]${controller}(?:,\\w+)*:(.*)`)
  return join(ROOT, controller, own.exec(readFileSync('/proc/self/cgroup', 'utf8'))![1]!)
}

/** Holds a process, and the children that it starts, until `remove`. */
export class Cgroup {
  private readonly path: string

  private constructor(controller: Controller, pid: number, files: Record<string, string>) {
    this.path = mkdtempSync(join(parentOf(controller), 'ringkv-'))
    process.once('exit', this.remove)
    for (const [name, content] of Object.entries({ ...files, 'cgroup.procs': `${pid}` })) {
      writeFileSync(join(this.path, name), content)
    }
  }

  /** @param share a fraction of one core, in each period */
  static limitCpu(pid: number, share: number): Cgroup {
    const period = Math.ceil(Math.max(CPU_PERIOD_MS, QUOTA_MS_MIN / share) * 1000)
    const quota = Math.round(share * period)
    const files: Record<string, string> = IS_FIRST_VERSION
      ? { 'cpu.cfs_period_us': `${period}`, 'cpu.cfs_quota_us': `${quota}` }
      : { 'cpu.max': `${quota} ${period}` }
    return new Cgroup('cpu', pid, files)
  }

  /** Covers the memory and the page cache that the process allocates from now on. */
  static limitMemory(pid: number, bytes: number): Cgroup {
    const file = IS_FIRST_VERSION ? 'memory.limit_in_bytes' : 'memory.max'
    return new Cgroup('memory', pid, { [file]: `${bytes}` })
  }

  release(pid: number): void {
    writeFileSync(join(this.path, '..', 'cgroup.procs'), `${pid}`)
  }

  /** Lifts the limit. */
  readonly remove = (): void => {
    process.off('exit', this.remove)
    // A process that is exiting cannot be moved, and keeps the group busy for a moment.
    for (let attempt = 1; ; attempt++) {
      try {
        const held = readFileSync(join(this.path, 'cgroup.procs'), 'utf8').match(/\d+/g) ?? []
        for (const pid of held) this.release(Number(pid))
        rmdirSync(this.path)
        return
      } catch (error) {
        if (attempt === REMOVE_ATTEMPTS) throw error
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, REMOVE_PAUSE_MS)
      }
    }
  }
}
