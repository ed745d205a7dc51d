import assert from 'node:assert/strict'
import type { Config } from '../../../src/config/config.ts'
import { openTransportSecurity } from '../../../src/server/process/transport-security.ts'
import { CertificateSandbox, DAY_MS } from '../../security/support.ts'

describe('the certificate of a node', () => {
  const directory = new CertificateSandbox()
  before(() => directory.store().createAuthority('test', 365 * DAY_MS))
  after(() => directory.remove())

  async function saidWith(host: string, forMs: number): Promise<string[]> {
    await directory.store().create({ hosts: [host] }, forMs)
    const { ca, certificate, key } = directory.files(`node-${host}`)
    const said: string[] = []
    const config = { tlsCa: ca, tlsCert: certificate, tlsKey: key } as Config
    openTransportSecurity(config, (level, message) => said.push(`${level}: ${message}`)).close()
    return said
  }

  it('causes a warning when it expires within 30 days', async () => {
    assert.deepEqual(await saidWith('a.example', 40 * DAY_MS), [])
    const [warning] = await saidWith('b.example', 20 * DAY_MS)
    assert.match(warning!, /^warn: its certificate expires in (19|20) days/)
  })

  it('then raises an alarm, and its remaining validity is a metric, as is that of the CA', async () => {
    await directory.store().create({ hosts: ['d.example'] }, 20 * DAY_MS)
    const { ca, certificate, key } = directory.files('node-d.example')
    const config = { tlsCa: ca, tlsCert: certificate, tlsKey: key } as Config
    const security = openTransportSecurity(config, () => undefined)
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

  it('fails the start, naming the file, when that is missing', () => {
    const { ca, certificate, key } = directory.files('node-c.example')
    const config = { tlsCa: ca, tlsCert: certificate, tlsKey: key } as Config
    assert.throws(() => openTransportSecurity(config, () => undefined), {
      ...{ name: 'FatalError', kind: 'bad-configuration' },
      message: `the certificate is missing: ${certificate} does not exist`,
    })
  })
})
