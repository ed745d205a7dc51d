/** `kvctl rebalance`: shows a rebalancing plan, applies the plan that was shown, or pauses. */
import { setTimeout as pause } from 'node:timers/promises'
import type { KvctlCommand } from '../common/command.ts'
import type { CliSession } from '../common/session.ts'
import { settingValues } from '../common/setting-values.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { CliError, EXIT_CONFLICT, usageError } from '../../../base/exit.ts'
import { MOVES } from '../layouts/move.ts'
import type { Output } from '../output/output.ts'
import { finishPlanned, type Planned } from '../tasks/planned.ts'

/** `--now` applies at most this many plans, if each has changed by the time it arrives. */
const ATTEMPTS_MAX = 10
const POLL_MS = 500

interface RebalanceFlags {
  readonly plan?: boolean
  readonly apply?: string
  readonly now?: boolean
  readonly pause?: boolean
  readonly resume?: boolean
  readonly wait?: boolean
}

export function addRebalanceCommand(program: KvctlCommand): void {
  program
    .command('rebalance')
    .description('distribute replicas evenly over the nodes')
    .option('--plan', 'show the planned splits and moves, and the id of the plan')
    .option('--apply <plan>', 'apply the plan with this id')
    .option('--now', 'make a plan and apply it at once')
    .option(
      '--pause',
      'stop all moves and automatic splits, running copies included; repairs go on',
    )
    .option('--resume', 'end the pause; interrupted copies start over')
    .option('--wait', 'wait for completion; Ctrl-C stops waiting but does not cancel the task')
    .epilog(
      `
The cluster also rebalances gradually on its own, unless the setting "balance" is 0. Only a plan
also moves replicas to meet the setting "scatterWidth". If the plan has changed since it was shown,
nothing moves: the command prints the difference and exits with code ${EXIT_CONFLICT}. Examples:
  kvctl rebalance --now --wait
  kvctl rebalance --plan
  kvctl rebalance --apply 5ad8d0a3e6b0c1f2 --wait
  kvctl rebalance --pause`,
    )
    .run(async (session, flags: RebalanceFlags) => {
      const { plan = false, now = false } = flags
      let { apply = '' } = flags
      if ([plan, now, apply, flags.pause, flags.resume].filter(Boolean).length !== 1)
        throw usageError('specify one of --now, --plan and --apply PLAN, or --pause or --resume')
      if (flags.pause === true || flags.resume === true) {
        await setPaused(session, flags)
        return
      }
      const call = () => session.admin().call('Rebalance', { apply, by: session.caller })
      let response = await call()
      for (let attempt = 0; now && attempt < ATTEMPTS_MAX; attempt++) {
        if (response.planned?.task || !(response.changed || response.planned?.plan)) break
        apply = response.planned?.plan ?? ''
        response = await call()
      }
      const planned = response.planned ?? {}
      if (response.changed) {
        printDifference(session.output, response)
        const current = planned.plan
          ? `the current plan is ${planned.plan}`
          : 'no replicas need to move now'
        throw new CliError(EXIT_CONFLICT, `plan ${apply} is out of date; ${current}`)
      }
      if (now && flags.wait === true) await waitForOtherMoves(session, planned)
      await finishPlanned(session, planned, flags)
    })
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
  return (await settingValues(session)).get('balance') === 0
    ? 'rebalancing is resumed, but only on request until "kvctl config set balance=1"'
    : 'rebalancing is resumed'
}

/** A plan counts the moves that are under way as done, so its task does not wait for them. */
async function waitForOtherMoves(session: CliSession, { moves }: Planned): Promise<void> {
  const own = new Set(moves?.map(({ shard }) => shard))
  const running = async (): Promise<number[]> => {
    const operators = await session.admin().list('operators')
    return operators.flatMap(({ id, shard, to }) => (to && !own.has(shard) ? id! : []))
  }
  const others = await running()
  while ((await running()).some((id) => others.includes(id))) await pause(POLL_MS)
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
