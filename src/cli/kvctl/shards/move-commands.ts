/** `kvctl shard move` and `kvctl shard transfer-leader`. */
import type { KvctlCommand } from '../common/command.ts'
import { finishPlanned, type PlannedFlags } from '../tasks/planned.ts'
import { parseCount } from '../../../syntax/units.ts'

interface MoveFlags extends PlannedFlags {
  readonly from: string
  readonly to: string
}

export function addMoveCommand(shard: KvctlCommand): void {
  shard
    .command('move <shard>')
    .description('move a replica of a shard from one node to another')
    .requiredOption('--from <node>', 'id of the source node')
    .requiredOption('--to <node>', 'id of the target node')
    .option('--plan', 'show what would change without changing it')
    .option('--wait', 'wait for completion; Ctrl-C stops waiting but does not cancel the task')
    .epilog(
      `
The shard stays available. Automatic rebalancing may move the replica again later. Examples:
  kvctl shard move 7 --from 2 --to 4 --plan
  kvctl shard move 7 --from 2 --to 4 --wait`,
    )
    .run(async (session, id: string, flags: MoveFlags) => {
      const request = {
        shard: parseCount(id, 'the shard id'),
        from: parseCount(flags.from, '--from'),
        to: parseCount(flags.to, '--to'),
        plan: flags.plan ?? false,
        by: session.caller,
      }
      await finishPlanned(session, await session.admin().call('MoveReplica', request), flags)
    })
}

export function addTransferCommand(shard: KvctlCommand): void {
  shard
    .command('transfer-leader <shard>')
    .description('transfer the leadership of a shard to another replica')
    .requiredOption('--to <node>', 'id of the node that hosts the new leader')
    .option('--plan', 'show what would change without changing it')
    .epilog(
      `
The node stays the leader until it stops, fails or must transfer leadership. Examples:
  kvctl shard transfer-leader 7 --to 2 --plan
  kvctl shard transfer-leader 7 --to 2`,
    )
    .run(async (session, id: string, flags: Pick<MoveFlags, 'to' | 'plan'>) => {
      const { output } = session
      const shard = parseCount(id, 'the shard id')
      const to = parseCount(flags.to, '--to')
      const { plan = false } = flags
      const { from } = await session.admin().call('TransferLeader', { shard, to, plan })
      if (output.structured) output.data({ shard, from, to, applied: !plan })
      else if (output.format === 'name') output.line(String(shard))
      else if (from === to) output.line(`node ${to} already leads shard ${shard}`)
      else if (plan) output.line(`node ${to} would lead shard ${shard} instead of node ${from}`)
      else output.line(`${output.paint('green', 'OK')} node ${to} leads shard ${shard}`)
    })
}
