/** Prints the plan or the state of a task, and waits for the task if `--wait` is given. */
import { addTo } from '../../../base/maps.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { MOVES, PLANNED_NODES, shardCountText } from '../layouts/move.ts'
import type { Output } from '../output/output.ts'
import type { CliSession } from '../common/session.ts'
import { waitForTasks } from './task-wait.ts'
import { formatBytes, formatSeconds } from '../../../syntax/units.ts'

export type Planned = wire.PlannedTask.$Properties

export interface PlannedFlags {
  readonly plan?: boolean
  readonly wait?: boolean
}

/** @param settle runs after the task is done, and before that is reported */
export async function finishPlanned(
  session: CliSession,
  planned: Planned,
  { plan = false, wait = false }: PlannedFlags,
  settle?: () => Promise<void>,
): Promise<void> {
  const { output } = session
  const id = planned.task?.id
  if (!wait || id == null) {
    printPlanned(output, planned, plan)
    return
  }
  printPlan(output, planned, false)
  await waitForTasks(session, [id])
  await settle?.()
  printOutcome(output, planned, false, true)
}

/** Prints a plan, and the task that has started for it. */
export function printPlanned(output: Output, planned: Planned, plan: boolean): void {
  printPlan(output, planned, plan)
  printOutcome(output, planned, plan, false)
}

/** Prints what will change, for people. The formats for programs have only the outcome. */
export function printPlan(output: Output, planned: Planned, listsMoves: boolean): void {
  const { nothing, moves, nodes, bytes, shardsBefore, shardsAfter } = planned
  if (output.structured || output.format === 'name') return
  if (nothing) output.line(`${output.paint('green', 'OK')} ${nothing}`)
  else {
    printSplits(output, planned)
    if (listsMoves) output.list({ ...MOVES, rows: moves ?? [] })
    if (nodes?.length) output.list({ ...PLANNED_NODES, rows: nodes })
    if (moves?.length) {
      const count = moves.length === 1 ? '1 replica' : `${moves.length} replicas`
      const time = planned.seconds ? `, about ${formatSeconds(planned.seconds)}` : ''
      output.line(`${count}, ${formatBytes(bytes ?? 0)}${time}; ${failuresText(planned)}`)
    }
    if (shardsBefore && shardsAfter) output.line(shardCountText(shardsBefore, shardsAfter))
  }
  printPeers(output, planned)
  printWarnings(output, planned)
}

export function printOutcome(
  output: Output,
  planned: Planned,
  plan: boolean,
  isDone: boolean,
): void {
  const { task, nothing, moves } = planned
  if (output.structured) output.data(plannedData(planned, isDone))
  else if (output.format === 'name') {
    if (task != null) output.line(String(task.id))
    else if (planned.plan) output.line(planned.plan)
    else if (plan) output.list({ ...MOVES, rows: moves ?? [] })
  } else if (plan && !nothing) output.line(nextText(planned, output))
  else if (task != null)
    output.line(`${output.paint('green', 'OK')} ${stateText(planned, isDone, output)}`)
}

function printSplits(output: Output, { splits }: Planned): void {
  const parts = new Map<number, number>()
  for (const { shard } of splits ?? []) parts.set(shard ?? 0, (parts.get(shard ?? 0) ?? 1) + 1)
  const shards = new Map<number, number[]>()
  for (const [shard, count] of parts) addTo(shards, count, shard)
  for (const [count, ids] of shards) {
    const subject = ids.length === 1 ? 'shard' : 'each of the shards'
    output.line(`split ${subject} ${ids.sort((a, b) => a - b).join(', ')} into ${count} parts`)
  }
}

function printPeers(output: Output, { peersBefore, peersAfter, moves }: Planned): void {
  if (!peersBefore || !peersAfter) return
  const change = moves?.length ? ` before, ${peersAfter.toFixed(1)} after` : ''
  output.line(`peers per node: ${peersBefore.toFixed(1)}${change}`)
}

function printWarnings(output: Output, planned: Planned): void {
  for (const warning of planned.warnings ?? []) {
    output.line(`${output.paint('yellow', 'warning')} ${output.hints.within(warning)}`)
  }
}

function nextText({ plan }: Planned, { hints }: Output): string {
  return plan
    ? `no changes made; to apply this plan, run "${hints.command('rebalance', [], { apply: plan })}"`
    : 'no changes made; run without --plan to apply'
}

function stateText({ task, existed }: Planned, isDone: boolean, { hints }: Output): string {
  const id = task?.id ?? 0
  if (isDone) return `task ${id} is done`
  const state = `task ${id} ${existed ? 'is already running' : 'started'}`
  return `${state}; to wait for it, run "${hints.command('task wait', [id])}"`
}

/** The failure tolerance of the most exposed shard among those that move. */
function failuresText(planned: Planned): string {
  const { failuresBefore = 0, failuresDuring = 0, failuresAfter = 0 } = planned
  const phases = [failuresBefore, failuresDuring, failuresAfter].map((count) => count ?? 0)
  return `node failures tolerated: ${phases[0]!} before, ${phases[1]!} during, ${phases[2]!} after`
}

/** A plan that kvctl has put together gets the same keys as one that a node has sent. */
function plannedData(planned: Planned, isDone: boolean): object {
  const { task, moves, splits, shardsBefore, shardsAfter, peersBefore, peersAfter } = planned
  return {
    task: task?.id,
    existed: planned.existed ?? false,
    done: isDone,
    nothing: planned.nothing ?? '',
    plan: planned.plan ?? '',
    bytes: planned.bytes ?? 0,
    seconds: planned.seconds ?? 0,
    failuresBefore: planned.failuresBefore ?? 0,
    failuresDuring: planned.failuresDuring ?? 0,
    failuresAfter: planned.failuresAfter ?? 0,
    ...(shardsBefore ? { shardsBefore, shardsAfter } : {}),
    ...(peersBefore ? { peersBefore, peersAfter } : {}),
    ...(splits?.length ? { splits: splits.map(({ shard, token }) => ({ shard, token })) } : {}),
    moves: (moves ?? []).map(MOVES.data),
    ...(planned.nodes?.length ? { data: planned.nodes.map(PLANNED_NODES.data) } : {}),
    warnings: planned.warnings ?? [],
  }
}
