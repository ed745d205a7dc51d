/** The commands about the version of the cluster (docs/design/14-versions.md). */
import type { Command } from 'commander'
import type { wire } from '../../net/wire/protobuf.ts'
import { VERSION_HOLDERS } from './kinds/version.ts'
import type { Output } from './output.ts'
import type { RunCommand } from './session.ts'
import { addView } from './view.ts'

type Version = wire.VersionInfo.$Properties

interface FinalizeFlags {
  readonly hold?: boolean
  readonly plan?: boolean
}

export function addClusterCommands(program: Command, run: RunCommand): void {
  const cluster = program
    .command('cluster')
    .description('the version of the cluster, which switches new behaviour on')
  addShow(cluster, run)
  addFinalize(cluster, run)
}

function addShow(cluster: Command, run: RunCommand): void {
  const show = cluster
    .command('show')
    .description('say which version the cluster has, and which nodes keep it from rising')
    .addHelpText(
      'after',
      `
Examples:
  kvctl cluster show
  kvctl cluster show --watch       during an upgrade`,
    )
  addView(show, run, async (session) => {
    const version = await session.admin().showVersion()
    return { print: (output) => printVersion(output, version) }
  })
}

function addFinalize(cluster: Command, run: RunCommand): void {
  cluster
    .command('finalize')
    .description('raise the version to the newest that every node speaks, for good')
    .option('--hold', 'keep it as it is instead, so that older software can come back')
    .option('--plan', 'only say what would happen')
    .addHelpText(
      'after',
      `
Unless it is held, the version rises by itself when the last node runs newer software. Examples:
  kvctl cluster finalize --hold    before an upgrade that may have to be undone
  kvctl cluster finalize           when all is well`,
    )
    .action(({ hold = false, plan = false }: FinalizeFlags, self: Command) =>
      run(self, async (session) => {
        const { output } = session
        const version = await session.admin().finalizeVersion({ hold, plan })
        if (output.structured) output.data({ applied: !plan, ...dataOf(version) })
        else if (output.format === 'name') output.line(String(version.version))
        else
          output.line(
            `${plan ? '' : `${output.paint('green', 'OK')} `}${output.hints.within(said(version, plan))}`,
          )
      }),
    )
}

function said({ version = 0, held = false }: Version, plan: boolean): string {
  const verb = plan ? 'would have' : 'has'
  const stays = held ? ', and keeps it until "kvctl cluster finalize"' : ''
  return `the cluster ${verb} version ${version}${stays}`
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
    ['version', `${version}, spoken by RingKV ${software} and newer`],
    [
      'rises',
      held
        ? `when you say "${output.hints.command('cluster finalize')}"`
        : 'by itself, when every node can',
    ],
    ['can rise', unknown ? 'not known: placement does not answer' : outlookOf(info)],
  ])
  const rows = info.holders ?? []
  if (rows.length > 0) output.list({ ...VERSION_HOLDERS, rows })
}

function outlookOf({ version, reachable, holders }: Version): string {
  if ((reachable ?? 0) > (version ?? 0)) return `to ${reachable}`
  return holders?.length ? 'no, because of these nodes' : 'no: every node speaks this one at most'
}

function dataOf({ version, software, held, reachable, holders, unknown }: Version): object {
  const rows = (holders ?? []).map(VERSION_HOLDERS.data)
  return { version, software, held, reachable, holders: rows, known: unknown !== true }
}
