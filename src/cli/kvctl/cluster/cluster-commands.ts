/**
 * `kvctl cluster`: shows, pins and finalizes the cluster version, which controls feature gates, and
 * changes the replication factor.
 */
import type { KvctlCommand } from '../common/command.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { VERSION_BLOCKERS } from '../layouts/version.ts'
import type { Output } from '../output/output.ts'
import { addReplicasCommand } from './replicas-command.ts'
import { addView } from '../output/view.ts'

type Version = wire.VersionInfo.$Properties

interface FinalizeFlags {
  readonly hold?: boolean
  readonly plan?: boolean
}

export function addClusterCommands(program: KvctlCommand): void {
  const cluster = program
    .command('cluster')
    .description('manage the cluster version and the replication factor')
  addShow(cluster)
  addFinalize(cluster)
  addReplicasCommand(cluster)
}

function addShow(cluster: KvctlCommand): void {
  const show = cluster
    .command('show')
    .description('show the cluster version and the nodes that block its upgrade').epilog(`
Examples:
  kvctl cluster show
  kvctl cluster show --watch       during an upgrade`)
  addView(show, async (session) => {
    const version = await session.admin().call('ShowVersion')
    return { print: (output) => printVersion(output, version) }
  })
}

function addFinalize(cluster: KvctlCommand): void {
  cluster
    .command('finalize')
    .description('permanently raise the cluster version to the highest that all nodes support')
    .option(
      '--hold',
      'pin the current version instead, so that nodes can roll back to the previous release',
    )
    .option('--plan', 'show what would change without changing it')
    .epilog(
      `
Unless it is pinned with --hold, the cluster version is raised automatically when the last node
is upgraded. Examples:
  kvctl cluster finalize --hold    before an upgrade that may need a rollback
  kvctl cluster finalize           after verifying the upgrade`,
    )
    .run(async (session, { hold = false, plan = false }: FinalizeFlags) => {
      const { output } = session
      const version = await session.admin().call('FinalizeVersion', { hold, plan })
      if (output.structured) output.data({ applied: !plan, ...dataOf(version) })
      else if (output.format === 'name') output.line(String(version.version))
      else
        output.line(
          `${plan ? '' : `${output.paint('green', 'OK')} `}${output.hints.within(resultText(version, plan))}`,
        )
    })
}

function resultText({ version = 0, held = false }: Version, plan: boolean): string {
  const verb = plan ? 'would be' : 'is'
  const stays = held ? ', pinned until "kvctl cluster finalize"' : ''
  return `the cluster version ${verb} ${version}${stays}`
}

function printVersion(output: Output, info: Version): void {
  const { version = 0, software, held, unknown } = info
  if (output.structured) {
    output.data(dataOf(info))
    return
  }
  if (output.format === 'name') {
    output.line(String(version))
    return
  }
  output.fields([
    ['version', `${version}, supported by RingKV ${software} and newer`],
    [
      'finalization',
      held
        ? `manual: run "${output.hints.command('cluster finalize')}"`
        : 'automatic, when all nodes support a newer version',
    ],
    ['upgradable', unknown ? 'unknown: the placement group is not responding' : outlookOf(info)],
  ])
  const rows = info.holders ?? []
  if (rows.length > 0) output.list({ ...VERSION_BLOCKERS, rows })
}

function outlookOf({ version, reachable, holders }: Version): string {
  if ((reachable ?? 0) > (version ?? 0)) return `yes, to ${reachable}`
  return holders?.length
    ? 'no, blocked by the nodes below'
    : 'no, this is the highest version that the nodes support'
}

function dataOf({ version, software, held, reachable, holders, unknown }: Version): object {
  const rows = (holders ?? []).map(VERSION_BLOCKERS.data)
  return { version, software, held, reachable, holders: rows, known: unknown !== true }
}
