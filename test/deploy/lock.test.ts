/**
 * Tests the deployment lock with the real host script, using a temporary directory instead of /run.
 */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SavedLockToken } from '../../src/cli/deploy/saved-lock-token.ts'
import { HostLock, type LockOptions } from '../../src/deploy/remote/lock.ts'
import { hostScript } from '../../src/deploy/remote/script.ts'
import type { Remote } from '../../src/deploy/remote/ssh.ts'
import { readTopology } from '../../src/deploy/topology/read.ts'
import { FakeTime } from '../client/fake-time.ts'

const NAMES = ['a', 'b', 'c']
const { hosts } = readTopology(
  `cluster: {name: test, version: 1.0.0}
hosts: [${NAMES.map((name) => `{address: ${name}, nodes: [{data: /data}]}`).join(', ')}]
`,
  'cluster.yaml',
)
const ADA = { owner: 'ada@desk', since: '2026-01-02T03:04:05Z', command: "exec 'df -h'" }
const BOB = { owner: 'bob@sofa', since: '2026-01-02T03:05:00Z', command: 'restart' }

describe('the deployment lock', () => {
  let folder: string
  let time: FakeTime
  const dead = new Set<string>()

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'ringkv-lock-'))
    time = new FakeTime()
    dead.clear()
  })

  afterEach(() => rmSync(folder, { recursive: true }))

  const remote: Remote = {
    run: ({ address }, script) => {
      if (dead.has(address)) return Promise.reject(new Error('no route'))
      const uptime = `echo ${Math.floor(time.monotonicMs() / 1000)}.00`
      const text = hostScript(script)
        .replace('/run/ringkv-deploy', join(folder, address))
        .replace('cut -d. -f1 /proc/uptime', `${uptime} | cut -d. -f1`)
      const { stdout, stderr, status } = spawnSync('sh', ['-s'], { input: text, encoding: 'utf8' })
      return status === 0 ? Promise.resolve(stdout) : Promise.reject(new Error(stderr))
    },
    send: () => Promise.reject(new Error('nothing is sent')),
  }

  const options = (takeOver = false): LockOptions => {
    return { remote, hosts, parallel: 4, time, takeOver }
  }

  it('rejects a second administrator, naming the holder and the start time', async () => {
    const lock = await HostLock.take(options(), ADA)
    await assert.rejects(
      HostLock.take(options(), BOB),
      /^LockError: ada@desk has held the lock on a since 2026-01-02T03:04:05Z: exec 'df -h'; .*--take-over/,
    )
    lock.assertHeld()
    await lock.release()
    await (await HostLock.take(options(), BOB)).release()
  })

  it('is held while it is renewed, and expires after its holder dies', async () => {
    const lock = await HostLock.take(options(), ADA)
    await time.pass(75_000)
    lock.assertHeld()
    await assert.rejects(HostLock.take(options(), BOB), /ada/)
    // The holder no longer reaches any host.
    NAMES.forEach((name) => dead.add(name))
    await time.pass(61_000)
    assert.throws(() => lock.assertHeld(), /too few hosts responded to renew the lock/)
    dead.clear()
    await (await HostLock.take(options(), BOB)).release()
    await lock.release()
  })

  it('can be taken over, after which the previous holder aborts', async () => {
    const ada = await HostLock.take(options(), ADA)
    const bob = await HostLock.take(options(true), BOB)
    await time.pass(15_000)
    assert.throws(() => ada.assertHeld(), /bob@sofa has held the lock/)
    await ada.release()
    bob.assertHeld()
    await assert.rejects(HostLock.take(options(), ADA), /bob/)
    await bob.release()
  })

  it('needs a majority of the hosts, unless it is taken over', async () => {
    dead.add('a')
    await (await HostLock.take(options(), ADA)).release()
    dead.add('b')
    await assert.rejects(HostLock.take(options(), ADA), /too few hosts responded[^]*b: no route/)
    const lock = await HostLock.take(options(true), ADA)
    await time.pass(120_000)
    lock.assertHeld()
    await lock.release()
  })

  it('is not granted by a response that is neither "held" nor "busy"', async () => {
    const confused: Remote = { ...remote, run: () => Promise.resolve('Welcome\n') }
    await assert.rejects(
      HostLock.take({ ...options(), remote: confused }, ADA),
      /too few hosts responded[^]*a: unexpected response "Welcome"/,
    )
  })

  it('is reused if a host was unreachable when the previous command ended', async () => {
    const ada = await HostLock.take(options(), ADA)
    dead.add('b')
    assert.equal(await ada.release(), false)
    dead.clear()
    await assert.rejects(HostLock.take(options(), BOB), /ada@desk has held the lock on b/)
    const topology = join(folder, 'cluster.yaml')
    new SavedLockToken(topology).save(ada.token)
    const token = new SavedLockToken(topology).take()
    assert.equal(new SavedLockToken(topology).take(), undefined, 'for one command only')
    const next = await HostLock.take({ ...options(), token }, ADA)
    await assert.rejects(HostLock.take(options(), BOB), /ada@desk has held the lock on a/)
    assert.equal(await next.release(), true)
    await (await HostLock.take(options(), BOB)).release()
  })

  it('is restored on a host that has rebooted', async () => {
    const lock = await HostLock.take(options(), ADA)
    rmSync(folder, { recursive: true })
    folder = mkdtempSync(join(tmpdir(), 'ringkv-lock-'))
    await time.pass(15_000)
    await assert.rejects(HostLock.take(options(), BOB), /ada/)
    await lock.release()
  })
})
