/**
 * Simulated time: a discrete-event scheduler for a whole cluster in one process. All tasks run in
 * one total order, by due time and then by creation, so a run depends only on its inputs. Each boot
 * of a node uses the scheduler through its own `NodeTime`, which dies with the process, so the
 * pending tasks of a crashed process never run.
 *
 * Microtasks are drained after each task, so promise continuations belong to the task that caused
 * them. A turn of the real event loop per task would cost more than the tasks themselves. Tasks
 * therefore run in slices within one real turn, and Node's own tick callback drains the microtasks
 * between them.
 */
import assert from 'node:assert/strict'
import { FatalError } from '../../../src/base/errors.ts'
import { EndOfTurnQueue, type Clock, type Scheduler, type Timer } from '../../../src/base/clock.ts'
import { Task, TaskQueue } from './task-queue.ts'

/** Initial value of the simulated wall clocks, in microseconds since 1970. */
const WALL_START_MICROS = 1_700_000_000_000_000
/**
 * Maximum number of tasks at one instant. More indicates a livelock. A large cluster gets more,
 * because every node may send to every other at once.
 */
const TASKS_OF_INSTANT_MAX = { base: 100_000, perPairOfNodes: 10 }
/**
 * Minimum time step. A smaller one could vanish in floating-point addition, and code that waits for
 * the remainder of an interval would loop forever.
 */
const STEP_MIN_MS = 0.001
/** Tasks per slice. Between slices the real event loop runs, so that test timeouts can fire. */
const TASKS_OF_SLICE = 20_000

// Captured at load, because a test may install fake timers.
const realImmediate = globalThis.setImmediate
const { _tickCallback: drainMicrotasks } = process as unknown as { _tickCallback: () => void }

export class RigTime {
  private now = 1_000
  private readonly tasks = new TaskQueue()
  /** Tasks run so far. */
  taskCount = 0
  private readonly tasksOfInstantMax: number

  constructor(nodes = 0) {
    const { base, perPairOfNodes } = TASKS_OF_INSTANT_MAX
    this.tasksOfInstantMax = base + perPairOfNodes * nodes ** 2
  }

  get nowMs(): number {
    return this.now
  }

  /** @param boot the process run that owns the task, if any; the task is dropped when it dies */
  after(delayMs: number, run: () => void, boot?: NodeTime): Task {
    const waitMs = delayMs > 0 ? Math.max(STEP_MIN_MS, delayMs) : 0
    const task = new Task(this.now + waitMs, run, boot)
    this.tasks.add(task)
    return task
  }

  /** Advances time by `ms`. */
  async pass(ms: number): Promise<void> {
    const end = this.now + ms
    await this.runTo(end, () => false)
    this.now = end
  }

  /** Advances time until `condition` holds; fails if that takes longer than `withinMs`. */
  async until(condition: () => boolean, what: string, withinMs = 30_000): Promise<void> {
    const held = await this.runTo(this.now + withinMs, condition)
    assert(held, `${what}: not within ${withinMs} ms`)
  }

  /** Advances time until the promise settles, and returns its value or throws its error. */
  async waitFor<Value>(promise: Promise<Value>, what: string, withinMs?: number): Promise<Value> {
    let over = false
    const end = (): void => {
      over = true
    }
    promise.then(end, end)
    await this.until(() => over, what, withinMs)
    return promise
  }

  private runTo(endMs: number, condition: () => boolean): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const slice = (): void => {
        try {
          const over = this.runSlice(endMs, condition)
          if (over === undefined) realImmediate(slice)
          else resolve(over)
        } catch (error) {
          reject(error instanceof Error ? error : new Error(String(error)))
        }
      }
      // Leave the promise continuation first: microtasks cannot be drained from inside one.
      realImmediate(slice)
    })
  }

  /** Returns whether the condition holds at the end, or undefined if tasks remain. */
  private runSlice(endMs: number, condition: () => boolean): boolean | undefined {
    let ofInstant = 0
    settlePromises()
    for (let count = 0; !condition(); count++) {
      const task = this.tasks.peek()
      if (task === undefined || task.atMs > endMs) return false
      if (count >= TASKS_OF_SLICE && task.atMs > this.now) return undefined
      this.tasks.drop()
      if (task.cancelled) continue
      ofInstant = task.atMs > this.now ? 0 : ofInstant + 1
      if (ofInstant >= this.tasksOfInstantMax) assert.fail(`time stands still at ${this.now} ms`)
      this.now = Math.max(this.now, task.atMs)
      this.taskCount++
      if (task.boot === undefined) task.run()
      else task.boot.due(task)
      drainMicrotasks.call(process)
    }
    return true
  }
}

/** The clocks and scheduler of one boot of one node. They can be skewed, paused and suspended. */
export class NodeTime implements Clock, Scheduler {
  /** Offset of this node's wall clock from true time. */
  wallOffsetMicros = 0
  private readonly time: RigTime
  /** Called for an uncaught `FatalError`, which would end a real process; not called for bugs. */
  thrown: (error: FatalError) => void = (error) => {
    throw error
  }
  private alive = true
  private paused = false
  /** True time at which the machine was suspended; undefined while it runs. */
  private suspendedAtMs: number | undefined
  /** Total time of earlier suspends, which only the wall clock has counted. */
  private suspendedMs = 0
  /** Speed of this node's clocks relative to true time. */
  private clockRate = 1
  private correctedDriftMs = 0
  /** True time of the last rate change, and the monotonic clock's value then. */
  private rateSinceMs: number
  private monotonicThenMs: number
  /** Tasks that came due while the process was paused. */
  private readonly late: (() => void)[] = []
  /** Timers that came due by true time while the machine was suspended. */
  private readonly frozen: Task[] = []
  private readonly turnEnd = new EndOfTurnQueue((run) => void this.after(0, run))

  constructor(time: RigTime) {
    this.time = time
    this.rateSinceMs = this.monotonicThenMs = time.nowMs
  }

  /** Clock speed; 1 is true time. */
  get rate(): number {
    return this.clockRate
  }

  set rate(rate: number) {
    this.monotonicThenMs = this.monotonicMs()
    this.rateSinceMs = this.suspendedAtMs ?? this.time.nowMs
    this.clockRate = rate
  }

  get isAlive(): boolean {
    return this.alive
  }

  get isSuspended(): boolean {
    return this.suspendedAtMs !== undefined
  }

  /** Time that the monotonic clock has not counted. */
  private get missedMs(): number {
    const { nowMs } = this.time
    return this.suspendedMs + (nowMs - (this.suspendedAtMs ?? nowMs))
  }

  monotonicMs(): number {
    const runMs = (this.suspendedAtMs ?? this.time.nowMs) - this.rateSinceMs
    return this.monotonicThenMs + runMs * this.clockRate
  }

  wallMicros(): number {
    const elapsedMs = this.monotonicMs() + this.missedMs - this.correctedDriftMs
    return WALL_START_MICROS + Math.floor(elapsedMs * 1000) + this.wallOffsetMicros
  }

  /** Sets the wall clock to true time, which also undoes what a drift has accumulated. */
  correctWallClock(): void {
    this.wallOffsetMicros = 0
    this.correctedDriftMs = this.monotonicMs() + this.missedMs - this.time.nowMs
  }

  after(delayMs: number, run: () => void): Timer {
    const task = this.time.after(delayMs / this.clockRate, run, this)
    task.missedMs = this.missedMs
    return task
  }

  every(intervalMs: number, run: () => void): Timer {
    const again = (): void => {
      next = this.after(intervalMs, again)
      run()
    }
    let next = this.after(intervalMs, again)
    return { cancel: () => next.cancel() }
  }

  endOfTurn(run: () => void): void {
    this.turnEnd.addWork(run)
  }

  afterTurn(run: () => void): void {
    this.turnEnd.addFlush(run)
  }

  /** Handles an external event now, or when the process resumes. */
  arrive(run: () => void): void {
    if (!this.alive) return
    if (this.paused || this.isSuspended) this.late.push(run)
    else this.run(run)
  }

  /** Runs a due task like `arrive`, unless it is canceled before the process resumes. */
  due(task: Task): void {
    if (this.alive && this.isSuspended) this.frozen.push(task)
    else if (task.missedMs < this.suspendedMs) this.postpone(task)
    else if (this.alive && !this.paused) this.run(() => task.run())
    else {
      this.arrive(() => {
        if (!task.cancelled) task.run()
      })
    }
  }

  /** Timers follow the monotonic clock: one that was set before a suspend is late by its length. */
  private postpone(task: Task): void {
    const dueMs = task.atMs + this.suspendedMs - task.missedMs
    const again = (): void => {
      if (!task.cancelled) task.run()
    }
    this.time.after(dueMs - this.time.nowMs, again, this).missedMs = this.suspendedMs
  }

  private run(task: () => void): void {
    try {
      task()
    } catch (error) {
      if (!(error instanceof FatalError)) throw error
      this.thrown(error)
    }
  }

  /** Kills the process: none of its pending tasks runs. */
  kill(): void {
    this.alive = false
  }

  /**
   * Pauses the process without its knowledge, like a long GC pause or a stopped virtual machine.
   */
  pause(): void {
    this.paused = true
  }

  resume(): void {
    this.paused = false
    for (const run of this.late.splice(0)) this.after(0, run)
  }

  /**
   * Suspends the machine: the process, its timers and its monotonic clock stop, while the wall
   * clock advances. Incoming packets are buffered; cut the links to lose them.
   */
  suspend(): void {
    this.suspendedAtMs ??= this.time.nowMs
  }

  wake(): void {
    if (this.suspendedAtMs === undefined) return
    const forMs = this.time.nowMs - this.suspendedAtMs
    this.suspendedAtMs = undefined
    this.suspendedMs += forMs
    this.rateSinceMs += forMs
    for (const task of this.frozen.splice(0)) this.postpone(task)
    if (!this.paused) this.resume()
  }
}

function settlePromises(): void {
  let waitFor = false
  queueMicrotask(() => {
    waitFor = true
  })
  drainMicrotasks.call(process)
  assert(waitFor, 'microtasks cannot be drained here')
}
