/** `kvctl node drain`, `undrain`, `remove`, `replace` and `safe-to-remove`. */
import type { KvctlCommand } from '../common/command.ts'
import { CliError, EXIT_CONFLICT, usageError } from '../../../base/exit.ts'
import { REMOVAL_PROBLEMS } from '../layouts/move.ts'
import { finishPlanned, type PlannedFlags } from '../tasks/planned.ts'
import type { CliSession } from '../common/session.ts'
import { parseCount, parseDuration } from '../../../syntax/units.ts'
import { awaitListed, drain, type DrainFlags } from './drain.ts'
import { HOST_OPTION, idsText, selectNodes, type HostFlag } from './selection.ts'

const PLAN = ['--plan', 'show what would change without changing it'] as const
const WAIT = [
  '--wait',
  'wait for completion; Ctrl-C stops waiting but does not cancel the task',
] as const

export function addNodeTaskCommands(node: KvctlCommand): void {
  addDrain(node)
  addUndrain(node)
  addRemove(node)
  addReplace(node)
  addSafeToRemove(node)
}

function addDrain(node: KvctlCommand): void {
  node
    .command('drain [node...]')
    .description('move all replicas off a node or host, which stays a member of the cluster')
    .option(...HOST_OPTION)
    .option('--for <duration>', 'only evict leaders from the node for this long; replicas stay')
    .option('--lost', 'the node is dead: replace its replicas now instead of after five minutes')
    .option(...PLAN)
    .option(...WAIT)
    .epilog(
      `
The node receives no new replicas until "kvctl node undrain". A drain that cannot complete is
rejected immediately. With --for, the node keeps its replicas, and for that period leads no shard
that another node can lead. With --host, replicas and leaders move to other hosts. Examples:
  kvctl node drain 4 --plan
  kvctl node drain 4 --wait
  kvctl node drain 4 --for 30m
  kvctl node drain --host 10.0.0.4 --wait`,
    )
    .run((session, ids: readonly string[], flags: DrainFlags & { for?: string }) =>
      flags.for === undefined
        ? drain(session, ids, flags, false)
        : evictLeaders(session, ids, flags.for, flags),
    )
}

function listOf(id: string | undefined): readonly string[] {
  return id === undefined ? [] : [id]
}

async function evictLeaders(
  session: CliSession,
  ids: readonly string[],
  duration: string,
  flags: DrainFlags,
): Promise<void> {
  const { output } = session
  const { plan = false, wait = false, host } = flags
  const forMs = Math.round(parseDuration(duration))
  if (forMs === 0) throw usageError('--for must be greater than 0')
  if (wait) throw usageError('--wait cannot be combined with --for: leaders move within a second')
  const nodes = await selectNodes(session, ids, flags)
  const responses = await Promise.all(
    nodes.map((node) => session.admin().call('RestNode', { node, forMs, plan })),
  )
  const leaders = responses.reduce((sum, response) => sum + response.leaders, 0)
  const shards = leaders === 1 ? '1 shard' : `${leaders} shards`
  const what = `leaders from ${idsText(nodes)} for ${duration}`
  const selected = host === undefined && nodes.length === 1 ? { node: nodes[0] } : { host, nodes }
  if (output.structured) output.data({ ...selected, forMs, leaders, applied: !plan })
  else if (output.format === 'name') for (const node of nodes) output.line(String(node))
  else if (!plan) output.line(`${output.paint('green', 'OK')} evicting ${what}`)
  else
    output.line(`would evict ${what}; ${nodes.length === 1 ? 'it leads' : 'they lead'} ${shards}`)
}

function addUndrain(node: KvctlCommand): void {
  node
    .command('undrain [node]')
    .description('let a drained node or host accept replicas and leaders again')
    .option(...HOST_OPTION)
    .option(...PLAN)
    .epilog(
      `
Cancels the drain task. Replicas that have already moved stay where they are. Examples:
  kvctl node undrain 4
  kvctl node undrain --host 10.0.0.4`,
    )
    .run((session, id: string | undefined, flags: PlannedFlags & HostFlag) =>
      undrain(session, listOf(id), flags),
    )
}

async function undrain(
  session: CliSession,
  ids: readonly string[],
  flags: PlannedFlags & HostFlag,
): Promise<void> {
  const { output } = session
  const { plan = false, host } = flags
  const nodes = await Promise.all(
    (await selectNodes(session, ids, flags)).map(async (node) => {
      const { task, wasMember } = await session.admin().call('UndrainNode', { node, plan })
      return { node, task, wasMember }
    }),
  )
  if (output.structured) {
    output.data({ ...(host === undefined ? nodes[0] : { host, nodes }), applied: !plan })
    return
  }
  const ok = output.paint('green', 'OK')
  for (const { node, wasMember } of nodes) {
    if (output.format === 'name') output.line(String(node))
    else if (wasMember) output.line(`node ${node} already accepts replicas and leaders`)
    else if (plan) output.line(`node ${node} would accept both replicas and leaders`)
    else output.line(`${ok} node ${node} now accepts both replicas and leaders`)
  }
}

function addRemove(node: KvctlCommand): void {
  node
    .command('remove [node...]')
    .description('drain a node or host and then permanently remove it from the cluster')
    .option(...HOST_OPTION)
    .option(
      '--lost',
      "the node's data is lost: replace its replicas now instead of after five minutes",
    )
    .option(...PLAN)
    .option(...WAIT)
    .epilog(
      `
When the node is empty, its process exits. Its id is never reused. The command succeeds if the node
was already removed. Name all nodes in one command, so that no replica is copied to a node that is
leaving. Examples:
  kvctl node remove 4 --plan
  kvctl node remove 4 5 6 --wait
  kvctl node remove 4 --lost
  kvctl node remove --host 10.0.0.4 --wait`,
    )
    .run((session, ids: readonly string[], flags: DrainFlags) => drain(session, ids, flags, true))
}

function addReplace(node: KvctlCommand): void {
  node
    .command('replace <node>')
    .description('move all replicas of a node to its successor, and then remove the node')
    .option('--with <successor>', 'the HOST:PORT that the successor advertises, or its node id')
    .option(...PLAN)
    .option(...WAIT)
    .epilog(
      `
Run this command before the successor joins the cluster. No shard is then split, and no other
replica moves. Repeat the command to wait for its task, to correct the address, or to name another
successor if the first has died. Examples:
  kvctl node replace 3 --with 10.0.0.4:7401 --plan
  kvctl node replace 3 --with 10.0.0.4:7401 --wait`,
    )
    .run(async (session, id: string, flags: PlannedFlags & { with?: string }) => {
      const { with: name, plan = false } = flags
      if (name === undefined) throw usageError('specify the successor with --with')
      const old = parseCount(id, 'the node id')
      const successor = /^\d+$/.test(name)
        ? { successor: parseCount(name, 'the node id') }
        : { address: name }
      const request = { node: old, ...successor, plan, by: session.caller }
      const planned = await session.admin().call('ReplaceNode', request)
      for (const move of planned.moves) Object.assign(move, { address: name })
      await finishPlanned(session, planned, flags, () => awaitListed(session, [old], true))
    })
}

function addSafeToRemove(node: KvctlCommand): void {
  node
    .command('safe-to-remove [node...]')
    .description(
      `check whether these nodes can all be stopped now (exit code ${EXIT_CONFLICT} if not)`,
    )
    .option(...HOST_OPTION)
    .epilog(
      `
It is safe if every shard keeps a live quorum, even if the nodes never return. To check whether
their replicas can be placed elsewhere, run "kvctl node remove ID --plan". Examples:
  kvctl node safe-to-remove 2
  kvctl node safe-to-remove 2 5 && echo "both can be switched off"
  kvctl node safe-to-remove --host 10.0.0.4`,
    )
    .run(async (session, ids: readonly string[], flags: HostFlag) => {
      const { output } = session
      const nodes = await selectNodes(session, ids, flags)
      const { problems: rows } = await session.admin().call('CheckRemoval', { nodes })
      if (output.structured) {
        output.data({ nodes, safe: rows.length === 0, problems: rows.map(REMOVAL_PROBLEMS.data) })
      } else output.list({ ...REMOVAL_PROBLEMS, rows })
      if (rows.length > 0) throw new CliError(EXIT_CONFLICT, '')
    })
}
