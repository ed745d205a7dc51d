/** Checks that no output leaks secrets, even ones that were put in the wrong place by mistake. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { redacted } from '../../src/base/redacted.ts'
import { resolveConfig, settingsOfEnvironment, settingsOfFlags } from '../../src/config/load.ts'
import { printedConfig, printedConfigJson } from '../../src/config/print.ts'
import { encodeToken, newSecret } from '../../src/security/invitation.ts'
import { openAuditLog } from '../../src/server/process/audit-log.ts'
import { openTransportSecurity } from '../../src/server/process/transport-security.ts'
import { CertificateSandbox, DAY_MS } from './support.ts'

describe('the private key of a node', () => {
  const sandbox = new CertificateSandbox()
  let files: ReturnType<CertificateSandbox['files']>
  let secret: string
  const said: string[] = []
  const log = (...all: unknown[]): void => void said.push(JSON.stringify(all))

  before(async () => {
    await sandbox.store().createAuthority('test', 365 * DAY_MS)
    await sandbox.store().create({ hosts: ['a.example', '127.0.0.1'] }, 365 * DAY_MS)
    await sandbox.store().create({ hosts: ['b.example', '127.0.0.1'] }, 365 * DAY_MS)
    files = sandbox.files('node-a.example')
    secret = readFileSync(files.key, 'utf8').split('\n')[1]!
  })
  after(() => sandbox.remove())

  const settings = (changes: Readonly<Record<string, string>> = {}) => [
    settingsOfFlags({ data: '/data', auditFile: `${sandbox.directory}/audit`, ...changes }),
    settingsOfEnvironment({
      RINGKV_TLS_CA: files.ca,
      RINGKV_TLS_CERT: files.certificate,
      RINGKV_TLS_KEY: files.key,
    }),
  ]

  function assertUnsaid(): void {
    const text = said.join('\n')
    assert.notEqual(text, '')
    assert.equal(text.includes(secret), false, text)
  }

  it('appears in no printed configuration, log or audit file', async () => {
    const sources = settings()
    const config = resolveConfig(...sources)
    said.push(printedConfig(config, sources), printedConfigJson(config, sources))
    const audit = openAuditLog(config, log)!
    const links = await openTransportSecurity(config, log, audit.audit)
    // Write the key of another certificate, so that the files no longer match.
    writeFileSync(files.certificate, readFileSync(sandbox.files('node-b.example').certificate))
    process.emit('SIGHUP')
    assert.match(links.alarms()[0]!.text, /changed certificate files are not used/)
    said.push(JSON.stringify(links.alarms()), readFileSync(config.auditFile, 'utf8'))
    links.close()
    assertUnsaid()
  })

  it('and the join token are equally never printed', () => {
    const token = encodeToken(newSecret())
    const sources = [
      settingsOfFlags({ data: '/data', join: 'a:1', auditFile: `${sandbox.directory}/joining` }),
      settingsOfEnvironment({ RINGKV_JOIN_TOKEN: token }),
    ]
    const config = resolveConfig(...sources)
    openAuditLog(config, log)
    const audited = readFileSync(config.auditFile, 'utf8')
    const printed = printedConfig(config, sources) + printedConfigJson(config, sources) + audited
    assert.match(printed, /joinToken: \(redacted\) +# RINGKV_JOIN_TOKEN/)
    assert.equal(printed.includes(token), false)
    const request = { secretHash: Buffer.from('hash'), sealed: Buffer.from('packet') }
    assert.deepEqual(redacted(request), { secretHash: '(redacted)', sealed: '(redacted)' })
  })

  it('appears in no error, even if it is given instead of its file name', () => {
    const content = readFileSync(files.key, 'utf8')
    assert.throws(
      () => resolveConfig(...settings({ tlsKey: content })),
      (error: Error) => {
        said.push(error.message)
        return error.message.includes('--tls-key: expected the name of a file')
      },
    )
    assertUnsaid()
  })
})
