/** `kvctl node`: the command group, with `list` and `show`. */
import type { KvctlCommand } from '../common/command.ts'
import { CliError, EXIT_NOT_FOUND } from '../../../base/exit.ts'
import { HOSTS, hostsOf } from '../layouts/host.ts'
import { byId, NODES, type Node } from '../layouts/node.ts'
import { replicasOn, REPLICAS_OF_NODE } from '../layouts/replica.ts'
import type { Shard } from '../layouts/shard.ts'
import { addInviteCommand } from './invite-command.ts'
import { addNodeTaskCommands } from './node-task-commands.ts'
import { HOST_OPTION, nodesOn, type HostFlag } from './selection.ts'
import type { Output } from '../output/output.ts'
import { parseCount } from '../../../syntax/units.ts'
import { addView } from '../output/view.ts'

export function addNodeCommands(program: KvctlCommand): void {
  const node = program.command('node').description('inspect, add, drain and remove nodes')
  addNodeList(node)
  addNodeShow(node)
  addInviteCommand(node)
  addNodeTaskCommands(node)
}

function addNodeList(node: KvctlCommand): void {
  const list = node
    .command('list')
    .description('list the nodes')
    .option(...HOST_OPTION)
    .option('--by-host', 'show one row for each host label')
  list.epilog(`
"data" is the size of a node's replicas, and "deviation" how far that is from its share of all data.
Examples:
  kvctl node list
  kvctl node list --watch
  kvctl node list -o wide       include versions and labels
  kvctl node list --by-host
  kvctl node list --host 10.0.0.4`)
  addView(list, async (session) => {
    const { host, byHost = false } = list.opts<HostFlag & { byHost?: boolean }>()
    const all = [...(await session.admin().list('nodes'))].sort(byId)
    const nodes = host === undefined ? all : nodesOn(host, all)
    if (byHost) return { print: (output) => output.list({ ...HOSTS, rows: hostsOf(nodes) }) }
    // `-o name` output feeds other commands, which cannot act on a removed node.
    const isNamed = ({ intent }: Node): boolean => intent !== 'removed'
    return {
      print: (output) => {
        const rows = output.format === 'name' ? nodes.filter(isNamed) : nodes
        output.list({ ...NODES, rows })
      },
    }
  })
}

function addNodeShow(node: KvctlCommand): void {
  const show = node
    .command('show <node>')
    .description('show the details and replicas of a node (exit code 3 if not found)')
  show.epilog(`
Examples:
  kvctl node show 2
  kvctl node show 2 -o json`)
  addView(show, async (session, argument) => {
    const id = parseCount(argument, 'the node id')
    const found = (await session.admin().list('nodes')).find((each) => each.id === id)
    if (found === undefined) {
      throw new CliError(EXIT_NOT_FOUND, `node ${id} not found; see "kvctl node list"`)
    }
    const shards = await session.admin().list('shards')
    return { print: (output) => printNode(output, found, shards) }
  })
}

/** Exported for tests. */
export function printNode(output: Output, node: Node, shards: readonly Shard[]): void {
  const rows = replicasOn(node.id ?? 0, shards)
  output.show(NODES, node, { ...REPLICAS_OF_NODE, rows, field: 'shards' })
}
