/** The summary of a series of runs: simulated time, speed, and counts of injected faults. */
import type { FaultKind } from './faults.ts'
import type { LoadRemedies } from './load-remedies.ts'
import type { SimulationResult } from './simulation.ts'

/** The data that the report needs from a run; small enough to send between processes. */
export interface RunSummary {
  readonly seed: number
  readonly failed: boolean
  readonly simulatedMs: number
  readonly processorMs: number
  readonly tasks: number
  readonly requestsCompleted: number
  readonly entriesApplied: number
  readonly lastSteps: number
  readonly struck: ReadonlyMap<FaultKind, number>
  readonly remedies: LoadRemedies
}

export function summaryOf(result: SimulationResult): RunSummary {
  const { seed, simulatedMs, processorMs, tasks, requestsCompleted, entriesApplied, struck } =
    result
  const failed = result.violation !== undefined
  return {
    seed,
    failed,
    simulatedMs,
    processorMs,
    tasks,
    requestsCompleted,
    entriesApplied,
    struck,
    lastSteps: result.lastSteps,
    remedies: result.remedies,
  }
}

/** Number of runs to list, by highest CPU time. */
const SLOWEST = 5

export class Report {
  readonly failed: number[] = []
  /** Number of finished runs. */
  seeds = 0
  private readonly startedMs = performance.now()
  private simulatedMs = 0
  private processorMs = 0
  private tasks = 0
  private completed = 0
  private entries = 0
  private readonly struck = new Map<FaultKind, number>()
  private readonly remedies: LoadRemedies[] = []
  /** For each seed that had any. */
  private readonly lastSteps: number[] = []
  private slowest: readonly RunSummary[] = []

  add(run: RunSummary): void {
    this.seeds++
    this.simulatedMs += run.simulatedMs
    this.processorMs += run.processorMs
    this.tasks += run.tasks
    this.completed += run.requestsCompleted
    this.entries += run.entriesApplied
    for (const [kind, count] of run.struck) {
      this.struck.set(kind, (this.struck.get(kind) ?? 0) + count)
    }
    this.remedies.push(run.remedies)
    if (run.lastSteps > 0) this.lastSteps.push(run.lastSteps)
    if (run.failed) this.failed.push(run.seed)
    this.slowest = [...this.slowest, run]
      .sort((a, b) => b.processorMs - a.processorMs)
      .slice(0, SLOWEST)
  }

  /** Records a seed whose process died or had to be killed. */
  addLost(seed: number): void {
    this.seeds++
    this.failed.push(seed)
  }

  /** A one-line progress report. `count` is the total number of runs. */
  progress(count: number): string {
    const passedMs = this.passedMs()
    const done = Number.isFinite(count) ? `${this.seeds} of ${count} seeds` : `${this.seeds} seeds`
    const leftMs = this.seeds === 0 ? Infinity : ((count - this.seeds) * passedMs) / this.seeds
    const left = Number.isFinite(leftMs) ? `, ${Math.ceil(leftMs / 60_000)} min left` : ''
    return `${done}, ${this.failed.length} failed, ${(this.simulatedMs / passedMs).toFixed(0)} × real time${left}`
  }

  text(): string {
    const passedMs = this.passedMs()
    const faults = [...this.struck].sort(([a], [b]) => (a < b ? -1 : 1))
    const failed = this.failed.toSorted((a, b) => a - b)
    const remedies = (['spread', 'gathered', 'split'] as const).map((kind) => {
      const counts = this.remedies.map((run) => run[kind]).filter((count) => count > 0)
      return `${counts.reduce((sum, count) => sum + count, 0)} ${kind} in ${counts.length} seeds`
    })
    return [
      '',
      `faults: ${faults.map(([kind, count]) => `${kind} ${count}`).join(', ') || 'none'}`,
      `shards under CPU load: ${remedies.join(', ')}`,
      `last steps: ${this.lastSteps.reduce((sum, count) => sum + count, 0)} in ${this.lastSteps.length} seeds`,
      `${this.completed} requests completed, ${this.entries} log entries applied`,
      `simulated ${(this.simulatedMs / 3_600_000).toFixed(2)} hours in ${(passedMs / 1000).toFixed(1)} s:` +
        ` ${(this.simulatedMs / passedMs).toFixed(0)} × real time,` +
        ` ${(this.simulatedMs / this.processorMs).toFixed(0)} × processor time,` +
        ` ${Math.round((1000 * this.tasks) / this.processorMs)} events per second of it`,
      ...(this.seeds > 1 ? [`slowest: ${this.slowest.map(speedText).join('; ')}`] : []),
      `${this.seeds} seeds, ${failed.length} failed${failed.length > 0 ? `: ${failed.join(', ')}` : ''}`,
    ].join('\n')
  }

  private passedMs(): number {
    return performance.now() - this.startedMs
  }
}

function speedText({ seed, simulatedMs, processorMs, tasks }: RunSummary): string {
  const seconds = (processorMs / 1000).toFixed(0)
  return `seed ${seed} ${seconds} s, ${(simulatedMs / processorMs).toFixed(0)} ×, ${tasks} events`
}
