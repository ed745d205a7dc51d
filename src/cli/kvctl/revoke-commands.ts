/** `kvctl cert revoke` and `revoked`: certificates that the cluster refuses from now on. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from 'commander'
import type { wire } from '../../net/wire/protobuf.ts'
import { certificateIdOf, parseSerial } from '../../security/certificate-id.ts'
import { placesOf, withPlaces, type StoreFlags } from './certificate-places.ts'
import { CliError, EXIT_NOT_FOUND, usageError } from './exit.ts'
import { REVOKED_CERTIFICATES } from './kinds/revoked.ts'
import type { RunCommand } from './session.ts'
import { addView } from './view.ts'

type Revoked = wire.RevokedCertificate.$Properties

interface RevokeFlags extends StoreFlags {
  readonly serial: readonly string[]
  readonly force?: boolean
}

const NOT_CHECKED =
  'not checked: whether a certificate has such a serial number. The cluster keeps no list of issued certificates, so a mistyped number revokes nothing: compare it with "openssl x509 -noout -serial"'

export function addRevokeCommands(cert: Command, run: RunCommand): void {
  addRevoke(cert, run)
  addRevoked(cert, run)
}

function addRevoke(cert: Command, run: RunCommand): void {
  const collect = (value: string, before: readonly string[]) => [...before, value]
  withPlaces(cert.command('revoke [file...]'))
    .description('have the cluster refuse certificates, and end what is open with them')
    .option(
      '--serial <number>',
      'by hexadecimal serial number, of every CA; may be repeated',
      collect,
      [],
    )
    .option('--force', 'also your own, and those of the node that answers')
    .addHelpText(
      'after',
      `
A file is a path, or a name in the directory of certificates. What kvctl cert renew has replaced is in replaced/ there.
A file revokes exactly the certificates in it. --serial revokes that number for every trusted CA; the cluster cannot check that
such a certificate exists.
Every node goes by it within 5 s, and nobody can take it back. A node whose certificate was stolen: renew it, copy the new one to
its host, and then revoke the old one. So it is never shut out. Who had it could also read the keys of tokens: all users with a
password are logged out, and programs log in again by themselves.

Examples:
  kvctl cert revoke client-ada.crt
  kvctl cert revoke certs/replaced/node-db1.example-*.crt
  kvctl cert revoke --serial 4F:01:9C:22`,
    )
    .action((files: readonly string[], flags: RevokeFlags, self: Command) =>
      run(self, async (session) => {
        const { certs } = placesOf(flags)
        const named = await Promise.all(files.map((file) => certificatesOfFile(file, certs)))
        const certificates = [...named.flat(), ...flags.serial.map(certificateOf)]
        if (certificates.length === 0) throw usageError('name the files, or say --serial')
        await session.admin().revokeCertificates({ certificates, force: flags.force === true })
        const { output } = session
        if (output.structured || output.format === 'name') {
          output.list({ ...REVOKED_CERTIFICATES, rows: certificates })
          return
        }
        for (const { serial, name } of certificates) {
          output.line(`${output.paint('green', 'OK')} revoked ${[name, serial].join(' ').trim()}`)
        }
        if (flags.serial.length > 0) output.line(NOT_CHECKED)
      }),
    )
}

function addRevoked(cert: Command, run: RunCommand): void {
  const revoked = cert
    .command('revoked')
    .description('list the revoked certificates that would still be valid')
    .addHelpText('after', '\nExample:\n  kvctl cert revoked -o json')
  addView(revoked, run, async (session) => {
    const rows = await session.admin().listRevoked()
    return { print: (output) => output.list({ ...REVOKED_CERTIFICATES, rows }) }
  })
}

async function certificatesOfFile(file: string, directory: string): Promise<Revoked[]> {
  const path = [file, join(directory, file)].find((each) => existsSync(each))
  if (path === undefined) {
    throw new CliError(EXIT_NOT_FOUND, `there is no ${file}, neither here nor in ${directory}`)
  }
  // Loaded here, since help and completion load this file.
  const { certificatesIn } = await import('../../security/credentials.ts')
  const { kindAndName } = await import('../../security/store.ts')
  // The file may contain the chain of its certificate as well.
  const leaves = certificatesIn(readFileSync(path, 'utf8'), path).filter(({ ca }) => !ca)
  if (leaves.length === 0) {
    throw usageError(`${path} is a CA: docs/SECURITY.md "Change the CA" says how to retire it`)
  }
  return leaves.map((certificate) => {
    const { kind, name } = kindAndName(certificate)
    const endsAt = Date.parse(certificate.validTo) * 1000
    const id = certificateIdOf(certificate)
    return { ...id, name: `${kind} ${name}`, endsAt, ofUser: kind === 'client' }
  })
}

function certificateOf(text: string): Revoked {
  const serial = parseSerial(text)
  if (serial !== undefined) return { serial, name: '' }
  throw usageError(
    `"${text}" is no serial number: expected a hexadecimal integer of up to 32 bytes`,
  )
}
