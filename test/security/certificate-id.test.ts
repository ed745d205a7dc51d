import 'reflect-metadata'
import assert from 'node:assert/strict'
import { webcrypto, X509Certificate } from 'node:crypto'
import { X509CertificateGenerator } from '@peculiar/x509'
import { wire } from '../../src/net/wire/protobuf.ts'
import { certificateIdOf, parseSerial, RevokedSet } from '../../src/security/certificate-id.ts'
import { listRevoked, revokeCertificates } from '../../src/server/services/admin/revocation.ts'
import { RigCluster } from '../cluster/rig/rig-cluster.ts'

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }

/** Each has its own issuer key, under the same issuer name. */
async function certificateWith(serialNumber: string): Promise<X509Certificate> {
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])
  const request = { serialNumber, name: 'CN=ada', keys, signingAlgorithm: ALGORITHM }
  const made = await X509CertificateGenerator.createSelfSigned(request)
  return new X509Certificate(made.toString('pem'))
}

describe('a serial number', () => {
  it('is the same integer in every spelling', async () => {
    const { serial } = certificateIdOf(await certificateWith('8f0122'))
    const spellings = ['8f0122', '00:8F:01:22', '0x8F0122', '0X0008f0122', '8f 01 22', '8F-01-22']
    for (const text of [...spellings, '08f0122', '8f:1:22', ' serial=8F0122\n', '8F:01:22:']) {
      assert.equal(parseSerial(text), serial, text)
    }
    assert.deepEqual(['0', '00:00', '1', 'abc'].map(parseSerial), ['00', '00', '01', '0ABC'])
  })

  it('is rejected if it is not a hexadecimal integer, is ambiguous, or is too long', () => {
    for (const text of ['', ':', '0x', 'xyz', '4097 (0x1001)', '8f:122', '1'.repeat(65)]) {
      assert.equal(parseSerial(text), undefined, text)
    }
  })
})

describe('a revocation', () => {
  it('stored by an earlier release covers its serial number for every CA', async () => {
    const revoked = new RevokedSet([{ serial: '008F11' }, { serial: '1001' }])
    const covers = async (serial: string) =>
      revoked.covers(certificateIdOf(await certificateWith(serial)))
    assert.deepEqual(await Promise.all(['8f11', '1001', '1001', '1002'].map(covers)), [
      true,
      true,
      true,
      false,
    ])
  })

  it('of a certificate does not cover the same serial number of another CA', async () => {
    const [stolen, innocent] = [await certificateWith('1001'), await certificateWith('1001')]
    const revoked = new RevokedSet([certificateIdOf(stolen)])
    assert.equal(revoked.covers(certificateIdOf(stolen)), true)
    assert.equal(revoked.covers(certificateIdOf(innocent)), false)
  })

  it('covers a certificate whose signature was rewritten', async () => {
    const stolen = await certificateWith('1001')
    const raw = Buffer.from(stolen.raw)
    raw[raw.length - 1]! ^= 1
    const rewritten = certificateIdOf(new X509Certificate(raw))
    assert.equal(new RevokedSet([certificateIdOf(stolen)]).covers(rewritten), true)
  })
})

describe('RevokeCertificates', () => {
  const [first, second] = ['a', 'b'].map((digit) => digit.repeat(64)) as [string, string]

  async function started() {
    const settings = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key' }
    const cluster = await RigCluster.started({ nodes: 1, settings })
    const { node } = cluster.node(1)
    await cluster.time.until(() => node.requests.access.isReady, 'the first user')
    const revoke = (serial: string, fingerprint = '') => {
      const request = { certificates: [{ serial, fingerprint, ofUser: true }] }
      return cluster.waitFor(revokeCertificates(node, new wire.RevokeCertificatesRequest(request)))
    }
    const rejected = () =>
      [first, second].map((fingerprint) => {
        const shown = { certificate: 'admin', untilMs: Infinity, token: '' }
        const certificateId = { serial: '1001', fingerprint }
        return node.requests.access.identify({ ...shown, certificateId }).problem !== undefined
      })
    return { node, revoke, rejected }
  }

  it('revokes certificates with the same serial number one by one, or all by number', async () => {
    for (const next of [second, '']) {
      const { revoke, rejected } = await started()
      await revoke('0x001001', first)
      assert.deepEqual(rejected(), [true, false])
      await revoke('10:01', next)
      assert.deepEqual(rejected(), [true, true])
    }
  })

  it('rejects a malformed serial number or fingerprint and stores nothing', async () => {
    const { node, revoke } = await started()
    await assert.rejects(revoke('10G1'), { code: 'INVALID_ARGUMENT' })
    await assert.rejects(revoke('1001', 'abc'), { code: 'INVALID_ARGUMENT' })
    assert.deepEqual(listRevoked(node), [])
  })
})
