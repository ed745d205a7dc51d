/** Fairness of the login queue during a brute-force attack. */
import assert from 'node:assert/strict'
import { LoginLimiter } from '../../../../src/server/gateway/access/login-limiter.ts'
import { Passwords } from '../../../../src/server/gateway/access/passwords.ts'
import type { RingKvError } from '../../../../src/base/errors.ts'
import { createLimits } from '../../../../src/flow/limits.ts'
import type { Secrets } from '../../../../src/security/secrets.ts'

const turn = () => new Promise((resolve) => setImmediate(resolve))

describe('a login', () => {
  let passwords: Passwords
  /** Hash computations in progress. */
  let open: (() => void)[]
  let codes: Map<string, string[]>

  beforeEach(() => {
    ;[open, codes] = [[], new Map<string, string[]>()]
    const secrets: Secrets = {
      random: (bytes) => 'ab'.repeat(bytes),
      hash: () => new Promise((resolve) => open.push(() => resolve('00'.repeat(32)))),
    }
    passwords = new Passwords(secrets, new LoginLimiter(() => 0, createLimits().logins))
  })

  function guess(from: string): void {
    const known = { salt: 'ab', hash: '00'.repeat(32) }
    const said = codes.get(from) ?? []
    codes.set(from, said)
    passwords.isCorrect('a password', known, { user: 'ada', from }).then(
      (isCorrect) => said.push(String(isCorrect)),
      (error: unknown) => said.push((error as RingKvError).code),
    )
  }

  async function hashed(): Promise<void> {
    assert.equal(open.length, 1, 'one hash at a time')
    open.pop()!()
    await turn()
  }

  it('is served next, however many attempts of another address are queued', async () => {
    for (let i = 0; i < 200; i++) guess('10.0.0.9')
    guess('10.0.0.1')
    await turn()
    assert.deepEqual(codes.get('10.0.0.1'), [])
    assert(codes.get('10.0.0.9')!.every((code) => code === 'OVERLOADED'))
    for (let i = 0; i < 2; i++) await hashed()
    assert.deepEqual(codes.get('10.0.0.1'), ['true'])
  })

  it('does not delay administrators who set passwords', async () => {
    for (let i = 0; i < 200; i++) guess('10.0.0.9')
    const own = passwords.hashOf('another password')
    open.pop()!()
    assert.equal((await own).hash.length, 64)
  })

  it('is still served after another hash computation fails', async () => {
    let fails = true
    const secrets: Secrets = {
      random: (bytes) => 'ab'.repeat(bytes),
      hash: () =>
        fails ? Promise.reject(new Error('no memory')) : Promise.resolve('11'.repeat(32)),
    }
    const other = new Passwords(secrets, new LoginLimiter(() => 0, createLimits().logins))
    await assert.rejects(other.isCorrect('one', undefined, { user: 'ada', from: 'a' }), /no memory/)
    fails = false
    assert.equal(await other.isCorrect('two', undefined, { user: 'ada', from: 'a' }), false)
  })
})
