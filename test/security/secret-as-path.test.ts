/** Gives each form of a secret to everything that takes the name of a secret's file. */
import assert from 'node:assert/strict'
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { inspect } from 'node:util'
import { findS3Settings } from '../../src/backup/store/s3-settings.ts'
import { buildProgram as kvbenchProgram } from '../../src/cli/kvbench/program.ts'
import { kvctlHints } from '../../src/cli/kvctl/common/hints.ts'
import { describeError } from '../../src/cli/kvctl/output/describe-error.ts'
import { buildProgram } from '../../src/cli/kvctl/program.ts'
import { buildProgram as kvdProgram } from '../../src/cli/kvd/program.ts'
import { RingKv } from '../../src/client/index.ts'
import { resolveConfig, settingsOfFile, settingsOfFlags } from '../../src/config/load.ts'
import { backupSchema } from '../../src/deploy/topology/backup-schema.ts'
import { encodeToken, newSecret } from '../../src/security/invitation.ts'
import { readPrivate } from '../../src/security/private-file.ts'
import { readSigner } from '../../src/security/signer.ts'
import { TemporaryDirectory } from '../storage/temporary-directory.ts'

const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const PEM = privateKey.export({ type: 'pkcs8', format: 'pem' })
const DER = privateKey.export({ type: 'pkcs8', format: 'der' })
const HEX = randomBytes(32).toString('hex')
const SECRETS = {
  PEM,
  'PEM in one line': PEM.replaceAll('\n', '\\n'),
  'PEM in base64': Buffer.from(PEM).toString('base64'),
  'DER in base64': DER.toString('base64'),
  'a JSON Web Key': JSON.stringify(privateKey.export({ format: 'jwk' })),
  'a long text of no known form': `key:${HEX.repeat(4)}`,
  'a backup key': HEX,
  'a join token': encodeToken(newSecret()),
  'S3 credentials': `aws_secret_access_key = ${HEX}`,
}

function assertUnsaid(secret: string, said: string): void {
  for (const part of secret.match(/[\w+/-]{24}/g)!) assert(!said.includes(part), said)
}

describe('a secret in place of the name of its file', () => {
  const directories = new TemporaryDirectory()
  let directory: string
  let ca: string

  before(() => {
    directory = directories.make()
    ca = join(directory, 'ca.crt')
    writeFileSync(ca, rootCertificates[0]!)
  })
  after(() => directories.removeAll())

  const connect = (tls: object) =>
    RingKv.connect(['127.0.0.1:1'], { tls: { ca, certificate: ca, key: ca, ...tls } })

  async function kvctl(args: string[], variables = {}): Promise<void> {
    const terminal = { isTerminal: false, isColored: false, ask: () => Promise.resolve(undefined) }
    const program = await buildProgram({ ...terminal, variables, write: () => true }, '', args)
    await program.parseAsync([...args, '--endpoints', '127.0.0.1:1'], { from: 'user' })
  }
  const setting = (key: string) => (secret: string) =>
    resolveConfig(settingsOfFlags({ data: '/data', [key]: secret }))
  const topology = (key: string) => (secret: string) =>
    backupSchema.parse({ host: 'a', repository: '/backups', [key]: secret })
  const cert = (verb: string) => (secret: string) =>
    kvctl(['cert', ...verb.split(' '), '--certs', directory, '--ca-key', secret])
  const tlsFlags = () => ['--tls-ca', ca, '--tls-cert', ca]

  const PLACES: Record<string, (secret: string) => unknown> = {
    'tls.key': (key) => connect({ key }),
    'tls.key, as a Buffer': (key) => connect({ key: Buffer.from(key) }),
    'tls.certificate': (certificate) => connect({ certificate }),
    'tls.ca': (text) => connect({ ca: text }),
    '--tls-key': (key) => kvctl(['status', ...tlsFlags(), '--tls-key', key]),
    RINGKV_TLS_KEY: (key) => kvctl(['get', 'k', ...tlsFlags()], { RINGKV_TLS_KEY: key }),
    '--key-file': (key) => kvctl(['backup', 'list', directory, '--key-file', key]),
    RINGKV_BACKUP_KEY_FILE: (key) =>
      kvctl(['backup', 'list', directory], { RINGKV_BACKUP_KEY_FILE: key }),
    'cert create-ca --ca-key': cert('create-ca'),
    'cert create-client --ca-key': cert('create-client ada'),
    'the CA to which a cluster rotates': (key) => readSigner(ca, key, 0),
    'kvd --config': settingsOfFile,
    tlsKey: setting('tlsKey'),
    joinTokenFile: setting('joinTokenFile'),
    'backup.keyFile': topology('keyFile'),
    'backup.credentialsFile': topology('credentialsFile'),
    AWS_CA_BUNDLE: (text) => findS3Settings('bucket', { AWS_CA_BUNDLE: text }),
    // A shorter text passes for a file that is absent, which is no error.
    AWS_SHARED_CREDENTIALS_FILE: (text) =>
      findS3Settings('bucket', { AWS_SHARED_CREDENTIALS_FILE: `${'#'.repeat(300)}\n${text}` }),
  }

  for (const [place, give] of Object.entries(PLACES)) {
    it(`is refused and not repeated: ${place}`, async () => {
      for (const [form, secret] of Object.entries(SECRETS)) {
        const check = (error: Error): boolean => {
          assert.match(error.message, /expected the name of a file, not its content/, form)
          assertUnsaid(secret, inspect(error, { depth: 9 }) + describeError(error))
          return true
        }
        await assert.rejects(async () => await give(secret), check, form)
      }
    })
  }

  it('is not repeated if it is binary', async () => {
    await assert.rejects(connect({ key: DER }), /the private key: expected the name of a file/)
  })

  it('is not repeated by the usage error of a program', async () => {
    const terminal = { isTerminal: false, isColored: false, ask: () => Promise.resolve(undefined) }
    const kvctlProgram = () =>
      buildProgram({ ...terminal, variables: {}, write: () => true }, '', ['put'])
    const lines = [[PEM], ...Object.values(SECRETS).map((secret) => [`--tls-kye=${secret}`])]
    for (const [build, words] of [
      [kvctlProgram, ['put', 'k']],
      [kvdProgram, []],
      [kvbenchProgram, ['put']],
    ] as const) {
      for (const line of lines) {
        const program = await build()
        let said = ''
        for (const command of [program, ...program.commands])
          command.exitOverride().configureOutput({ writeErr: (text) => (said += text) })
        await assert.rejects(program.parseAsync([...words, ...line], { from: 'user' }))
        assert.match(said, /unknown option '(--tls-kye=)?\(redacted\)'/)
        assertUnsaid(line[0]!, said)
      }
    }
  })

  it('is not repeated as the certificate to revoke or renew', async () => {
    const files = ['--certs', directory, '--ca-key', join(directory, 'ca', 'ca.key')]
    for (const verb of ['revoke', 'renew']) {
      const given = kvctl(['cert', verb, ...files, SECRETS['PEM in base64']])
      await assert.rejects(given, /\(redacted\) not found/)
    }
  })

  it('is not seen in a path that only resembles one', () => {
    const long = 'MAIN/production/europe/ringkv/secrets/backup/ca.key'
    for (const path of [long, `/${long}`, `/MIG${long}`, `./${HEX}`, `/${HEX}`]) {
      assert.equal(topology('keyFile')(path).keyFile, path)
      assert.throws(() => readPrivate(path, 'the key'), /does not exist/)
    }
  })

  it('is left out of the commands that kvctl suggests', () => {
    for (const tlsKey of Object.values(SECRETS))
      assert.equal(kvctlHints({ tlsKey }).command('status'), 'kvctl status')
  })

  it('is told apart from a file with such a name, and from a missing file', () => {
    const path = join(directory, SECRETS['a join token'])
    writeFileSync(path, 'content', { mode: 0o600 })
    assert.equal(readPrivate(path, 'the key'), 'content')
    const settings = { data: '/data', join: 'a:1', joinTokenFile: path }
    assert.equal(resolveConfig(settingsOfFlags(settings)).joinTokenFile, path)
    const missing = '/run/secrets/production/eu/west/ringkv/backup/key'
    assert.throws(() => readPrivate(missing, 'the key'), new RegExp(`${missing} does not exist`))
  })
})
