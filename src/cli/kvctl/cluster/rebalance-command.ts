/** `kvctl rebalance`: shows a rebalancing plan, applies the plan that was shown, or pauses. */
import type { KvctlCommand } from '../common/command.ts'
import type { CliSession } from '../common/session.ts'
import { balancingForHint } from '../common/balancing.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { CliError, EXIT_CONFLICT, EXIT_FAILED, usageError } from '../../../base/exit.ts'
import { parseCount } from '../../../syntax/units.ts'
import { MOVES } from '../layouts/move.ts'
import type { Output } from '../output/output.ts'
import { operatorTexts } from '../layouts/operator.ts'
import { isPlan, planOf } from '../layouts/task.ts'
import { idsText } from '../nodes/selection.ts'
import { finishPlanned, printOutcome, printPlan, type Planned } from '../tasks/planned.ts'
import { pollUntilDone, waitForTasks } from '../tasks/task-wait.ts'

/** `--now` makes at most this many plans, if the cluster keeps changing. */
const ATTEMPTS_MAX = 10
/** The waiting codes that end only when an administrator acts, or a node returns. */
const STUCK = ['NODE_DOWN', 'NO_TARGET', 'NO_SPACE', 'SHARED_DOMAIN']

interface RebalanceFlags {
  readonly plan?: boolean
  readonly apply?: string
  readonly now?: boolean
  readonly pause?: boolean
  readonly resume?: boolean
  readonly wait?: boolean
  readonly nodes?: string
}

export function addRebalanceCommand(program: KvctlCommand): void {
  program
    .command('rebalance')
    .description('distribute replicas evenly over the nodes')
    .option('--plan', 'show the planned splits and moves, and the id of the plan')
    .option('--apply <plan>', 'apply the plan with this id')
    .option('--now', 'make a plan and apply it at once; with --wait, until nothing is left to move')
    .option(
      '--pause',
      'stop all moves and automatic splits, running copies included; repairs go on',
    )
    .option('--resume', 'end the pause; interrupted copies start over')
    .option(
      '--nodes <count>',
      'before planning, wait until this many nodes are up and not draining',
    )
    .option('--wait', 'wait for completion; Ctrl-C stops waiting but does not cancel the task')
    .epilog(
      `
The cluster also rebalances gradually on its own, unless the setting "balance" is 0. Only a plan
also moves replicas to meet the setting "scatterWidth". If the plan has changed since it was shown,
nothing moves: the command prints the difference and exits with code ${EXIT_CONFLICT}. Examples:
  kvctl rebalance --now --wait
  kvctl rebalance --now --wait --nodes 6    while nodes are still joining
  kvctl rebalance --plan
  kvctl rebalance --apply 5ad8d0a3e6b0c1f2 --wait
  kvctl rebalance --pause`,
    )
    .run(async (session, flags: RebalanceFlags) => {
      const { plan = false, now = false, apply = '', wait = false } = flags
      if ([plan, now, apply, flags.pause, flags.resume].filter(Boolean).length !== 1)
        throw usageError('specify one of --now, --plan and --apply PLAN, or --pause or --resume')
      if (flags.nodes !== undefined) {
        if (!plan && !now) throw usageError('--nodes needs --now or --plan')
        await waitForNodes(session, parseCount(flags.nodes, '--nodes'))
      }
      if (flags.pause === true || flags.resume === true) await setPaused(session, flags)
      else if (now && wait) await rebalanceFully(session)
      else
        await finishPlanned(session, await request(session, apply, now ? ATTEMPTS_MAX : 0), flags)
    })
}

async function waitForNodes(session: CliSession, count: number): Promise<void> {
  const goesOn = (): string => 'no plan was made; automatic balancing is not affected'
  await pollUntilDone(session, goesOn, async (showProgress) => {
    const nodes = await session.admin().list('nodes')
    const up = nodes.filter(({ liveness, intent }) => liveness === 'up' && intent === 'member')
    if (up.length >= count) return true
    const draining = nodes.filter(({ intent }) => intent === 'draining').map(({ id }) => id ?? 0)
    const verb = draining.length === 1 ? 'is' : 'are'
    showProgress(
      draining.length === 0
        ? `${up.length} of ${count} nodes are up`
        : `${up.length} of ${count} nodes can take replicas; ${idsText(draining)} ${verb} draining`,
    )
    return undefined
  })
}

/** Only plans if `apply` is empty. An outdated plan is replaced, at most `retries` times. */
async function request(session: CliSession, apply: string, retries = 0): Promise<Planned> {
  const response = await session.admin().call('Rebalance', { apply, by: session.caller })
  const planned = response.planned ?? {}
  if (!planned.task && retries > 0 && (response.changed || planned.plan))
    return request(session, planned.plan ?? '', retries - 1)
  if (!response.changed) return planned
  printDifference(session.output, response)
  const current = planned.plan
    ? `the current plan is ${planned.plan}`
    : 'no replicas need to move now'
  throw new CliError(EXIT_CONFLICT, `plan ${apply} is out of date; ${current}`)
}

/** Joins a running plan unless it is stuck, since a second one would compete with it. */
async function joinOrStart(session: CliSession): Promise<Planned> {
  const task = (await session.admin().list('tasks')).find((each) => {
    const isStuck = each.waiting?.some(({ code }) => STUCK.includes(code ?? ''))
    return each.state === 'running' && isPlan(each) && isStuck !== true
  })
  if (task === undefined) return request(session, '', ATTEMPTS_MAX)
  const left = { bytes: task.bytesLeft ?? 0, seconds: task.secondsLeft ?? 0 }
  return { task, existed: true, plan: planOf(task), ...left }
}

/** Plans again until nothing is left to move, since a node may join or a repair end meanwhile. */
async function rebalanceFully(session: CliSession): Promise<void> {
  const { output } = session
  let first: Planned | undefined
  for (let round = 0; round < ATTEMPTS_MAX; round++) {
    const planned = await joinOrStart(session)
    const id = planned.task?.id
    if (id != null) {
      first ??= planned
      printPlan(output, planned, false)
      await waitForTasks(session, [id])
    } else if (!(await waitForOtherMoves(session))) {
      const warnings = [...(planned.warnings ?? []), ...(await unfinishedTasks(session))]
      printPlan(output, first ? { warnings } : { ...planned, warnings }, false)
      printOutcome(output, first ?? planned, false, first !== undefined)
      return
    }
  }
  const message = `replicas are still moving after ${ATTEMPTS_MAX} plans; see "kvctl status", and run this command again`
  throw new CliError(EXIT_FAILED, message)
}

/** A plan counts the moves of other tasks as done, even while they are paused or blocked. */
async function unfinishedTasks(session: CliSession): Promise<string[]> {
  const tasks = await session.admin().list('tasks')
  return tasks
    .filter(({ state, left }) => state === 'running' && (left ?? 0) > 0)
    .map(({ id }) => `task ${id ?? 0} has not finished: "kvctl task show ${id ?? 0}" says why`)
}

async function setPaused(session: CliSession, flags: RebalanceFlags): Promise<void> {
  const { output } = session
  const { pause: paused = false, wait = false } = flags
  if (wait) throw usageError('--wait cannot be combined with --pause or --resume')
  const settings = [{ name: 'rebalancePaused', value: Number(paused) }]
  await session.admin().call('ChangeSettings', { settings })
  if (output.structured) output.data({ paused })
  if (output.structured || output.format === 'name') return
  const text = paused
    ? 'rebalancing is paused until "kvctl rebalance --resume"; repairs go on'
    : await resumedText(session)

  output.line(`${output.paint('green', 'OK')} ${output.hints.within(text)}`)
}

async function resumedText(session: CliSession): Promise<string> {
  return (await balancingForHint(session)) === 'off'
    ? 'rebalancing is resumed, but only on request until "kvctl config set balance=1"'
    : 'rebalancing is resumed'
}

/**
 * Waits for the moves that a plan counts as done without adopting them, such as repairs. Returns
 * whether there were any.
 */
async function waitForOtherMoves(session: CliSession): Promise<boolean> {
  let hasWaited = false
  const goesOn = (): string => 'the cluster goes on with its moves; "kvctl status" shows them'
  return pollUntilDone(session, goesOn, async (showProgress) => {
    const admin = session.admin()
    const [operators, nodes] = await Promise.all([admin.list('operators'), admin.list('nodes')])
    const isUp = (to: unknown) => nodes.some(({ id, liveness }) => id === to && liveness === 'up')
    const moves = operators.filter(({ to }) => isUp(to))
    if (moves.length === 0) return hasWaited
    hasWaited = true
    showProgress(operatorTexts(moves).join('; '))
    return undefined
  })
}

/** Exported for tests. */
export function printDifference(
  output: Output,
  { planned, gone = [], added = [] }: wire.RebalanceResponse.$Properties,
): void {
  const rows = [
    ...(gone ?? []).map((move) => ({ ...move, change: 'gone' })),
    ...(added ?? []).map((move) => ({ ...move, change: 'new' })),
  ]
  if (output.structured) {
    const moves = (planned?.moves ?? []).map(MOVES.data)
    const changes = rows.map((row) => ({ change: row.change, ...(MOVES.data(row) as object) }))
    output.data({ changed: true, plan: planned?.plan, moves, changes })
  } else if (output.format !== 'name' && rows.length > 0) {
    const [shard, from, to] = MOVES.columns
    const change = { title: 'change', text: (row: (typeof rows)[number]) => row.change }
    output.list({
      columns: [change, shard!, from!, to!],
      data: (row) => row,
      name: MOVES.name,
      empty: '',
      rows,
    })
  }
}
