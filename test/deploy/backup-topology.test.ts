/** The `backup` section of a topology file, its secret files, and the unit that they produce. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { backupFiles } from '../../src/deploy/backup/files.ts'
import { readSecrets, type Secrets } from '../../src/deploy/backup/secrets.ts'
import { readTopology } from '../../src/deploy/topology/read.ts'
import { problemOf } from '../docs/command-lines.ts'
import { CertificateSandbox, DAY_MS } from '../security/support.ts'
import { KEY, ON_S3, withBackup } from './backup-support.ts'

describe('the backup section', () => {
  const REFUSED: readonly (readonly [object, RegExp])[] = [
    [{ host: 'x' }, /backup.host: is not one of the hosts; use one of a, b, c/],
    [{ host: undefined }, /backup.host: is missing/],
    [{ kep: '1d' }, /backup.kep: unknown key; did you mean keep\?/],
    ...['backups', 's3:/b/p', 's3://bucket/a b', 'https://b/p', '/a/', '/a%n', '/a\nUser=root'].map(
      (repository) => [{ repository }, /backup.repository: expected s3:/] as const,
    ),
    [{ repository: '/a/../b' }, /must not contain/],
    [{ repository: '/var/tmp/b' }, /the system deletes files in \/var\/tmp/],
    [{ repository: '/opt/ringkv/b' }, /overlaps \/opt\/ringkv/],
    [{ repository: '/srv/data/kv' }, /overlaps \/srv\/data/],
    [{ repository: '/srv' }, /overlaps \/srv\/data/],
    [{ repository: '/disk/ringkv-7403/b' }, /overlaps \/disk\/ringkv-7403/],
    [{ repository: 's3://bucket' }, /backup.credentialsFile: is missing/],
    [{ credentialsFile: 'env' }, /backup.credentialsFile: has no effect on a directory/],
    ...[14, '14', '1M', '0s', '-1d', null].map(
      (keep) => [{ keep }, /backup.keep: expected a duration with a unit/] as const,
    ),
    [{ snapshotEvery: '999ms' }, /at least 1s/],
    [{ segmentEvery: '99ms' }, /at least 0.1s/],
    [{ segmentEvery: '2d' }, /at most half of maxAge/],
    [{ maxAge: '31d' }, /at most 30d/],
    ...['1023', '50MB'].map((rate) => [{ rate }, /backup.rate: expected a size/] as const),
    ...[0, 33, 1.5].map((workers) => [{ workers }, /from 1 to 32/] as const),
    [{ keyspaces: [] }, /is empty/],
    [{ keyspaces: ['a,b'] }, /expected the name of a keyspace/],
    [{ keyFile: KEY }, /expected the name of a file, not its content$/],
  ]
  for (const [changes, message] of REFUSED) {
    it(`refuses ${JSON.stringify(changes)}`, () => {
      assert.throws(() => withBackup(changes), { name: 'TopologyError', message })
    })
  }

  it('is valid in the example topology, once it is uncommented', () => {
    const example = readFileSync(
      new URL('../../deploy/cluster.example.yaml', import.meta.url),
      'utf8',
    )
    const text = example.replace(/^# backup:[^]*/m, (section) => section.replaceAll(/^# /gm, ''))
    assert.equal(readTopology(text, 'example').backup?.keep, '14d')
  })
})

describe('the files of the backup service', () => {
  const CREDENTIALS = 'AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=hush\n'
  let folder: string
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'ringkv-backup-'))))
  afterEach(() => rmSync(folder, { recursive: true }))

  function secretsOf(credentials: string, key = KEY, changes = {}): Secrets {
    writeFileSync(join(folder, 'env'), credentials, { mode: 0o600 })
    writeFileSync(join(folder, 'key'), `${key}\n`, { mode: 0o600 })
    const { backup } = withBackup({ ...ON_S3, ...changes })
    return readSecrets(backup!, join(folder, 'cluster.yaml'), join(folder, 'test-tls'))
  }

  it('take the variables as a shell would, and a copy of the CA bundle', async () => {
    const sandbox = new CertificateSandbox()
    await sandbox.store().createAuthority('s3', DAY_MS)
    const ca = readFileSync(sandbox.files('any').ca, 'utf8')
    sandbox.remove()
    writeFileSync(join(folder, 's3.pem'), ca)
    const secrets = secretsOf(
      `# prod\r\nexport AWS_ACCESS_KEY_ID="id"\r\n\nAWS_SECRET_ACCESS_KEY='a$b\\ "#'\nAWS_CA_BUNDLE=s3.pem`,
    )
    const topology = withBackup(ON_S3)
    const files = backupFiles(topology, topology.backup!, secrets)
    assert.equal(
      files.CREDENTIALS,
      `AWS_ACCESS_KEY_ID='id'\nAWS_SECRET_ACCESS_KEY='a$b\\ "#'\nAWS_CA_BUNDLE='/etc/ringkv/test.backup/s3-ca.crt'\n`,
    )
    assert.equal(files.S3_CA.trim(), ca.trim())
  })

  it('are refused with the place of an error, but never with a secret', () => {
    const refuses = (read: () => unknown, message: RegExp): void =>
      assert.throws(
        read,
        (error: Error) => message.test(error.message) && !error.message.includes('hush'),
      )
    refuses(() => secretsOf('[default]\naws_secret_access_key = hush'), /env:1: expected NAME=/)
    refuses(() => secretsOf('AWS_SECRET_ACCESS_KEY=$hush'), /env:1: expected NAME=/)
    refuses(() => secretsOf(`${CREDENTIALS}hush==`), /env:3: expected one of AWS_/)
    refuses(() => secretsOf(`${CREDENTIALS}NODE_OPTIONS=x`), /env:3: expected one of AWS_/)
    refuses(() => secretsOf(CREDENTIALS + CREDENTIALS), /env:3: AWS_ACCESS_KEY_ID is set twice/)
    refuses(() => secretsOf('AWS_SECRET_ACCESS_KEY=hush'), /does not set AWS_ACCESS_KEY_ID/)
    refuses(() => secretsOf(CREDENTIALS, 'hush'), /must contain 64 hexadecimal digits/)
    refuses(() => secretsOf(CREDENTIALS, KEY, { keyFile: 'absent' }), /backup.keyFile is missing/)
    writeFileSync(join(folder, 'open'), KEY, { mode: 0o644 })
    refuses(() => secretsOf(CREDENTIALS, KEY, { keyFile: 'open' }), /other users can access/)
    mkdirSync(join(folder, 'test-tls'))
    refuses(() => secretsOf(CREDENTIALS, KEY, { keyFile: 'test-tls/key' }), /destroy" would delete/)
  })

  it('include a unit with a valid command and no secret, which systemd accepts and confines', function () {
    const all = { keep: '1d 12h', rate: '50 MiB/s', workers: 4, keyspaces: ['x', 'y'], host: 'b' }
    const topology = withBackup({ ...ON_S3, ...all })
    const { UNIT, ENDPOINTS } = backupFiles(topology, topology.backup!, secretsOf(CREDENTIALS))
    assert.equal(ENDPOINTS, "RINGKV_ENDPOINTS='b:7400,a:7400,c:7400'\n")
    assert.doesNotMatch(UNIT, RegExp(`hush|${KEY}`))
    const command = /^ExecStart=\S+ (.*)$/m.exec(UNIT)![1]!
    assert.match(command, / --keep 1d12h .* --rate 50MiB\/s --workers 4 --keyspace x,y --key-file /)
    assert.equal(problemOf(command.split(' ')), undefined)

    const file = join(folder, 'ringkv-backup-test.service')
    // systemd checks that the program exists, and it is not installed here.
    writeFileSync(file, UNIT.replace(/^ExecStart=\S+/m, 'ExecStart=/bin/true'))
    const analyze = (...args: string[]) => spawnSync('systemd-analyze', args, { encoding: 'utf8' })
    const { error, status, stderr } = analyze('verify', file)
    if (error !== undefined) this.skip()
    assert.deepEqual({ status, stderr }, { status: 0, stderr: '' })
    const { stdout } = analyze('security', '--offline=true', file)
    assert(Number(/exposure level.*: ([\d.]+)/.exec(stdout)?.[1]) <= 2, stdout)
  })
})
