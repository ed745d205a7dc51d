/** Says what a task does or would do, and waits for it where that is wanted. */
import type { wire } from '../../net/wire/protobuf.ts'
import { MOVES } from './kinds/move.ts'
import type { Output } from './output.ts'
import type { CliSession } from './session.ts'
import { waitForTask } from './task-wait.ts'
import { formatBytes, formatSeconds } from './units.ts'

export type Planned = wire.PlannedTask.$Properties

export interface PlannedFlags {
  readonly plan?: boolean
  readonly wait?: boolean
}

export async function finishPlanned(
  session: CliSession,
  planned: Planned,
  { plan = false, wait = false }: PlannedFlags,
): Promise<void> {
  const { output } = session
  const id = planned.task?.id
  const waits = wait && id != null
  if (waits) await waitForTask(session, id)
  printPlanned(output, planned, plan, waits)
}

/** Exported for tests, which bring their own output. */
export function printPlanned(
  output: Output,
  planned: Planned,
  plan: boolean,
  isDone: boolean,
): void {
  const { task, nothing, moves, bytes } = planned
  if (output.structured) {
    output.data(plannedData(planned, isDone))
    return
  }
  if (output.format === 'name') {
    if (task != null) output.line(String(task.id))
    else if (planned.plan) output.line(planned.plan)
    else if (plan) output.list({ ...MOVES, rows: moves ?? [] })
    return
  }
  if (nothing) {
    output.line(`${output.paint('green', 'OK')} ${nothing}`)
    return
  }
  if (plan) output.list({ ...MOVES, rows: moves ?? [] })
  if (moves?.length) {
    const count = moves.length === 1 ? 'a replica' : `${moves.length} replicas`
    const time = planned.seconds ? `, about ${formatSeconds(planned.seconds)}` : ''
    output.line(`${count}, ${formatBytes(bytes ?? 0)}${time}; ${failuresText(planned)}`)
  }
  if (plan) output.line(nextText(planned, output))
  else if (task != null)
    output.line(`${output.paint('green', 'OK')} ${stateText(planned, isDone, output)}`)
}

function nextText({ plan }: Planned, { hints }: Output): string {
  return plan
    ? `nothing is changed yet: "${hints.command('rebalance', [], { apply: plan })}" does exactly this`
    : 'nothing is changed yet: without --plan it is'
}

function stateText({ task, existed }: Planned, isDone: boolean, { hints }: Output): string {
  const id = task?.id ?? 0
  if (isDone) return `task ${id} is done`
  const state = `task ${id} ${existed ? 'was at work already' : 'is at work'}`
  return `${state}; "${hints.command('task wait', [id])}" waits for it`
}

/** Of the shards that move, the one that is worst off counts. */
function failuresText(planned: Planned): string {
  const { failuresBefore = 0, failuresDuring = 0, failuresAfter = 0 } = planned
  const phases = [failuresBefore, failuresDuring, failuresAfter].map((count) => count ?? 0)
  return `nodes that may fail: ${phases[0]!} now, ${phases[1]!} meanwhile, ${phases[2]!} afterwards`
}

function plannedData(planned: Planned, isDone: boolean): object {
  const { task, existed, nothing, plan, bytes, moves } = planned
  const { failuresBefore, failuresDuring, failuresAfter } = planned
  return {
    task: task?.id,
    ...{ existed, done: isDone, nothing, plan, bytes, seconds: planned.seconds },
    ...{ failuresBefore, failuresDuring, failuresAfter },
    moves: (moves ?? []).map(MOVES.data),
  }
}
