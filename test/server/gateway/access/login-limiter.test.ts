/** The rate limit on failed password checks. */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../../src/base/errors.ts'
import { createLimits } from '../../../../src/flow/limits.ts'
import { retryAfterMsOf } from '../../../../src/net/wire/error-codec.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import { LoginLimiter, TRACKED_MAX } from '../../../../src/server/gateway/access/login-limiter.ts'
import { Passwords } from '../../../../src/server/gateway/access/passwords.ts'
import { addUser, login, setPassword } from '../../../../src/server/services/admin/users.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'

const [CORRECT, WRONG] = ['11', '22']

describe('failed logins', () => {
  let nowMs: number
  let hashes: number
  let passwords: Passwords

  beforeEach(() => {
    ;[nowMs, hashes] = [1e9, 0]
    const hash = (password: string): Promise<string> => {
      hashes++
      return Promise.resolve(password.repeat(32))
    }
    passwords = new Passwords(
      { random: () => '', hash },
      new LoginLimiter(() => nowMs, createLimits().logins),
    )
  })

  /** Whether the password is correct, or the retry delay in milliseconds. */
  function attempt(user: string, from: string, password: string): Promise<boolean | number> {
    return passwords
      .isCorrect(password, { salt: '', hash: CORRECT.repeat(32) }, { user, from })
      .catch((error: unknown) => {
        assert(error instanceof RingKvError)
        assert.equal(error.code, 'OVERLOADED')
        return retryAfterMsOf(error)
      })
  }

  /** How many of 100 guesses were checked. */
  async function guesses(
    user: (i: number) => string,
    from: (i: number) => string,
  ): Promise<number> {
    const before = hashes
    for (let i = 0; i < 100; i++) await attempt(user(i), from(i), WRONG)
    return hashes - before
  }

  const ada = (): string => 'ada'
  const oneHost = (): string => '10.0.0.9'

  it('are rejected without hashing after a burst, until the retry delay has passed', async () => {
    assert.equal(await guesses(ada, oneHost), 10)
    assert.equal(await attempt('ada', oneHost(), CORRECT), 3_000)
    nowMs += 3_000
    assert.equal(await attempt('ada', oneHost(), CORRECT), true)
    assert.equal(await guesses(ada, oneHost), 1, 'a success refunds nothing')
  })

  it('get no more tries by being sent concurrently', async () => {
    await Promise.all(Array.from({ length: 30 }, () => attempt('ada', oneHost(), WRONG)))
    assert.equal(hashes, 10)
  })

  it('do not limit correct logins', async () => {
    for (let i = 0; i < 100; i++) assert.equal(await attempt('ada', oneHost(), CORRECT), true)
  })

  it('of one client lock out neither the user elsewhere nor other users at its address', async () => {
    for (let second = 0; second < 120; second++, nowMs += 1_000) {
      for (let i = 0; i < 12; i++) await attempt('ada', oneHost(), WRONG)
      assert.equal(await attempt('ada', `10.1.0.${second}`, CORRECT), true)
      assert.equal(await attempt(`user-${second}`, oneHost(), CORRECT), true)
    }
  })

  it('are limited per user across addresses, except where the user has logged in before', async () => {
    await attempt('ada', '10.0.0.1', CORRECT)
    assert.equal(await guesses(ada, (i) => `10.1.0.${i}`), 20)
    assert.equal(await attempt('ada', '10.0.0.1', CORRECT), true)
  })

  it('are limited per address across users, except for users that have logged in there', async () => {
    await attempt('ada', oneHost(), CORRECT)
    assert.equal(await guesses((i) => `user-${i}`, oneHost), 30)
    assert.equal(await attempt('ada', oneHost(), CORRECT), true)
    assert.equal(await attempt('user-0', '10.0.0.1', CORRECT), true)
  })

  it('count an IPv6 /64 network as one address, but not mapped IPv4 addresses', async () => {
    assert.equal(await guesses(ada, (i) => `2001:db8::${i + 1}:0:0:1`), 10)
    assert.equal(await attempt('ada', '2001:db8:0:1::1', CORRECT), true)
    assert.equal(
      await guesses(
        (i) => `user-${i}`,
        (i) => `::ffff:10.0.0.${i}`,
      ),
      100,
    )
  })

  it('do not block for longer when the clock steps backwards', async () => {
    await guesses(ada, oneHost)
    nowMs -= 3_600_000
    nowMs += Number(await attempt('ada', oneHost(), CORRECT))
    assert(nowMs <= 1e9 - 3_600_000 + 3_000)
    assert.equal(await attempt('ada', oneHost(), CORRECT), true)
  })

  it('are tracked in bounded memory', () => {
    const limiter = new LoginLimiter(() => nowMs, createLimits().logins)
    for (let i = 0; i < TRACKED_MAX + 100; i++) {
      const each = { user: `user-${i}`, from: `10.0.${i >> 8}.${i & 255}` }
      limiter.failed(each)
      limiter.succeeded(each)
    }
    assert.equal(limiter.size, 4 * TRACKED_MAX)
  })

  it('share their limit with password changes, and do not affect certificates', async () => {
    const settings = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key' }
    const cluster = await RigCluster.started({ nodes: 1, settings })
    const { node } = cluster.node(1)
    await cluster.time.until(() => node.requests.access.isReady, 'the first user')
    const user = { name: 'ada', roles: ['root'], password: 'correct horse' }
    await cluster.waitFor(addUser(node, new wire.AddUserRequest(user)))
    const change = new wire.SetPasswordRequest({ ...user, oldPassword: 'a guess' })
    const guess = new wire.LoginRequest({ user: 'ada', password: 'a guess' })
    for (let i = 0; i < 5; i++) {
      await assert.rejects(setPassword(node, change, oneHost()), { code: 'PERMISSION_DENIED' })
      await assert.rejects(login(node, guess, oneHost()), { code: 'UNAUTHENTICATED' })
    }
    await assert.rejects(setPassword(node, change, oneHost()), { code: 'OVERLOADED' })
    await assert.rejects(login(node, guess, oneHost()), { code: 'OVERLOADED' })
    const client = cluster.client(1)
    client.identity = node.requests.access.identify({
      certificate: 'ada',
      untilMs: Infinity,
      token: '',
    })
    await cluster.waitFor(client.put('k', 'v'))
  })
})
