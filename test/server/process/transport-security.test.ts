import assert from 'node:assert/strict'
import { copyFileSync, renameSync } from 'node:fs'
import type { Config } from '../../../src/config/config.ts'
import { readCredentials, type CredentialFiles } from '../../../src/security/credentials.ts'
import { warningIntervalMs } from '../../../src/server/process/certificate-expiry.ts'
import { openTransportSecurity } from '../../../src/server/process/transport-security.ts'
import { eventually } from '../../e2e/harness/eventually.ts'
import { CA, CompanyPki, HAS_OPENSSL, NODE } from '../../security/company-pki.ts'
import { CertificateSandbox, DAY_MS } from '../../security/support.ts'

const HOUR_MS = DAY_MS / 24

describe('the certificate of a node', () => {
  const directory = new CertificateSandbox()
  before(() =>
    directory.store('ca', Date.now() - 400 * DAY_MS).createAuthority('test', 3650 * DAY_MS),
  )
  after(() => directory.remove())

  const configOf = ({ ca, certificate, key }: CredentialFiles, advertise = 'a.example:7400') =>
    ({ tlsCa: ca, tlsCert: certificate, tlsKey: key, advertise }) as Config

  async function issued(forMs: number, leftMs: number): Promise<CredentialFiles> {
    await directory
      .store('ca', Date.now() + leftMs - forMs)
      .reissue({ hosts: ['a.example'] }, forMs)
    return directory.files('node-a.example')
  }

  async function loggedWith(forMs: number, leftMs: number): Promise<string> {
    const lines: string[] = []
    const config = configOf(await issued(forMs, leftMs))
    const security = await openTransportSecurity(config, (level, message) =>
      lines.push(`${level}: ${message}`),
    )
    security.close()
    return lines.join('\n')
  }

  it('causes a warning in the last tenth of its lifetime, however long that is', async () => {
    assert.equal(await loggedWith(365 * DAY_MS, 40 * DAY_MS), '')
    assert.match(
      await loggedWith(365 * DAY_MS, 35.5 * DAY_MS),
      /^warn: its certificate expires in 35 days/,
    )
    assert.equal(await loggedWith(DAY_MS, 3 * HOUR_MS), '')
    assert.match(
      await loggedWith(DAY_MS, 1.5 * HOUR_MS),
      /^warn: its certificate expires in 1 hour:/,
    )
  })

  it('is checked often enough to warn before a short lifetime ends', async () => {
    const interval = async (forMs: number) =>
      warningIntervalMs(readCredentials(await issued(forMs, forMs), Date.now()))
    assert.equal(await interval(365 * DAY_MS), DAY_MS)
    assert.equal(Math.floor((await interval(DAY_MS)) / 60_000), 36)
  })

  it('then raises an alarm, and its remaining validity is a metric, as is that of the CA', async () => {
    const config = configOf(await issued(365 * DAY_MS, 20 * DAY_MS))
    const security = await openTransportSecurity(config, () => undefined)
    assert.deepEqual(
      security.alarms().map(({ kind }) => kind),
      ['certificate'],
    )
    const validities = security
      .validities()
      .map(({ of, secondsLeft }) => [of, Math.round(secondsLeft / 86_400)])
    assert.deepEqual(validities[0], ['certificate', 20])
    assert.match(String(validities[1]![0]), /^ca: /)
    security.close()
  })

  it('fails the start, naming the file, when that is missing', async () => {
    const files = directory.files('node-c.example')
    await assert.rejects(
      openTransportSecurity(configOf(files), () => undefined),
      {
        name: 'FatalError',
        kind: 'bad-configuration',
        message: `the certificate is missing: ${files.certificate} does not exist`,
      },
    )
  })

  it('fails the start if it does not cover the advertised address', async () => {
    const config = configOf(await issued(DAY_MS, DAY_MS), '[fd00::1]:7400')
    await assert.rejects(
      openTransportSecurity(config, () => undefined),
      {
        kind: 'bad-configuration',
        message: /not valid for fd00::1/,
      },
    )
  })

  it('is neither used at the start nor on a reload if it fails a handshake', async function () {
    if (!HAS_OPENSSL) this.skip()
    const pki = new CompanyPki()
    const root = pki.issue('root', CA)
    const files = pki.credentials([root], [pki.issue('node', NODE, { by: root })])
    const bad = pki.issue('node', [...NODE, '1.2.3.4=critical,ASN1:NULL'], { by: root })
    const config = configOf(files, '127.0.0.1:7400')
    const security = await openTransportSecurity(config, () => undefined)
    try {
      const before = security.dialCredentials
      copyFileSync(bad.file, files.certificate)
      renameSync(bad.keyFile, files.key)
      process.emit('SIGHUP')
      const { text } = await eventually('an alarm', () => security.alarms()[0] ?? false)
      assert.match(text, /not used: .* fails a TLS handshake/)
      assert.equal(security.dialCredentials, before)
      await assert.rejects(
        openTransportSecurity(config, () => undefined),
        { kind: 'bad-configuration' },
      )
    } finally {
      security.close()
      pki.remove()
    }
  })
})
