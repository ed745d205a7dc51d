/** The steps that change the backup service. test/operations/hosts/ runs them under systemd. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { backupFiles } from '../../src/deploy/backup/files.ts'
import { planBackup, planBackupRefresh, type BackupChange } from '../../src/deploy/backup/plan.ts'
import { surveyBackups, type InstalledBackup } from '../../src/deploy/backup/state.ts'
import type { Topology } from '../../src/deploy/topology/topology.ts'
import { KEY, ON_S3, withBackup } from './backup-support.ts'
import { encoded, titles } from './support.ts'

const CERTIFICATE = { ca: 'ca', certificate: 'certificate', key: 'private' }
const FIRST = withBackup(ON_S3)
const INSTALL = ['install the backup service', 'install the certificate for the backup service']
const FAILED = {
  unit: 'ActiveState=activating\nSubState=auto-restart\nNRestarts=0',
  journal: [
    'Starting ringkv-backup-test.service - RingKV backup...',
    'error: s3://bucket/prod is encrypted with another key',
    'ringkv-backup-test.service: Main process exited, code=exited, status=1/FAILURE',
    "ringkv-backup-test.service: Failed with result 'exit-code'.",
    'Failed to start ringkv-backup-test.service - RingKV backup.',
  ].join('\n'),
}

function plan(
  topology: Topology,
  installed: readonly InstalledBackup[],
  { key = KEY, secret = 'hush', startsStopped = false, certificate = CERTIFICATE } = {},
): BackupChange {
  const section = topology.backup!
  const variables = new Map([['AWS_SECRET_ACCESS_KEY', secret]])
  const files = backupFiles(topology, section, { key, variables, s3Ca: '' })
  return planBackup(topology, installed, { section, files, certificate, startsStopped })
}

/** The service of `FIRST`, from a report as `backup.sh` prints it. */
async function installed(changes: object = {}): Promise<readonly InstalledBackup[]> {
  const { variables } = plan(FIRST, []).plan[0]![0]!.script
  const digests = ['UNIT', 'ENDPOINTS', 'CREDENTIALS', 'KEY'].map((name) => {
    return [name, createHash('sha256').update(variables[name]!).digest('hex')] as const
  })
  const report = Object.entries({
    ...Object.fromEntries(digests),
    'settings.json': variables['SETTINGS']!,
    ca: 'ca',
    certificate: 'certificate',
    current: '1.0.0\n',
    running: '1.0.0\n',
    unit: 'ActiveState=active\nNRestarts=0',
    ...changes,
  }).map(([name, value]) => `${name} ${encoded(value)}\n`)
  const remote = {
    run: ({ address }: { address: string }) =>
      Promise.resolve(address === 'a' ? report.join('') : ''),
    send: () => Promise.reject(new Error('nothing is sent')),
  }
  return (await surveyBackups({ remote, parallel: 1, topology: FIRST }, FIRST.hosts)).installed
}

const stepsOf = ({ plan: steps }: BackupChange): readonly string[] => titles(steps).flat()

describe('the plan of the backup service', () => {
  const REINSTALL = ['a: install the backup service', 'a: restart the backup service']

  it('installs and starts a missing service, and is then empty', async () => {
    const steps = [...INSTALL, 'start the backup service'].map((title) => `a: ${title}`)
    assert.deepEqual(stepsOf(plan(FIRST, [])), steps)
    assert.deepEqual(plan(FIRST, await installed()), {
      differences: [],
      plan: [],
      startsOn: undefined,
    })
  })

  it('shows a changed setting by value, and a changed secret only by name', async () => {
    const change = plan(withBackup({ ...ON_S3, keep: '7d' }), await installed(), { secret: 'new' })
    assert.deepEqual(change.differences, [
      { setting: 'keep', now: undefined, wanted: '7d' },
      { setting: 'credentialsFile', now: 'previous content', wanted: 'new content' },
    ])
    assert.deepEqual(stepsOf(change), REINSTALL)
  })

  it('moves the service, and ends the old one only when the new one is installed', async () => {
    assert.deepEqual(titles(plan(withBackup({ ...ON_S3, host: 'b' }), await installed()).plan), [
      INSTALL.map((title) => `b: ${title}`),
      ['a: remove the backup service, but not its repository'],
      ['b: start the backup service'],
    ])
  })

  it('installs a renewed certificate without a restart', async () => {
    const certificate = { ...CERTIFICATE, certificate: 'renewed' }
    assert.deepEqual(stepsOf(plan(FIRST, await installed(), { certificate })), [
      `a: ${INSTALL[1]!}`,
    ])
  })

  it('completes an interrupted change, and restarts a failed service', async () => {
    assert.deepEqual(stepsOf(plan(FIRST, await installed({ 'settings.json': '' }))), REINSTALL)
    assert.deepEqual(stepsOf(plan(FIRST, await installed({ changed: 'yes' }))), [REINSTALL[1]])
    const failed = await installed(FAILED)
    assert.equal(
      failed[0]!.failure,
      'error: s3://bucket/prod is encrypted with another key (exit code 1)',
    )
    assert.deepEqual(stepsOf(plan(FIRST, failed)), [REINSTALL[1]])
  })

  it('starts a stopped service only for deploy', async () => {
    const stopped = await installed({ stopped: 'yes', unit: 'ActiveState=inactive', running: '' })
    assert.deepEqual(stepsOf(plan(FIRST, stopped, { secret: 'new' })), [REINSTALL[0]])
    assert.deepEqual(stepsOf(plan(FIRST, stopped, { startsStopped: true })), [REINSTALL[1]])
  })

  it('refuses another key for a repository in use, but not for a new one or a failed service', async () => {
    const key = '77'.repeat(32)
    const running = await installed()
    for (const other of [key, '']) {
      assert.throws(() => plan(FIRST, running, { key: other }), /encryption cannot change/)
    }
    const elsewhere = withBackup({ ...ON_S3, repository: 's3://bucket/new' })
    assert.deepEqual(stepsOf(plan(elsewhere, running, { key })), REINSTALL)
    assert.deepEqual(stepsOf(plan(FIRST, await installed(FAILED), { key })), REINSTALL)
  })

  it('follows new nodes and releases', async () => {
    const refresh = async (topology: Topology, changes = {}) =>
      stepsOf(planBackupRefresh(topology, (await installed(changes))[0]!))
    assert.deepEqual(await refresh(FIRST), [])
    assert.deepEqual(await refresh(withBackup({ ...ON_S3, keep: '7d' }, ['a', 'b', 'c', 'd'])), [
      'a: update the endpoints of the backup service',
      REINSTALL[1],
    ])
    assert.deepEqual(await refresh(FIRST, { current: '1.1.0' }), [REINSTALL[1]])
  })
})
