import assert from 'node:assert/strict'
import {
  decodePacket,
  decodeToken,
  encodeToken,
  hashOfSecret,
  newSecret,
  encryptPacket,
} from '../../src/security/invitation.ts'

const PACKET = { ca: 'the CA', certificate: 'a certificate', key: 'its key' }

describe('a join token', () => {
  const secret = newSecret()
  const token = encodeToken(secret)

  it('decrypts its packet, and no other secret does', () => {
    const encrypted = encryptPacket(PACKET, secret)
    assert.deepEqual(decodePacket(encrypted, decodeToken(`${token}\n`)), PACKET)
    assert.equal(encrypted.includes(PACKET.key), false)
    assert.throws(() => decodePacket(encrypted, newSecret()), /not encrypted with this join token/)
    for (let at = 0; at < encrypted.length; at += 7) {
      const changed = Buffer.from(encrypted)
      changed[at]! ^= 1
      assert.throws(() => decodePacket(changed, secret), { code: 'INVALID_ARGUMENT' })
    }
    assert.throws(() => decodePacket(encrypted.subarray(0, 20), secret), {
      code: 'INVALID_ARGUMENT',
    })
  })

  it('differs from the hash by which the cluster identifies it', () => {
    assert.equal(token.includes(hashOfSecret(secret)), false)
    assert.match(hashOfSecret(secret), /^[0-9a-f]{64}$/)
  })

  it('with a typo is reported as mistyped, without being echoed', () => {
    const wrong = [
      token.slice(0, -1),
      `${token}A`,
      token.replace(/.$/, (end) => (end === 'A' ? 'B' : 'A')),
    ]
    for (const text of [...wrong, `${token.slice(0, 20)}x${token.slice(21)}x`]) {
      assert.throws(
        () => decodeToken(text),
        ({ message }: Error) => /mistyped/.test(message) && !message.includes(text.slice(8, 20)),
      )
    }
    assert.throws(() => decodeToken('secret'), /not a join token/)
  })
})
