/** `kvctl debug bundle`: writes one archive with the state of the cluster and of its nodes. */
import type { KvctlCommand } from '../common/command.ts'
import { printable } from '../../../base/printable.ts'
import { VERSION } from '../../../base/version.ts'
import { AdminClient } from '../../../client/api/admin/admin-client.ts'
import { CliError, EXIT_FAILED, exitCodeOf, usageError } from '../../../base/exit.ts'
import type { CliSession } from '../common/session.ts'
import type { Output } from '../output/output.ts'
import { parseCount, parseDuration } from '../../../syntax/units.ts'
import { Bundle, jsonText, missingFileOf, type BundleOptions, type MissingFile } from './bundle.ts'

const PROFILE_SECONDS_MAX = 20
const REASONS_SHOWN = 10

interface BundleFlags {
  readonly file?: string
  readonly nodes?: string
  readonly profile?: string
}

interface Summary {
  readonly file: string
  /** The number of files in the archive. */
  readonly files: number
  readonly missing: readonly MissingFile[]
}

export function addDebugCommands(program: KvctlCommand): void {
  program
    .command('debug')
    .description('collect information for troubleshooting')
    .command('bundle')
    .description('write an archive with the status, metrics history and logs of all nodes')
    .option('--file <path>', 'the archive to create (default: ringkv-debug-TIME.tar.gz)')
    .option('--nodes <ids>', 'collect history, logs and configuration only of these, such as 1,4')
    .option(
      '--profile <duration>',
      `add a CPU profile of each node, of at most ${PROFILE_SECONDS_MAX}s`,
    )
    .epilog(
      `
The archive contains no keys, values or secrets. It does contain addresses, labels, and the names of
keyspaces, collections, indexes and users. Logs, configuration and profiles need the permission
"operate". What cannot be collected is listed in manifest.json; the command fails only if the
cluster's status cannot be read.

Examples:
  kvctl debug bundle
  kvctl debug bundle --nodes 2 --profile 10s --file node2.tar.gz`,
    )
    .run((session, flags: BundleFlags) => bundle(session, flags))
}

async function bundle(session: CliSession, flags: BundleFlags): Promise<void> {
  const nodes = flags.nodes?.split(',').map((id) => parseCount(id, 'each id in --nodes')) ?? []
  const seconds = flags.profile === undefined ? 0 : parseProfileSeconds(flags.profile)
  // A read gets a third of the timeout at each node that it tries.
  const timeoutMs = 3 * (session.timeoutMs + seconds * 1000)
  const patient = new AdminClient(session.endpoints, { ...session.adminOptions, timeoutMs })
  const profile =
    seconds === 0
      ? undefined
      : (node: number) =>
          patient.call('ShowProfile', { node, seconds }).then(({ profile }) => profile)
  const admin = session.admin()
  const connectTo = (address: string) =>
    new AdminClient([address], {
      ...session.adminOptions,
      clusterId: admin.clusterId,
      discover: false,
    })
  try {
    await writeBundle(session, flags.file, { admin, connectTo, nodes, profile })
  } finally {
    patient.close()
  }
}

function parseProfileSeconds(text: string): number {
  const seconds = parseDuration(text) / 1000
  if (Number.isInteger(seconds) && seconds >= 1 && seconds <= PROFILE_SECONDS_MAX) return seconds
  throw usageError(`--profile must be 1 to ${PROFILE_SECONDS_MAX} whole seconds`)
}

async function writeBundle(
  { output, endpoints }: CliSession,
  path: string | undefined,
  options: BundleOptions,
): Promise<void> {
  const { writeArchive } = await import('./archive.ts')
  const createdAt = new Date().toISOString()
  const name = `ringkv-debug-${createdAt.replace(/[-:]|\.\d+/g, '')}`
  const file = path ?? `${name}.tar.gz`
  const { summary, failure } = await writeArchive(file, name, async (add) => {
    const collected = new Bundle(options, add)
    const failure = await collected.collect()
    const missing = collected.gaps
      .map(missingFileOf)
      .sort((a, b) => a.file.localeCompare(b.file, 'en', { numeric: true }))
    await add('manifest.json', jsonText({ createdAt, kvctl: VERSION, endpoints, missing }))
    return { summary: { file, files: collected.files.length + 1, missing }, failure }
  }).catch((error: unknown) => {
    if (!(error instanceof Error && 'syscall' in error)) throw error
    throw new CliError(EXIT_FAILED, `cannot write the bundle: ${printable(error.message)}`)
  })
  printSummary(output, summary)
  if (failure === undefined) return
  const message = `the bundle has nothing from the cluster: ${failure.message}`
  throw new CliError(exitCodeOf(failure), message)
}

function printSummary(output: Output, summary: Summary): void {
  const { file, files, missing } = summary
  if (output.structured) output.data(summary)
  else if (output.format === 'name') output.plain(file)
  else {
    output.line(`wrote ${printable(file)} with ${files} ${files === 1 ? 'file' : 'files'}`)
    const reasons = [...new Set(missing.map(({ message }) => message))]
    // With only the manifest in the archive, the command's error gives the reason.
    for (const reason of files > 1 ? reasons.slice(0, REASONS_SHOWN) : []) {
      const [first, ...more] = missing.filter(({ message }) => message === reason)
      const names = `${first!.file}${more.length > 0 ? ` and ${more.length} more` : ''}`
      output.line(`${output.paint('yellow', 'missing')} ${names}: ${printable(reason)}`)
    }
    if (reasons.length > REASONS_SHOWN) output.line('manifest.json lists all missing files')
  }
}
