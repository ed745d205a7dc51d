/** `kvctl placement show`: how replicas and leaders are spread over nodes and failure domains. */
import type { KvctlCommand } from '../common/command.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { byId, type Node } from '../layouts/node.ts'
import { loadsOf, LOADS } from '../layouts/load.ts'
import type { Shard } from '../layouts/shard.ts'
import type { Output } from '../output/output.ts'
import { addView } from '../output/view.ts'

type Status = wire.StatusResponse.$Properties

export function addPlacementCommands(program: KvctlCommand): void {
  const placement = program
    .command('placement')
    .description('inspect the placement of replicas and leaders')
  const show = placement
    .command('show')
    .description('show how replicas and leaders are distributed over the nodes').epilog(`
Examples:
  kvctl placement show
  kvctl placement show --watch
  kvctl placement show -o json`)
  addView(show, async (session) => {
    const admin = session.admin()
    const status = await admin.call('Status')
    const nodes = [...(await admin.list('nodes'))].sort(byId)
    const shards = await admin.list('shards')
    return { print: (output) => printPlacement(output, status, nodes, shards) }
  })
}

/** Exported for tests. */
export function printPlacement(
  output: Output,
  status: Status,
  nodes: readonly Node[],
  shards: readonly Shard[],
): void {
  const loads = { ...LOADS, rows: loadsOf(nodes, shards) }
  const { placementLeader = 0, replicasWanted = 0, underReplicated = 0 } = status
  const placementNodes = (status.placementNodes ?? []).toSorted((a, b) => a - b)
  if (output.structured) {
    const placement = { placementLeader, placementNodes }
    const summary = { shards: shards.length, replicasWanted, underReplicated }
    output.data({ ...placement, ...summary, nodes: loads.rows.map(LOADS.data) })
    return
  }
  if (output.format !== 'name') {
    output.fields([
      [
        'placement group',
        `on nodes ${placementNodes.join(', ')}; ${placementLeader ? `led by node ${placementLeader}` : 'no leader'}`,
      ],
      ['shards', `${shards.length}${replicasWanted ? `, ${replicasWanted} replicas each` : ''}`],
      ['under-replicated', String(underReplicated)],
    ])
  }
  output.list(loads)
}
