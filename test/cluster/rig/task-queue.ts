/**
 * The priority queue of simulated tasks, ordered by due time and then by creation. The tasks of one
 * instant form a FIFO list, and the instants are in a binary heap.
 */
import type { Timer } from '../../../src/base/clock.ts'
import type { NodeTime } from './rig-time.ts'

export class Task implements Timer {
  readonly atMs: number
  readonly run: () => void
  readonly boot: NodeTime | undefined
  cancelled = false
  /** Total time that the machine of `boot` had been suspended when the task was scheduled. */
  missedMs = 0
  /** The next task of the same instant, while this one is queued. */
  next: Task | undefined = undefined

  constructor(atMs: number, run: () => void, boot: NodeTime | undefined) {
    this.atMs = atMs
    this.run = run
    this.boot = boot
  }

  cancel(): void {
    this.cancelled = true
  }
}

interface Instant {
  readonly atMs: number
  first: Task | undefined
  last: Task
}

export class TaskQueue {
  private readonly heap: Instant[] = []
  private readonly instants = new Map<number, Instant>()

  add(task: Task): void {
    const { atMs } = task
    // Most tasks are end-of-turn callbacks, which are due at the current instant.
    const instant = this.heap[0]?.atMs === atMs ? this.heap[0] : this.instants.get(atMs)
    if (instant === undefined) {
      this.push({ atMs, first: task, last: task })
      return
    }
    if (instant.first === undefined) instant.first = task
    else instant.last.next = task
    instant.last = task
  }

  /** The next task; undefined if there is none. */
  peek(): Task | undefined {
    while (this.heap.length > 0 && this.heap[0]!.first === undefined) this.pop()
    return this.heap[0]?.first
  }

  /** Removes what `peek` returned. */
  drop(): void {
    const instant = this.heap[0]!
    const task = instant.first!
    instant.first = task.next
    task.next = undefined
  }

  private push(instant: Instant): void {
    const { heap } = this
    this.instants.set(instant.atMs, instant)
    let at = heap.length
    heap.push(instant)
    while (at > 0) {
      const parent = (at - 1) >>> 1
      const above = heap[parent]!
      if (above.atMs < instant.atMs) break
      heap[at] = above
      at = parent
    }
    heap[at] = instant
  }

  private pop(): void {
    const { heap } = this
    this.instants.delete(heap[0]!.atMs)
    const last = heap.pop()!
    const size = heap.length
    if (size === 0) return
    let at = 0
    for (;;) {
      let child = 2 * at + 1
      if (child >= size) break
      if (child + 1 < size && heap[child + 1]!.atMs < heap[child]!.atMs) child++
      if (last.atMs < heap[child]!.atMs) break
      heap[at] = heap[child]!
      at = child
    }
    heap[at] = last
  }
}
