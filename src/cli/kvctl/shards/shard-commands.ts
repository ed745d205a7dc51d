/** `kvctl shard`: the command group, with `list` and `show`. */
import type { KvctlCommand } from '../common/command.ts'
import { addCheckCommand } from './check-command.ts'
import { CliError, EXIT_NOT_FOUND } from '../../../base/exit.ts'
import type { Node } from '../layouts/node.ts'
import { replicasOf, REPLICAS_OF_SHARD } from '../layouts/replica.ts'
import { byStart, SHARDS, type Shard } from '../layouts/shard.ts'
import { addMoveCommand, addTransferCommand } from './move-commands.ts'
import type { Output } from '../output/output.ts'
import { addRecoverCommand } from './recover-command.ts'
import { addSplitCommand } from './split-command.ts'
import { parseCount } from '../../../syntax/units.ts'
import { addView } from '../output/view.ts'

export function addShardCommands(program: KvctlCommand): void {
  const shard = program
    .command('shard')
    .description('inspect, move, split, check and recover shards')
  addShardList(shard)
  addShardShow(shard)
  addMoveCommand(shard)
  addTransferCommand(shard)
  addSplitCommand(shard)
  addCheckCommand(shard)
  addRecoverCommand(shard)
}

function addShardList(shard: KvctlCommand): void {
  const list = shard.command('list').description('list the shards with their leaders and replicas')
    .epilog(`
Examples:
  kvctl shard list
  kvctl shard list -o name      only the ids`)
  addView(list, async (session) => {
    const rows = [...(await session.admin().list('shards'))].sort(byStart)
    return { print: (output) => output.list({ ...SHARDS, rows }) }
  })
}

function addShardShow(shard: KvctlCommand): void {
  const show = shard
    .command('show <shard>')
    .description('show the details and replicas of a shard (exit code 3 if not found)').epilog(`
Examples:
  kvctl shard show 7
  kvctl shard show 7 --watch`)
  addView(show, async (session, argument) => {
    const id = parseCount(argument, 'the shard id')
    const found = (await session.admin().list('shards')).find((each) => each.shard === id)
    if (found === undefined) {
      throw new CliError(EXIT_NOT_FOUND, `shard ${id} not found; see "kvctl shard list"`)
    }
    const nodes = await session.admin().list('nodes')
    return { print: (output) => printShard(output, found, nodes) }
  })
}

/** Exported for tests. */
export function printShard(output: Output, shard: Shard, nodes: readonly Node[]): void {
  const rows = replicasOf(shard, nodes)
  output.show(SHARDS, shard, { ...REPLICAS_OF_SHARD, rows, field: 'replicas' })
}
