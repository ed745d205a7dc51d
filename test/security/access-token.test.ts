import assert from 'node:assert/strict'
import { readToken, signToken, type TokenClaims } from '../../src/security/access-token.ts'
import { systemSecrets } from '../../src/security/secrets.ts'

describe('a token', () => {
  const key = { id: 'aa'.repeat(8), secret: systemSecrets.random(32) }
  const claims: TokenClaims = { cluster: 'one', user: 'ada', since: 3, untilMs: 1_000 }
  const token = signToken(claims, key)

  it('yields the signed claims until it expires', () => {
    assert.deepEqual(readToken(token, [key], 'one', 999), { ...claims, key: key.id })
    assert.throws(() => readToken(token, [key], 'one', 1_000), /has expired/)
  })

  it('is rejected if it is from another cluster or signed with another key', () => {
    assert.throws(() => readToken(token, [key], 'two', 0), /belongs to another cluster/)
    const other = { ...key, secret: systemSecrets.random(32) }
    assert.throws(() => readToken(token, [other], 'one', 0), /invalid signature/)
    assert.throws(
      () => readToken(token, [{ ...key, id: 'bb' }], 'one', 0),
      /not issued by this cluster/,
    )
  })

  it('is rejected if any character is changed', () => {
    for (let at = 0; at < token.length - 1; at++) {
      const next = token[at] === 'A' ? 'B' : 'A'
      const changed = token.slice(0, at) + next + token.slice(at + 1)
      assert.throws(() => readToken(changed, [key], 'one', 0), { code: 'UNAUTHENTICATED' })
    }
    for (const text of ['', '.', 'rkv1..', 'rkv1.e30.x', 'x'.repeat(100_000)]) {
      assert.throws(() => readToken(text, [key], 'one', 0), { code: 'UNAUTHENTICATED' })
    }
  })
})

describe('the hash of a password', () => {
  it('is the same for any Unicode normalization of the text, and differs by salt', async () => {
    const hash = (text: string, salt: string) => systemSecrets.hash(text, salt)
    assert.equal(await hash('caf\u00e9', 'aa'), await hash('cafe\u0301', 'aa'))
    assert.notEqual(await hash('secret', 'aa'), await hash('secret', 'bb'))
  })
})
