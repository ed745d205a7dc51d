/** Counts and prints the steps of a revert, and the commands that apply or undo it. */
import { keyspaceFlag } from '../common/hints.ts'
import type { Output } from '../output/output.ts'
import { jsonOfKey } from '../../../syntax/exact-json.ts'
import { nameOfKey } from '../../../syntax/key-names.ts'
import { formatTimestamp } from '../../../syntax/times.ts'
import type { RevertScope, RevertStep } from '../../../revert/revert-plan.ts'
import type { RevertWriter } from '../../../revert/revert-writer.ts'
import { counted, formatCount } from '../../../syntax/counted.ts'

export const NOT_ATOMIC = 'A revert is not atomic across keys: readers can see it partly applied.'

export class RevertReport {
  readonly counts = { restore: 0, overwrite: 0, delete: 0, skipped: 0 }
  private readonly output: Output
  private readonly scope: RevertScope

  constructor(output: Output, scope: RevertScope) {
    this.output = output
    this.scope = scope
  }

  /** The number of steps, excluding skipped ones. */
  get total(): number {
    const { counts } = this
    return counts.restore + counts.overwrite + counts.delete
  }

  /** `2 keys to restore, 1 to overwrite, 0 to delete`. */
  get planText(): string {
    const { counts } = this
    return `${counted(counts.restore, 'key')} to restore, ${formatCount(counts.overwrite)} to overwrite, ${formatCount(counts.delete)} to delete`
  }

  /** Counts and prints one step. A table omits the steps that were applied. */
  step(step: RevertStep, status: 'planned' | 'applied' | 'skipped'): void {
    const { output } = this
    const { action, key, hasExpired } = step
    this.counts[status === 'skipped' ? status : action]++
    if (output.structured) {
      output.dataLine({ type: 'key', key: jsonOfKey(key), action, status, expired: hasExpired })
    } else if (output.format === 'name') {
      if (status !== 'skipped') output.line(nameOfKey(key))
      else process.stderr.write(`${skippedLine(step)}\n`)
    } else if (status === 'planned') output.line(stepLine(step))
    else if (status === 'skipped') output.line(skippedLine(step))
  }

  planned(): void {
    const { output, scope } = this
    const apply = this.total === 0 ? undefined : this.command(scope.to, scope.plannedAt)
    if (output.structured) output.dataLine({ ...this.summary('planned'), apply })
    else if (output.format === 'name') return
    else if (apply === undefined) output.line(this.nothingText)
    else {
      output.line(`${this.planText}. ${NOT_ATOMIC}`)
      output.line(`No changes made. To apply this plan: ${apply}`)
    }
  }

  /** @param isComplete false = the revert was interrupted, or has failed */
  applied(writer: RevertWriter, isComplete: boolean): void {
    const { output, counts } = this
    const undo = this.undoCommand(writer)
    // A new plan, because the keys that were written have changed since this one.
    const finish = isComplete ? undefined : this.command(this.scope.to, undefined)
    if (output.structured) {
      output.dataLine({ ...this.summary(isComplete ? 'complete' : 'incomplete'), undo, finish })
      return
    }
    const print = (line: string): void => {
      if (output.format === 'name') process.stderr.write(`${line}\n`)
      else output.line(line)
    }
    if (isComplete && this.total + counts.skipped === 0) {
      print(this.nothingText)
      return
    }
    const done = `${counted(counts.restore, 'key')} restored, ${formatCount(counts.overwrite)} overwritten, ${formatCount(counts.delete)} deleted, ${formatCount(counts.skipped)} skipped`
    if (finish !== undefined) print(`Incomplete: ${done}. To finish it: ${finish}`)
    else print(counts.skipped > 0 ? done : `${output.paint('green', 'OK')} ${done}`)
    if (undo === undefined) return
    print(NOT_ATOMIC)
    print(`To undo it: ${undo}`)
  }

  private get nothingText(): string {
    const { output, scope } = this
    return `${output.paint('green', 'OK')} nothing to revert: the keys are as they were at ${formatTimestamp(scope.to)}`
  }

  private summary(status: 'planned' | 'complete' | 'incomplete'): object {
    const { keyspace, prefix, to, plannedAt } = this.scope
    const scope = { keyspace: keyspace.name, prefix: jsonOfKey(prefix), to, plannedAt }
    return { type: 'summary', status, ...scope, ...this.counts, atomic: false }
  }

  /**
   * A revert of just the interval in which this one wrote, so that it keeps other clients' earlier
   * and later writes. That interval is unknown if a write has failed.
   */
  private undoCommand({ written, hasFailedWrite }: RevertWriter): string | undefined {
    if (hasFailedWrite) return this.command(this.scope.plannedAt, undefined)
    return written && this.command(written.first - 1, written.last)
  }

  private command(to: number, plannedAt: number | undefined): string {
    const { keyspace, prefix } = this.scope
    return this.output.hints.command('revert', [], {
      keyspace: keyspaceFlag(keyspace.name),
      ...(prefix.length === 0 ? { all: true } : { prefix: nameOfKey(prefix) }),
      to,
      'planned-at': plannedAt,
    })
  }
}

export function stepLine({ action, key, hasExpired }: RevertStep): string {
  const note = hasExpired ? '  (its earlier value has expired)' : ''
  return `${action.padEnd(9)}  ${nameOfKey(key)}${note}`
}

function skippedLine({ key }: RevertStep): string {
  return `skipped    ${nameOfKey(key)}  (changed since the plan)`
}
