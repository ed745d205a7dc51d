/** kvd's flags and help, made of the settings, without side effects: nothing runs here. */
import { Command, Option } from 'commander'
import { SETTINGS, type SettingEntry } from '../../config/names.ts'
import type { RecoverFlags } from './placement-recover.ts'
import { VERSION } from '../../base/version.ts'

/** What the program does. */
export interface Actions {
  readonly serve: () => Promise<void>
  readonly recoverPlacement: (flags: RecoverFlags) => Promise<void>
}

/** Nothing, for who only wants to know what the program takes. */
const NO_ACTIONS: Actions = {
  serve: () => Promise.resolve(),
  recoverPlacement: () => Promise.resolve(),
}

/** @param version what `--version` says */
export function buildProgram(actions = NO_ACTIONS, version = VERSION): Command {
  const program = new Command('kvd')
    .description('Runs a RingKV node.')
    .version(
      version,
      '-V, --version',
      'say what runs here: versions of RingKV, Node.js and formats',
    )
    .option('--config <FILE>', 'settings in YAML; flags and RINGKV_… variables override it')
    .option('--print-config', 'print every setting and where it comes from, and exit')
    .addOption(
      new Option('-o, --output <FORMAT>', 'how --print-config prints')
        .choices(['yaml', 'json'])
        .default('yaml'),
    )
    .option('--check', 'check the configuration and exit')
    .configureOutput({ outputError: (text, write) => write(`kvd: ${oneLine(text)}\n`) })
  for (const setting of SETTINGS) {
    const { flag, value } = setting
    program.option(value === '' ? `--${flag}` : `--${flag} <${value}>`, explained(setting))
  }
  program.addHelpText(
    'after',
    `
Each setting is also a key of the file and a variable of the environment: --log-max is logMax and RINGKV_LOG_MAX.
A flag wins over the environment, the environment over the file.
TIME is a number with ms, s, min, h or d, such as 500ms; SIZE one with B, KiB, MiB, GiB or TiB, such as 64MiB.`,
  )
  const recover = program
    .command('placement-recover')
    .description('begin placement anew with what this node has, as most of its members are lost')
    .option('--apply', 'do it; without it, only say what is left')
    .option('--accept-loss', 'what the other members alone had is lost')
    .addHelpText('after', RECOVER_HELP)
  program.action(actions.serve)
  recover.action(actions.recoverPlacement)
  return program
}

const RECOVER_HELP = `
For a placement group most of whose nodes will never come back: "kvctl" then says that placement has no leader. Reads and writes go on
without it. Stop one of its nodes that are left, and run this there. If several are left, look at each, and take the one
whose log goes furthest, by term and then by entry. The node is named by its data directory, or by the settings that it is started with:
  kvd placement-recover --data /var/lib/ringkv
  kvd placement-recover --data /var/lib/ringkv --apply --accept-loss
Apply it on one node only. It needs no TLS settings. Nodes that held placement and come back later give up what they have of it.`

/** The help of a setting: what it does, the values that it takes, and its default. */
function explained({ description, bounds, initial }: SettingEntry): string {
  const facts = [bounds, initial === '' ? '' : `default ${initial}`].filter((fact) => fact !== '')
  return facts.length === 0 ? description : `${description} (${facts.join('; ')})`
}

/** What commander says about wrong flags, without its prefix and on one line. */
function oneLine(text: string): string {
  return text
    .replace(/^error: /, '')
    .trim()
    .replaceAll('\n', ' ')
}
