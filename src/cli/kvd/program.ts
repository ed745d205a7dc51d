/** Defines kvd's flags and help from the settings table. Has no side effects. */
import { Option } from 'commander'
import { CliCommand } from '../common/command.ts'
import { SETTINGS, type SettingEntry } from '../../config/names.ts'
import type { RecoverFlags } from './placement-recover.ts'
import { VERSION } from '../../base/version.ts'

/** The handlers of kvd's commands. */
export interface Actions {
  readonly serve: () => Promise<void>
  readonly recoverPlacement: (flags: RecoverFlags) => Promise<void>
}

/** No-op handlers, for callers that only inspect the commands and flags. */
const NO_ACTIONS: Actions = {
  serve: () => Promise.resolve(),
  recoverPlacement: () => Promise.resolve(),
}

/** @param version the output of `--version` */
export function buildProgram(actions = NO_ACTIONS, version = VERSION): CliCommand {
  const program = new CliCommand('kvd')
    .description('Runs a RingKV node.')
    .version(version, '-V, --version', 'print the versions of RingKV, Node.js and the data formats')
    .option('--config <FILE>', 'YAML configuration file; flags and RINGKV_… variables override it')
    .option('--print-config', 'print every setting with its source, and exit')
    .addOption(
      new Option('-o, --output <FORMAT>', 'output format of --print-config')
        .choices(['yaml', 'json'])
        .default('yaml'),
    )
    .option('--check', 'validate the configuration and exit')
    .configureOutput({ outputError: (text, write) => write(`kvd: ${oneLine(text)}\n`) })
  for (const setting of SETTINGS) {
    const { flag, value } = setting
    program.option(value === '' ? `--${flag}` : `--${flag} <${value}>`, helpTextOf(setting))
  }
  program.epilog(`
Each setting is also a configuration file key and an environment variable: --log-max is logMax and
RINGKV_LOG_MAX. Flags override the environment, which overrides the file.
TIME is a number with ms, s, min, h or d, such as 500ms. SIZE is a number with B, KiB, MiB, GiB or
TiB, such as 64MiB.`)
  const recover = program
    .command('placement-recover')
    .description("recover the placement group from this node's replica after permanent quorum loss")
    .option(
      '--apply',
      'perform the recovery; without this flag, only show the state of the replica',
    )
    .option('--accept-loss', 'accept the loss of changes that only the other members had')
    .epilog(RECOVER_HELP)
  program.action(actions.serve)
  recover.action(actions.recoverPlacement)
  return program
}

const RECOVER_HELP = `
Use this only if a majority of the placement group's nodes will never return; "kvctl" then reports
that the placement group has no leader. Reads and writes continue without it. Stop a surviving
member and run this command on its host. If several survive, inspect each and choose the one with
the most up-to-date log, by term and then by entry. Identify the node by its data directory or by
its usual settings:
  kvd placement-recover --data /var/lib/ringkv
  kvd placement-recover --data /var/lib/ringkv --apply --accept-loss
Apply it on one node only. No TLS settings are needed. Former members that return later discard
their placement replicas.`

/** The help text of a setting: its description, valid values and default. */
function helpTextOf({ description, bounds, initial }: SettingEntry): string {
  const facts = [bounds, initial === '' ? '' : `default ${initial}`].filter((fact) => fact !== '')
  return facts.length === 0 ? description : `${description} (${facts.join('; ')})`
}

/** Strips the prefix from a commander error and joins it into one line. */
function oneLine(text: string): string {
  return text
    .replace(/^error: /, '')
    .trim()
    .replaceAll('\n', ' ')
}
