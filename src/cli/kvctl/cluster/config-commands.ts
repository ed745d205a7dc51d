/** `kvctl config`: shows and changes cluster-wide settings. */
import type { KvctlCommand } from '../common/command.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { RESPONSE_BYTES_MAX } from '../../../net/wire/response-size.ts'
import { usageError } from '../../../base/exit.ts'
import { SETTING_CHANGES, SETTINGS, unitOf } from '../layouts/setting.ts'
import type { Output } from '../output/output.ts'
import type { CliSession } from '../common/session.ts'
import { parseBytes, parseDuration } from '../../../syntax/units.ts'
import { addView } from '../output/view.ts'

const UNREADABLE_VALUES =
  `valueBytes is above the ${RESPONSE_BYTES_MAX >> 20} MiB that a response holds. A list or ` +
  'document can then grow until gets, scans, watches and backups fail at its key'

interface SetFlags {
  readonly plan?: boolean
}

export function addConfigCommands(program: KvctlCommand): void {
  const config = program.command('config').description('manage cluster-wide settings')
  addConfigShow(config)
  addConfigSet(config)
}

function addConfigShow(config: KvctlCommand): void {
  const show = config.command('show').description('list the cluster settings and their values')
    .epilog(`
For per-node settings, see "kvd --help". Examples:
  kvctl config show
  kvctl config show -o wide       include the minimum and maximum`)
  addView(show, async (session) => {
    const rows = await session.admin().list('settings')
    return { print: (output) => output.list({ ...SETTINGS, rows }) }
  })
}

function addConfigSet(config: KvctlCommand): void {
  config
    .command('set <change...>')
    .description('change one or more cluster settings atomically, each given as NAME=VALUE')
    .option('--plan', 'show what would change without changing it')
    .epilog(
      `
Sizes and durations accept units. A change applies to subsequent requests. Examples:
  kvctl config set valueBytes=2MiB --plan
  kvctl config set transactionBytes=16MiB transactionOperations=2000`,
    )
    .run(async (session, words: readonly string[], { plan = false }: SetFlags) => {
      const settings = await Promise.all(words.map((word) => parseSetting(session, word)))
      const { changes } = await session.admin().call('ChangeSettings', { settings, plan })
      printChanges(session.output, changes, plan)
      if (settings.some(({ name, value }) => name === 'valueBytes' && value > RESPONSE_BYTES_MAX))
        process.stderr.write(`warning: ${UNREADABLE_VALUES}\n`)
    })
}

/** Parses `NAME=VALUE`, or throws a usage error. The server validates names and bounds. */
async function parseSetting(
  session: CliSession,
  word: string,
): Promise<{ readonly name: string; readonly value: number }> {
  const [, name = '', text = ''] = /^([\w-]+)=(.+)$/.exec(word) ?? []
  if (name === '') throw usageError(`invalid setting "${word}"; expected NAME=VALUE`)
  if (/^-?\d+(\.\d+)?$/.test(text)) return { name, value: Number(text) }
  const unit = unitOf(name)
  if (name === 'snapshotRate') return { name, value: parseBytes(text.replace(/\/s$/, '')) }
  if (unit === 'bytes') return { name, value: parseBytes(text) }
  if (unit === 'ms') return { name, value: parseDuration(text) }
  const known = await session.admin().list('settings')
  if (known.some((setting) => setting.name === name))
    throw usageError(`${name} must be a number, not "${text}"`)
  throw usageError(
    `${name} is not a cluster setting; "kvctl config show" lists them. For node settings, see "kvd --help"`,
  )
}

/** Exported for tests. */
export function printChanges(
  output: Output,
  rows: readonly wire.SettingChange.$Properties[],
  plan: boolean,
): void {
  if (output.structured) {
    output.data({ applied: !plan, changes: rows.map(SETTING_CHANGES.data) })
    return
  }
  output.list({ ...SETTING_CHANGES, rows })
  if (rows.length === 0 || output.format === 'name') return
  const names = rows.map(({ name }) => name ?? '').join(', ')
  if (plan) output.line('no changes made; run without --plan to apply')
  else output.line(`${output.paint('green', 'OK')} changed ${names}`)
}
