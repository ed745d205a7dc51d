/** `kvctl rebalance`: shows a rebalancing plan, or applies exactly the plan that was shown. */
import type { KvctlCommand } from '../common/command.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { CliError, EXIT_CONFLICT, usageError } from '../../../base/exit.ts'
import { MOVES } from '../layouts/move.ts'
import type { Output } from '../output/output.ts'
import { finishPlanned } from '../tasks/planned.ts'

interface RebalanceFlags {
  readonly plan?: boolean
  readonly apply?: string
  readonly wait?: boolean
}

export function addRebalanceCommand(program: KvctlCommand): void {
  program
    .command('rebalance')
    .description('distribute replicas evenly over the nodes')
    .option('--plan', 'show the planned moves and the id of the plan')
    .option('--apply <plan>', 'apply the plan with this id')
    .option('--wait', 'wait for completion; Ctrl-C stops waiting but does not cancel the task')
    .epilog(
      `
The cluster also rebalances gradually on its own, unless the setting "balance" is 0. Only a plan
also moves replicas to meet the setting "scatterWidth". If the plan has changed since it was shown,
nothing moves: the command prints the difference and exits with code ${EXIT_CONFLICT}. Examples:
  kvctl rebalance --plan
  kvctl rebalance --apply 5ad8d0a3e6b0c1f2 --wait`,
    )
    .run(async (session, flags: RebalanceFlags) => {
      const { plan = false, apply = '' } = flags
      if (plan === (apply !== '')) throw usageError('specify either --plan or --apply PLAN')
      const response = await session.admin().call('Rebalance', { apply, by: session.caller })
      const planned = response.planned ?? {}
      if (response.changed) {
        printDifference(session.output, response)
        const now = planned.plan
          ? `the current plan is ${planned.plan}`
          : 'no replicas need to move now'
        throw new CliError(EXIT_CONFLICT, `plan ${apply} is out of date; ${now}`)
      }
      await finishPlanned(session, planned, flags)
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
