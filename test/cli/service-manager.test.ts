/** Tests systemd notifications with a fake `systemd-notify` that writes them to a file. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { notifyServiceManager } from '../../src/cli/kvd/service-manager.ts'
import { FakeTime } from '../client/fake-time.ts'
import { eventually } from '../e2e/harness/eventually.ts'

describe('systemd notifications', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringkv-notify-'))
  const file = join(folder, 'told')
  const notifications = (): readonly string[] => readFileSync(file, 'utf8').split('\n').slice(0, -1)
  const environment = {
    PATH: `${folder}:${process.env['PATH'] ?? ''}`,
    NOTIFY_SOCKET: '/run/nobody',
    WATCHDOG_USEC: '60000000',
  }

  const unexpected = (reason: string): void => assert.equal(reason, undefined)

  before(() => {
    const script = `#!/bin/sh\nprintf '%s;' "$@" >>${file}\necho >>${file}\n`
    writeFileSync(join(folder, 'systemd-notify'), script, { mode: 0o755 })
  })

  beforeEach(() => writeFileSync(file, ''))

  after(() => rmSync(folder, { recursive: true }))

  it('extend the start timeout, report readiness promptly, and ping the watchdog', async () => {
    const time = new FakeTime()
    let reason: string | undefined = '3 shards here have\nno leader yet'
    const manager = notifyServiceManager(environment, time, () => reason, unexpected)
    await time.pass(25_000)
    reason = undefined
    await time.pass(200)
    reason = 'a shard here has no leader'
    await time.pass(20_000)
    manager.stopping()
    await time.pass(60_000)
    await eventually('all notifications were sent', () => notifications().length >= 5)
    assert.deepEqual(notifications(), [
      'EXTEND_TIMEOUT_USEC=90000000;STATUS=3 shards here have no leader yet;',
      'EXTEND_TIMEOUT_USEC=90000000;STATUS=3 shards here have no leader yet;',
      'READY=1;WATCHDOG=1;STATUS=ready;',
      'READY=1;WATCHDOG=1;STATUS=a shard here has no leader;',
      'STOPPING=1;STATUS=stopping;',
    ])
  })

  it('log one warning if they cannot be sent', async () => {
    const time = new FakeTime()
    const failures: string[] = []
    const broken = { ...environment, NOTIFY_SOCKET: '/run/nobody', PATH: '/nowhere' }
    const manager = notifyServiceManager(
      broken,
      time,
      () => undefined,
      (reason) => failures.push(reason),
    )
    await time.pass(60_000)
    manager.stopping()
    await eventually('the failure is reported', () => failures.length > 0)
    assert.equal(failures.length, 1)
  })

  it('are not sent if systemd did not start the node', async () => {
    const time = new FakeTime()
    notifyServiceManager({ PATH: environment.PATH }, time, () => undefined, unexpected).stopping()
    await time.pass(60_000)
    assert.equal(time.planned, 0)
  })
})
