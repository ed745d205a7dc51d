import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { exitCodeOf } from '../../src/base/exit.ts'
import { buildProgram } from '../../src/cli/kvctl/program.ts'
import { CertificateSandbox, DAY_MS } from '../security/support.ts'

describe('kvctl cert', () => {
  let sandbox: CertificateSandbox

  beforeEach(() => {
    sandbox = new CertificateSandbox()
  })
  afterEach(() => sandbox.remove())

  async function cert(...words: readonly string[]): Promise<string> {
    let printed = ''
    const environment = {
      variables: {},
      isTerminal: false,
      isColored: false,
      write: (content: string | Uint8Array) => (printed += String(content)),
      ask: () => Promise.resolve(undefined),
    }
    const places = ['--certs', join(sandbox.directory, 'certs')]
    const key = ['--ca-key', join(sandbox.directory, 'ca', 'ca.key')]
    const args = ['cert', ...words, ...places, ...key]
    const program = await buildProgram(environment, '', args)
    await program.parseAsync(args, { from: 'user' })
    return printed
  }

  it('creates, lists and renews CA, node and client certificates', async () => {
    assert.match(await cert('create-ca'), /36(50|49)d/)
    assert.match(await cert('create-node', 'localhost', '127.0.0.1'), /localhost, 127\.0\.0\.1/)
    const [ada] = JSON.parse(await cert('create-client', 'ada', '--for', '7d', '-o', 'json')) as [
      Record<string, string>,
    ]
    assert.equal(ada['name'], 'ada')
    assert.equal(ada['state'], 'valid')
    await sandbox.store('ca', Date.now() - 6.5 * DAY_MS).renew(['client-ada.crt'], 7 * DAY_MS)
    assert.match(await cert('list'), /ada .* expires soon/)
    assert.equal(await cert('list', '-o', 'name'), 'ca.crt\nclient-ada.crt\nnode-localhost.crt\n')
    assert.match(await cert('renew', 'client-ada.crt'), /ada .* valid/)
    for (const file of ['client-ada.key', 'node-localhost.key']) {
      assert.ok(existsSync(join(sandbox.directory, 'certs', file)))
    }
  })

  it('exits with a distinct code for each kind of failure', async () => {
    const codeOf = (...words: readonly string[]) =>
      cert(...words).then(
        () => 0,
        (error: unknown) => exitCodeOf(error),
      )
    assert.equal(await codeOf('create-client', 'ada'), 3)
    assert.equal(await codeOf('create-ca'), 0)
    assert.equal(await codeOf('create-ca'), 4)
    assert.equal(await codeOf('create-client', 'node'), 2)
    assert.equal(await codeOf('create-client', 'ada', '--for', '0d'), 2)
    assert.equal(await codeOf('renew', 'client-eve.crt'), 3)
  })
})
