/**
 * Makes and renews the certificates of a secure cluster. That needs files only; to revoke some
 * needs the cluster.
 */
import { join } from 'node:path'
import type { Command } from 'commander'
import type { Stored } from '../../security/store.ts'
import {
  openStore,
  OWN_PLACES,
  placesOf,
  withPlaces,
  type Places,
  type StoreFlags,
} from './certificate-places.ts'
import { CliError, EXIT_NOT_FOUND, usageError } from './exit.ts'
import { certificatesAt } from './kinds/certificate.ts'
import { addRevokeCommands } from './revoke-commands.ts'
import type { CliSession, RunCommand } from './session.ts'
import { parseDuration } from './units.ts'

interface LifeFlags extends StoreFlags {
  readonly for: string
}

const DAY_MS = 86_400_000
const YEAR = '365d'
const TEN_YEARS = '3650d'

export function addCertCommands(program: Command, run: RunCommand): void {
  const cert = program.command('cert').description('certificates of a secure cluster')
  addCreateAuthority(cert, run)
  addCreateNode(cert, run)
  addCreateClient(cert, run)
  addList(cert, run)
  addRenew(cert, run)
  addRevokeCommands(cert, run)
}

function addCreateAuthority(cert: Command, run: RunCommand): void {
  withStore(cert.command('create-ca'), TEN_YEARS)
    .description('make the CA that signs all other certificates')
    .option('--name <name>', 'how it is called', 'RingKV CA')
    .addHelpText(
      'after',
      `
The CA's key can make a certificate for anybody. Keep it where no node runs, and a copy in a safe.
With a new --ca-key there are two CAs, and both are trusted: so begins the change to another one.

Examples:
  kvctl cert create-ca
  kvctl cert create-ca --ca-key /media/safe/ca.key --for 1825d
  kvctl cert create-ca --ca-key ca-2/ca.key --name 'RingKV CA 2'`,
    )
    .action((flags: LifeFlags & { readonly name: string }, command: Command) =>
      run(command, async (session) => {
        if (flags.name.trim() === '' || flags.name.length > 64) {
          throw usageError('--name must have 1 to 64 characters')
        }
        const places = { ...OWN_PLACES, ...flags }
        const store = await openStore(places)
        const made = await store.createAuthority(flags.name, lifeOf(flags))
        tell(session, places, [made], `its key is in ${places.caKey}: keep it away from the nodes`)
      }),
    )
}

function addCreateNode(cert: Command, run: RunCommand): void {
  withStore(cert.command('create-node <host...>'), YEAR)
    .description('make a certificate for a node, with all names and addresses of its host')
    .addHelpText(
      'after',
      `
Others reach the node by these names only. One file may serve several nodes, where that is wanted.

Examples:
  kvctl cert create-node db1.example 10.0.0.1
  kvctl cert create-node localhost 127.0.0.1 -o json`,
    )
    .action((hosts: readonly string[], flags: LifeFlags, command: Command) =>
      run(command, async (session) => {
        const places = placesOf(flags)
        const made = await (await openStore(places)).create({ hosts }, lifeOf(flags))
        tell(session, places, [made], 'the node needs it, its key and ca.crt')
      }),
    )
}

function addCreateClient(cert: Command, run: RunCommand): void {
  withStore(cert.command('create-client <user>'), YEAR)
    .description('make a certificate for a user')
    .addHelpText(
      'after',
      `\nExamples:\n  kvctl cert create-client ada\n  kvctl cert create-client backup --for 30d`,
    )
    .action((user: string, flags: LifeFlags, command: Command) =>
      run(command, async (session) => {
        const places = placesOf(flags)
        const made = await (await openStore(places)).create({ user }, lifeOf(flags))
        tell(session, places, [made], `${user} needs it, its key and ca.crt`)
      }),
    )
}

function addList(cert: Command, run: RunCommand): void {
  withPlaces(cert.command('list'))
    .description('list the certificates of a directory, and how long they last')
    .addHelpText(
      'after',
      `\nExamples:\n  kvctl cert list\n  kvctl cert list --certs data/certs -o json`,
    )
    .action((flags: StoreFlags, command: Command) =>
      run(command, async ({ output }) => {
        const rows = (await openStore(placesOf(flags))).list()
        output.list({ ...certificatesAt(Date.now()), rows })
      }),
    )
}

function addRenew(cert: Command, run: RunCommand): void {
  withStore(cert.command('renew [file...]'), YEAR)
    .description('make new keys and certificates for the same nodes and users (default: for all)')
    .option('--retire-other-cas', 'trust only the CA of --ca-key from now on')
    .addHelpText(
      'after',
      `
Copy the new files over the old ones: a running node takes them within seconds, without a restart.

Examples:
  kvctl cert renew
  kvctl cert renew client-ada.crt
  kvctl cert renew --ca-key ca-2/ca.key                        after create-ca with this key
  kvctl cert renew --ca-key ca-2/ca.key --retire-other-cas     when all have their new ones`,
    )
    .action(
      (
        files: readonly string[],
        flags: LifeFlags & { readonly retireOtherCas?: boolean },
        command: Command,
      ) =>
        run(command, async (session) => {
          const places = placesOf(flags)
          const store = await openStore(places)
          const renewed = await store.renew(files, lifeOf(flags))
          if (renewed.length === 0) {
            const where = join(places.certs, '/')
            throw new CliError(
              EXIT_NOT_FOUND,
              `there are no certificates in ${where}: say by --certs where they are`,
            )
          }
          if (flags.retireOtherCas === true) store.retireOtherAuthorities()
          tell(session, places, renewed, 'copy them to their hosts and users')
        }),
    )
}

function withStore(command: Command, life: string): Command {
  return withPlaces(command).option('--for <duration>', 'how long it is valid', life)
}

function lifeOf(flags: LifeFlags): number {
  const forMs = parseDuration(flags.for, DAY_MS)
  if (forMs > 0 && forMs <= parseDuration('36500d')) return forMs
  throw usageError(`--for must be above 0 and at most 36500d, not ${flags.for}`)
}

function tell(
  { output }: CliSession,
  { certs }: Places,
  made: readonly Stored[],
  advice: string,
): void {
  output.list({ ...certificatesAt(Date.now()), rows: made })
  if (output.structured || output.format === 'name') return
  output.line(output.paint('dim', `in ${join(certs, '/')}; ${advice}`))
}
