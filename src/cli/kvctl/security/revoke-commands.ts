/** `kvctl cert revoke` and `kvctl cert revoked`: the cluster's certificate revocation list. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { KvctlCommand } from '../common/command.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { certificateIdOf, parseSerial } from '../../../security/certificate-id.ts'
import { certificatePathsOf, withCertificatePaths, type StoreFlags } from './certificate-paths.ts'
import { CliError, EXIT_NOT_FOUND, usageError } from '../../../base/exit.ts'
import { withoutSecrets } from '../../../base/secret-text.ts'
import { REVOKED_CERTIFICATES } from '../layouts/revoked.ts'
import { addView } from '../output/view.ts'

type Revoked = wire.RevokedCertificate.$Properties

interface RevokeFlags extends StoreFlags {
  readonly serial: readonly string[]
  readonly force?: boolean
}

const NOT_CHECKED =
  'not checked: whether a certificate has such a serial number. The cluster keeps no list of issued certificates, so a mistyped number revokes nothing: compare it with "openssl x509 -noout -serial"'

export function addRevokeCommands(cert: KvctlCommand): void {
  addRevoke(cert)
  addRevoked(cert)
}

function addRevoke(cert: KvctlCommand): void {
  const collect = (value: string, before: readonly string[]) => [...before, value]
  withCertificatePaths(cert.command('revoke [file...]'))
    .description('revoke certificates and close the connections that use them')
    .option(
      '--serial <number>',
      'revoke this hexadecimal serial number for every CA (repeatable)',
      collect,
      [],
    )
    .option('--force', 'allow revoking your own certificate or that of the responding node')
    .epilog(
      `
Each file is a path, or a name in the certificate directory. "kvctl cert renew" moves the old
certificates to replaced/ in that directory. A file revokes exactly the certificates in it.
--serial revokes that number for every trusted CA; the cluster cannot check that such a
certificate exists.

Revocation takes effect on every node within 5 s and cannot be undone. If a node's certificate is
stolen, renew it and copy the new one to the host before revoking the old one, so that the node is
never locked out. A node certificate also gives access to the token signing keys, so revoking one
logs out all password users; applications log in again automatically.

Examples:
  kvctl cert revoke client-ada.crt
  kvctl cert revoke certs/replaced/node-db1.example-*.crt
  kvctl cert revoke --serial 4F:01:9C:22`,
    )
    .run(async (session, files: readonly string[], flags: RevokeFlags) => {
      const { certs } = certificatePathsOf(flags)
      const named = await Promise.all(files.map((file) => certificatesOfFile(file, certs)))
      const certificates = [...named.flat(), ...flags.serial.map(certificateOf)]
      if (certificates.length === 0) throw usageError('specify certificate files or --serial')
      await session
        .admin()
        .call('RevokeCertificates', { certificates, force: flags.force === true })
      const { output } = session
      if (output.structured || output.format === 'name') {
        output.list({ ...REVOKED_CERTIFICATES, rows: certificates })
        return
      }
      for (const { serial, name } of certificates) {
        output.line(`${output.paint('green', 'OK')} revoked ${[name, serial].join(' ').trim()}`)
      }
      if (flags.serial.length > 0) output.line(NOT_CHECKED)
    })
}

function addRevoked(cert: KvctlCommand): void {
  const revoked = cert
    .command('revoked')
    .description('list the revoked certificates that have not yet expired')
    .epilog('\nExample:\n  kvctl cert revoked -o json')
  addView(revoked, async (session) => {
    const rows = await session.admin().list('certificates')
    return { print: (output) => output.list({ ...REVOKED_CERTIFICATES, rows }) }
  })
}

async function certificatesOfFile(file: string, directory: string): Promise<Revoked[]> {
  const path = [file, join(directory, file)].find((each) => existsSync(each))
  if (path === undefined) {
    throw new CliError(
      EXIT_NOT_FOUND,
      withoutSecrets(`${file} not found in the current directory or in ${directory}`, [file]),
    )
  }
  // Imported lazily, because help and completion also load this file.
  const { certificatesIn } = await import('../../../security/pem.ts')
  const { kindAndName } = await import('../../../security/store.ts')
  // The file may contain the chain of its certificate as well.
  const leaves = certificatesIn(readFileSync(path, 'utf8'), path).filter(({ ca }) => !ca)
  if (leaves.length === 0) {
    throw usageError(`${path} is a CA certificate; to retire a CA, see docs/operations/security.md`)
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
    `"${text}" is not a serial number: expected a hexadecimal integer of up to 32 bytes`,
  )
}
