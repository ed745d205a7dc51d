/** `kvctl node drain`, `undrain`, `remove` and `safe-to-remove`. */
import type { Command } from 'commander'
import { CliError, EXIT_CONFLICT, usageError } from '../common/exit.ts'
import { REMOVAL_PROBLEMS } from '../layouts/move.ts'
import { finishPlanned, type PlannedFlags } from '../tasks/planned.ts'
import type { CliSession, RunCommand } from '../common/session.ts'
import { parseCount, parseDuration } from '../syntax/units.ts'

interface RemoveFlags extends PlannedFlags {
  readonly lost?: boolean
}

interface DrainFlags extends RemoveFlags {
  readonly for?: string
}

const PLAN = ['--plan', 'show what would change without changing it'] as const
const WAIT = [
  '--wait',
  'wait for completion; Ctrl-C stops waiting but does not cancel the task',
] as const

export function addNodeTaskCommands(node: Command, run: RunCommand): void {
  addDrain(node, run)
  addUndrain(node, run)
  addRemove(node, run)
  addSafeToRemove(node, run)
}

function addDrain(node: Command, run: RunCommand): void {
  node
    .command('drain <node>')
    .description('move all replicas off a node, which stays a member of the cluster')
    .option('--for <duration>', 'only evict leaders from the node for this long; replicas stay')
    .option('--lost', 'the node is dead: replace its replicas now instead of after five minutes')
    .option(...PLAN)
    .option(...WAIT)
    .addHelpText(
      'after',
      `
The node receives no new replicas until "kvctl node undrain". A drain that cannot complete is
rejected immediately. With --for, the node keeps its replicas, and for that period leads no shard
that another node can lead. Examples:
  kvctl node drain 4 --plan
  kvctl node drain 4 --wait
  kvctl node drain 4 --for 30m`,
    )
    .action((id: string, flags: DrainFlags, self: Command) =>
      run(self, async (session) => {
        const { plan = false, lost = false, for: duration } = flags
        const node = parseCount(id, 'the node id')
        if (duration !== undefined) {
          await evictLeaders(session, node, duration, flags)
          return
        }
        const request = { node, plan, lost, by: session.caller }
        await finishPlanned(session, await session.admin().drainNode(request), flags)
      }),
    )
}

async function evictLeaders(
  session: CliSession,
  node: number,
  duration: string,
  { plan = false, wait = false }: DrainFlags,
): Promise<void> {
  const { output } = session
  const forMs = Math.round(parseDuration(duration))
  if (forMs === 0) throw usageError('--for must be greater than 0')
  if (wait) throw usageError('--wait cannot be combined with --for: leaders move within a second')
  const { leaders } = await session.admin().evictLeaders({ node, forMs, plan })
  const shards = leaders === 1 ? '1 shard' : `${leaders} shards`
  if (output.structured) output.data({ node, forMs, leaders, applied: !plan })
  else if (output.format === 'name') output.line(String(node))
  else if (plan)
    output.line(`would evict leaders from node ${node} for ${duration}; it leads ${shards}`)
  else
    output.line(`${output.paint('green', 'OK')} evicting leaders from node ${node} for ${duration}`)
}

function addUndrain(node: Command, run: RunCommand): void {
  node
    .command('undrain <node>')
    .description('let a drained node accept replicas and leaders again')
    .option(...PLAN)
    .addHelpText(
      'after',
      `
Cancels the drain task. Replicas that have already moved stay where they are. Example:
  kvctl node undrain 4`,
    )
    .action((id: string, { plan = false }: PlannedFlags, self: Command) =>
      run(self, async (session) => {
        const { output } = session
        const number = parseCount(id, 'the node id')
        const { task, wasMember } = await session.admin().undrainNode({ node: number, plan })
        if (output.structured) output.data({ node: number, task, wasMember, applied: !plan })
        else if (output.format === 'name') output.line(String(number))
        else if (wasMember) output.line(`node ${number} already accepts replicas and leaders`)
        else if (plan) output.line(`node ${number} would accept both replicas and leaders`)
        else
          output.line(
            `${output.paint('green', 'OK')} node ${number} now accepts both replicas and leaders`,
          )
      }),
    )
}

function addRemove(node: Command, run: RunCommand): void {
  node
    .command('remove <node>')
    .description('drain a node and then permanently remove it from the cluster')
    .option(
      '--lost',
      "the node's data is lost: replace its replicas now instead of after five minutes",
    )
    .option(...PLAN)
    .option(...WAIT)
    .addHelpText(
      'after',
      `
When the node is empty, its process exits. Its id is never reused. The command succeeds if the node
was already removed. Examples:
  kvctl node remove 4 --plan
  kvctl node remove 4 --wait
  kvctl node remove 4 --lost`,
    )
    .action((id: string, flags: RemoveFlags, self: Command) =>
      run(self, async (session) => {
        const { plan = false, lost = false } = flags
        const what = { node: parseCount(id, 'the node id'), remove: true, lost, plan }
        const planned = await session.admin().drainNode({ ...what, by: session.caller })
        await finishPlanned(session, planned, flags)
      }),
    )
}

function addSafeToRemove(node: Command, run: RunCommand): void {
  node
    .command('safe-to-remove <node...>')
    .description(
      `check whether these nodes can all be stopped now (exit code ${EXIT_CONFLICT} if not)`,
    )
    .addHelpText(
      'after',
      `
It is safe if every shard keeps a live quorum, even if the nodes never return. To check whether
their replicas can be placed elsewhere, run "kvctl node remove ID --plan". Examples:
  kvctl node safe-to-remove 2
  kvctl node safe-to-remove 2 5 && echo "both can be switched off"`,
    )
    .action((ids: readonly string[], _flags: object, self: Command) =>
      run(self, async (session) => {
        const { output } = session
        const nodes = ids.map((id) => parseCount(id, 'a node id'))
        const rows = await session.admin().checkRemoval(nodes)
        if (output.structured) {
          output.data({ nodes, safe: rows.length === 0, problems: rows.map(REMOVAL_PROBLEMS.data) })
        } else output.list({ ...REMOVAL_PROBLEMS, rows })
        if (rows.length > 0) throw new CliError(EXIT_CONFLICT, '')
      }),
    )
}
