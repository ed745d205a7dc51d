/** `kvctl maintenance`: maintenance windows, which suspend replica repair for a failure domain. */
import type { KvctlCommand } from '../common/command.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { usageError } from '../../../base/exit.ts'
import { MAINTENANCE } from '../layouts/maintenance.ts'
import { DOMAINS } from '../../../doctor/finding.ts'
import type { Output } from '../output/output.ts'
import { parseDuration } from '../../../syntax/units.ts'
import { addView } from '../output/view.ts'
import { idsText } from './selection.ts'

type DomainFlags = Partial<Record<(typeof DOMAINS)[number], string>>

interface MaintenanceFlags extends DomainFlags {
  readonly for: string
  readonly plan?: boolean
}

export function addMaintenanceCommands(program: KvctlCommand): void {
  const group = program
    .command('maintenance')
    .description('suspend replica repair during planned work on nodes')
  addOn(group)
  addOff(group)
  addList(group)
}

function addOn(group: KvctlCommand): void {
  withDomains(group.command('on'))
    .description('start a maintenance window: suspend replica repair for the selected nodes')
    .requiredOption('--for <duration>', 'length of the maintenance window, at most 7d')
    .option('--plan', 'show the affected nodes without changing anything')
    .epilog(
      `
A shard that is one failure away from losing its quorum is still repaired. With three replicas
that is the case as soon as one is down, so only shards with five or more replicas defer repair.
Run the command again to extend the window. Examples:
  kvctl maintenance on --zone a --for 1h
  kvctl maintenance on --rack 7 --for 30m --plan
  kvctl maintenance on --host 10.0.0.4 --for 1h`,
    )
    .run(async (session, flags: MaintenanceFlags) => {
      const labels = labelsOf(flags)
      if (labels.length === 0) throw usageError('specify --zone, --rack or --host')
      const forMs = Math.round(parseDuration(flags.for))
      if (forMs === 0) throw usageError('--for must be greater than 0')
      const { plan = false } = flags
      const { nodes } = await session.admin().call('SetMaintenance', { labels, forMs, plan })
      const suspended = plan ? 'would be suspended' : 'is suspended'
      printNodes(session.output, nodes, plan, `${suspended} for ${flags.for}`)
    })
}

function addOff(group: KvctlCommand): void {
  withDomains(group.command('off'))
    .description('end a maintenance window and resume replica repair (default: all windows)')
    .option('--plan', 'show the affected nodes without changing anything')
    .epilog(
      `
Specify the labels that the window was started with. Examples:
  kvctl maintenance off --zone a
  kvctl maintenance off`,
    )
    .run(async (session, flags: Omit<MaintenanceFlags, 'for'>) => {
      const { output } = session
      const { plan = false } = flags
      const request = { labels: labelsOf(flags), forMs: 0, plan }
      const { nodes, nothing } = await session.admin().call('SetMaintenance', request)
      if (nothing && !output.structured) output.line('no matching maintenance window')
      else printNodes(output, nodes, plan, plan ? 'would resume' : 'has resumed')
    })
}

function addList(group: KvctlCommand): void {
  const list = group.command('list').description('list the maintenance windows and their nodes')
    .epilog(`
Example:
  kvctl maintenance list`)
  addView(list, async (session) => {
    const rows = await session.admin().list('windows')
    return { print: (output) => output.list({ ...MAINTENANCE, rows }) }
  })
}

function withDomains(command: KvctlCommand): KvctlCommand {
  for (const name of DOMAINS)
    command.option(`--${name} <name>`, `select the nodes with this ${name} label`)
  return command
}

function labelsOf(flags: DomainFlags): wire.Label.$Properties[] {
  return DOMAINS.flatMap((name) => {
    const value = flags[name]
    return value === undefined ? [] : [{ name, value }]
  })
}

function printNodes(output: Output, nodes: readonly number[], plan: boolean, what: string): void {
  if (output.structured) output.data({ nodes, applied: !plan })
  else if (output.format === 'name') for (const node of nodes) output.line(String(node))
  else {
    const where = nodes.length === 0 ? 'no nodes' : idsText(nodes)
    const ok = plan ? '' : `${output.paint('green', 'OK')} `
    output.line(`${ok}replica repair on ${where} ${what}`)
  }
}
