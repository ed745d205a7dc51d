/**
 * `kvctl cert`: creates and renews mTLS certificates. These commands work on local files only;
 * revocation needs the cluster.
 */
import { join } from 'node:path'
import type { KvctlCommand } from '../common/command.ts'
import type { StoredCertificate } from '../../../security/store.ts'
import {
  openStore,
  DEFAULT_PATHS,
  certificatePathsOf,
  withCertificatePaths,
  type CertificatePaths,
  type StoreFlags,
} from './certificate-paths.ts'
import { CliError, EXIT_NOT_FOUND, usageError } from '../../../base/exit.ts'
import { certificatesAt } from '../layouts/certificate.ts'
import { addRevokeCommands } from './revoke-commands.ts'
import type { CliSession } from '../common/session.ts'
import { parseDuration } from '../../../syntax/units.ts'

interface ValidityFlags extends StoreFlags {
  readonly for: string
}

const DAY_MS = 86_400_000
const YEAR = '365d'
const TEN_YEARS = '3650d'

export function addCertCommands(program: KvctlCommand): void {
  const cert = program.command('cert').description('manage the certificates of a secure cluster')
  addCreateAuthority(cert)
  addCreateNode(cert)
  addCreateClient(cert)
  addList(cert)
  addRenew(cert)
  addRevokeCommands(cert)
}

function addCreateAuthority(cert: KvctlCommand): void {
  withStore(cert.command('create-ca'), TEN_YEARS)
    .description('create the certificate authority (CA) that signs all other certificates')
    .option('--name <name>', 'name of the CA', 'RingKV CA')
    .epilog(
      `
The CA key can issue a certificate for any user. Store it on a machine that runs no node, and keep
a secure backup. Running this command with a new --ca-key adds a second trusted CA, which is the
first step of a CA rotation.

Examples:
  kvctl cert create-ca
  kvctl cert create-ca --ca-key /media/safe/ca.key --for 1825d
  kvctl cert create-ca --ca-key ca-2/ca.key --name 'RingKV CA 2'`,
    )
    .run(async (session, flags: ValidityFlags & { readonly name: string }) => {
      if (flags.name.trim() === '' || flags.name.length > 64) {
        throw usageError('--name must have 1 to 64 characters')
      }
      const places = { ...DEFAULT_PATHS, ...flags }
      const store = await openStore(places)
      const created = await store.createAuthority(flags.name, validityOf(flags))
      printCreated(
        session,
        places,
        [created],
        `the CA key is in ${places.caKey}; do not copy it to the nodes`,
      )
    })
}

function addCreateNode(cert: KvctlCommand): void {
  withStore(cert.command('create-node <host...>'), YEAR)
    .description('create a node certificate for the given host names and addresses')
    .epilog(
      `
Clients and peers can reach the node only under these names. Several nodes may share a certificate.

Examples:
  kvctl cert create-node db1.example 10.0.0.1
  kvctl cert create-node localhost 127.0.0.1 -o json`,
    )
    .run(async (session, hosts: readonly string[], flags: ValidityFlags) => {
      const places = certificatePathsOf(flags)
      const created = await (await openStore(places)).create({ hosts }, validityOf(flags))
      printCreated(
        session,
        places,
        [created],
        'copy the certificate, its key and ca.crt to the node',
      )
    })
}

function addCreateClient(cert: KvctlCommand): void {
  withStore(cert.command('create-client <user>'), YEAR)
    .description('create a client certificate for a user')
    .epilog(
      `\nExamples:\n  kvctl cert create-client ada\n  kvctl cert create-client backup --for 30d`,
    )
    .run(async (session, user: string, flags: ValidityFlags) => {
      const places = certificatePathsOf(flags)
      const created = await (await openStore(places)).create({ user }, validityOf(flags))
      printCreated(
        session,
        places,
        [created],
        `give the certificate, its key and ca.crt to ${user}`,
      )
    })
}

function addList(cert: KvctlCommand): void {
  withCertificatePaths(cert.command('list'))
    .description('list the certificates in a directory and their expiry dates')
    .epilog(`\nExamples:\n  kvctl cert list\n  kvctl cert list --certs data/certs -o json`)
    .run(async ({ output }, flags: StoreFlags) => {
      const rows = (await openStore(certificatePathsOf(flags))).list()
      output.list({ ...certificatesAt(Date.now()), rows })
    })
}

function addRenew(cert: KvctlCommand): void {
  withStore(cert.command('renew [file...]'), YEAR)
    .description('issue new keys and certificates for existing nodes and users (default: all)')
    .option('--retire-other-cas', 'stop trusting all CAs except the one of --ca-key')
    .epilog(
      `
Copy the new files over the old ones. A running node reloads them within seconds.

Examples:
  kvctl cert renew
  kvctl cert renew client-ada.crt
  kvctl cert renew --ca-key ca-2/ca.key                        after create-ca with this key
  kvctl cert renew --ca-key ca-2/ca.key --retire-other-cas     after distributing the new files`,
    )
    .run(
      async (
        session,
        files: readonly string[],
        flags: ValidityFlags & { readonly retireOtherCas?: boolean },
      ) => {
        const places = certificatePathsOf(flags)
        const store = await openStore(places)
        const renewed = await store.renew(files, validityOf(flags))
        if (renewed.length === 0) {
          const where = join(places.certs, '/')
          throw new CliError(
            EXIT_NOT_FOUND,
            `no certificates found in ${where}; specify the directory with --certs`,
          )
        }
        if (flags.retireOtherCas === true) store.retireOtherAuthorities()
        printCreated(session, places, renewed, 'copy them to their hosts and users')
      },
    )
}

function withStore(command: KvctlCommand, validity: string): KvctlCommand {
  return withCertificatePaths(command).option(
    '--for <duration>',
    'validity period of the certificate',
    validity,
  )
}

function validityOf(flags: ValidityFlags): number {
  const forMs = parseDuration(flags.for, DAY_MS)
  if (forMs > 0 && forMs <= parseDuration('36500d')) return forMs
  throw usageError(`--for must be greater than 0 and at most 36500d, got ${flags.for}`)
}

function printCreated(
  { output }: CliSession,
  { certs }: CertificatePaths,
  created: readonly StoredCertificate[],
  advice: string,
): void {
  output.list({ ...certificatesAt(Date.now()), rows: created })
  if (output.structured || output.format === 'name') return
  output.line(output.paint('dim', `written to ${join(certs, '/')}; ${advice}`))
}
