/** Drains one node, or several together, and waits for the result. */
import { setTimeout as pause } from 'node:timers/promises'
import { systemClock } from '../../../base/clock.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { CliError, EXIT_UNAVAILABLE, exitCodeOf } from '../../../base/exit.ts'
import type { CliSession } from '../common/session.ts'
import { MOVES, PLANNED_NODES } from '../layouts/move.ts'
import type { Node } from '../layouts/node.ts'
import type { Output } from '../output/output.ts'
import { printOutcome, printPlan, type Planned, type PlannedFlags } from '../tasks/planned.ts'
import { waitForTasks } from '../tasks/task-wait.ts'
import { idsText, selectNodes, type HostFlag } from './selection.ts'

const POLL_INTERVAL_MS = 100
/** Time for the end of a drain to reach the responding node, which normally takes milliseconds. */
const PROPAGATION_TIMEOUT_MS = 30_000

type DrainRequest = wire.DrainNodeRequest.$Properties

export interface DrainFlags extends PlannedFlags, HostFlag {
  readonly lost?: boolean
}

/**
 * Starts a drain on each node, or on none if the preflight check of any fails. The drains start at
 * the same time, so that no replica moves to a node that is also being drained.
 */
export async function drainTogether(
  drainNode: (request: DrainRequest) => Promise<Planned>,
  nodes: readonly number[],
  request: Omit<DrainRequest, 'node' | 'together'>,
): Promise<Planned[]> {
  const each = (plan: boolean): Promise<Planned[]> =>
    Promise.all(
      nodes.map((node) => {
        const together = nodes.filter((other) => other !== node)
        return drainNode({ ...request, node, together, plan })
      }),
    )
  if (request.plan === true || nodes.length === 1) return each(request.plan === true)
  const plans = await each(true)
  // Once the first drain has started, the others no longer see the cluster as it was before.
  return (await each(false)).map((started, at) => ({ ...started, nodes: plans[at]!.nodes ?? [] }))
}

/** Runs `kvctl node drain` or `kvctl node remove`. */
export async function drain(
  session: CliSession,
  ids: readonly string[],
  flags: DrainFlags,
  remove: boolean,
): Promise<void> {
  const { plan = false, lost = false, wait = false, host } = flags
  const nodes = await selectNodes(session, ids, flags)
  const request = { remove, lost, plan, by: session.caller }
  const all = await drainTogether((each) => session.admin().call('DrainNode', each), nodes, request)
  const tasks = all.flatMap(({ task }) => task?.id ?? [])
  const { output } = session
  const isGroup = host !== undefined || nodes.length > 1
  const planned = isGroup ? mergedPlan(all) : all[0]!
  const waits = wait && tasks.length > 0
  printPlan(output, planned, plan)
  if (waits) {
    await waitForTasks(session, tasks)
    await awaitListed(session, nodes, remove)
  }
  if (isGroup) printGroupOutcome(output, { host, nodes, tasks, planned }, plan, waits)
  else printOutcome(output, planned, plan, waits)
}

/**
 * Tasks are read from the placement leader, but listings from the responding node's copy of the
 * cluster map, which follows a moment later.
 */
export async function awaitListed(
  session: CliSession,
  nodes: readonly number[],
  remove: boolean,
): Promise<void> {
  const isBehind = ({ id, intent, replicas }: Node): boolean =>
    nodes.includes(id ?? 0) && intent === 'draining' && (remove || (replicas ?? 0) > 0)
  const giveUpAt = systemClock.monotonicMs() + PROPAGATION_TIMEOUT_MS
  while (systemClock.monotonicMs() < giveUpAt) {
    try {
      if (!(await session.admin().list('nodes')).some(isBehind)) return
    } catch (error) {
      if (exitCodeOf(error) !== EXIT_UNAVAILABLE) throw error
    }
    await pause(POLL_INTERVAL_MS)
  }
  throw new CliError(
    EXIT_UNAVAILABLE,
    'the task is done, but the responding node does not show the result yet; see "kvctl node list"',
  )
}

interface GroupDrain {
  readonly host: string | undefined
  readonly nodes: readonly number[]
  readonly tasks: readonly number[]
  readonly planned: Planned
}

function printGroupOutcome(
  output: Output,
  { host, nodes, tasks, planned }: GroupDrain,
  plan: boolean,
  isDone: boolean,
): void {
  if (output.structured) {
    const moves = (planned.moves ?? []).map(MOVES.data)
    const data = planned.nodes?.length ? { data: planned.nodes.map(PLANNED_NODES.data) } : {}
    output.data({ host, tasks, done: isDone, ...planned, nodes, moves, ...data })
    return
  }
  printOutcome(output, planned, plan, isDone)
  if (output.format === 'name') for (const task of tasks) output.line(String(task))
  else if (tasks.length > 0) {
    const state = isDone ? 'done' : 'started; to wait, run this command again with --wait'
    const which = `${tasks.length === 1 ? 'task' : 'tasks'} ${tasks.join(', ')}`
    output.line(`${output.paint('green', 'OK')} ${idsText(nodes)}: ${which} ${state}`)
  }
}

function mergedPlan(all: readonly Planned[]): Planned {
  const moving = all.filter(({ moves }) => (moves ?? []).length > 0)
  const least = (field: 'failuresBefore' | 'failuresDuring' | 'failuresAfter'): number =>
    moving.length === 0 ? 0 : Math.min(...moving.map((planned) => planned[field] ?? 0))
  const shards = moving[0]?.shardsBefore
  return {
    nothing: all.every(({ nothing }) => nothing) ? all.map((each) => each.nothing).join('; ') : '',
    bytes: moving.reduce((sum, { bytes }) => sum + (bytes ?? 0), 0),
    failuresBefore: least('failuresBefore'),
    failuresDuring: least('failuresDuring'),
    failuresAfter: least('failuresAfter'),
    ...(shards ? { shardsBefore: shards, shardsAfter: shards } : {}),
    // Each response projects the departure of all nodes.
    nodes: moving[0]?.nodes ?? [],
    ...(moving.every(({ seconds }) => seconds) && {
      seconds: moving.reduce((sum, { seconds }) => sum + (seconds ?? 0), 0),
    }),
    moves: moving.flatMap(({ moves }) => moves ?? []),
    warnings: [...new Set(all.flatMap(({ warnings }) => warnings ?? []))],
  }
}
