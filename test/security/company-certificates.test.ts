import assert from 'node:assert/strict'
import { createPrivateKey } from 'node:crypto'
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  readCredentials,
  readNodeCredentials,
  type CredentialFiles,
} from '../../src/security/credentials.ts'
import { checkHandshake } from '../../src/security/handshake.ts'
import { permissionProblem } from '../../src/security/private-file.ts'
import { CertificateStore } from '../../src/security/store.ts'
import { CA, CompanyPki, HAS_OPENSSL, NODE, NODE_NAMES, USER, type Issued } from './company-pki.ts'
import { DAY_MS } from './support.ts'

describe('certificates from another PKI', () => {
  let pki: CompanyPki
  let root: Issued, upper: Issued, lower: Issued, node: Issued

  before(function () {
    if (!HAS_OPENSSL) this.skip()
    pki = new CompanyPki()
    root = pki.issue('root', CA)
    upper = pki.issue('upper', CA, { by: root })
    lower = pki.issue('lower', CA, { by: upper })
    node = pki.issue('node', NODE, { by: lower })
  })
  after(() => HAS_OPENSSL && pki.remove())

  async function checkNode(files: CredentialFiles, nowMs = Date.now()) {
    const credentials = readNodeCredentials(files, nowMs, ['127.0.0.1'])
    await checkHandshake(credentials, 'node', 'it')
    return credentials
  }

  it('work wherever the intermediates are, and whichever CA is trusted', async () => {
    const layouts = [
      pki.credentials([root], [node, lower, upper]),
      pki.credentials([root], [node, root, upper, lower]),
      pki.credentials([lower, root, upper], [node]),
      pki.credentials([root, upper], [node, lower]),
      pki.credentials([upper], [node, lower]),
      pki.credentials([lower], [node]),
      pki.credentials([lower], [node, lower, upper]),
      pki.credentials([root, lower], [node]),
    ]
    for (const files of layouts) assert.equal((await checkNode(files)).name, 'node')
  })

  it('from another intermediate of the root are not trusted with only one intermediate', async () => {
    const sibling = pki.issue('sibling', CA, { by: root })
    const user = pki.issue('admin', USER, { by: sibling })
    const read = readCredentials(pki.credentials([root], [user, sibling, root]), Date.now())
    await checkHandshake(read, 'user', 'it')
    await assert.rejects(checkHandshake({ ...read, ca: upper.pem }, 'user', 'it'), /handshake/)
  })

  it('report the expiry of intermediates', async () => {
    const { expiries } = await checkNode(pki.credentials([root], [node, lower, upper]))
    assert.deepEqual(
      expiries.map(({ of }) => of),
      ['certificate', 'ca: lower', 'ca: upper', 'ca: root'],
    )
  })

  const leaf = (extensions: string[], name = 'node', options = {}) =>
    pki.credentials([root], [pki.issue(name, extensions, { by: root, ...options })])
  function below(extensions: string[], options = {}): CredentialFiles {
    const first = pki.issue('first', extensions, { by: root, ...options })
    const second = pki.issue('second', CA, { by: first })
    return pki.credentials([root], [pki.issue('node', NODE, { by: second }), second, first])
  }
  function encrypted(): CredentialFiles {
    const key = createPrivateKey(readFileSync(node.keyFile))
    const text = key.export({
      type: 'pkcs8',
      format: 'pem',
      cipher: 'aes-256-cbc',
      passphrase: 'secret',
    })
    return { ...pki.credentials([lower], [node]), key: pki.write(text) }
  }
  const FAULTS: [string, () => CredentialFiles, RegExp][] = [
    [
      'a missing intermediate',
      () => pki.credentials([root], [node, lower]),
      /CN=lower" under ".*CN=upper"\. /,
    ],
    [
      'a reversed chain',
      () => ({ ...pki.credentials([upper], [lower, node]), key: node.keyFile }),
      /must start with/,
    ],
    ['an encrypted key', encrypted, /is encrypted/],
    [
      'no clientAuth',
      () => leaf(['extendedKeyUsage=serverAuth', NODE_NAMES]),
      /lacks .* clientAuth/,
    ],
    ['no serverAuth', () => leaf([...USER, NODE_NAMES]), /lacks .* serverAuth/],
    ['no extended key usage', () => leaf([NODE_NAMES]), /lacks .* serverAuth/],
    ['a host as common name', () => leaf(NODE, 'db1.example'), /common name "node"/],
    ['two common names', () => leaf(NODE, 'node/CN=db1'), /2 common names/],
    [
      'another host',
      () => leaf([NODE[0]!, 'subjectAltName=DNS:db2']),
      /not valid for 127.0.0.1.*db2/,
    ],
    ['a short RSA key', () => leaf(NODE, 'node', { key: 'genrsa 512' }), /key too small/],
    [
      'an MD5 signature',
      () => {
        const rsa = pki.issue('rsa', CA, { key: 'genrsa 2048' })
        return pki.credentials([rsa], [pki.issue('node', NODE, { by: rsa, digest: 'md5' })])
      },
      /too weak/,
    ],
    [
      'an unknown critical extension',
      () => leaf([...NODE, '1.2.3.4=critical,ASN1:NULL']),
      /critical extension/,
    ],
    ['an issuer that is no CA', () => below(['basicConstraints=CA:FALSE']), /not marked as a CA/],
    [
      'a path length limit',
      () => below(['basicConstraints=critical,CA:TRUE,pathlen:0']),
      /path length/,
    ],
    [
      'name constraints',
      () => below([...CA, 'nameConstraints=critical,permitted;DNS:example.com']),
      /permitted subtree/,
    ],
    ['a CA only for servers', () => below([...CA, 'extendedKeyUsage=serverAuth']), /PURPOSE/],
  ]
  for (const [fault, files, message] of FAULTS) {
    it(`are refused for a node, with the reason, given ${fault}`, async () => {
      await assert.rejects(checkNode(files()), { code: 'INVALID_ARGUMENT', message })
    })
  }

  it('are refused when an intermediate has expired', async () => {
    await assert.rejects(
      checkNode(below(CA, { days: 1 }), Date.now() + 2 * DAY_MS),
      /CA "first" in .* expired/,
    )
  })

  it('may have keys that a group can read, but not that it can write or others can read', () => {
    const problems = (uid: number) =>
      [0o400, 0o600, 0o440, 0o640, 0o460, 0o444, 0o450].map(
        (mode) => permissionProblem({ mode, uid }, 1000) ?? 'ok',
      )
    assert.deepEqual(problems(1000), ['ok', 'ok', 'ok', 'mode', 'mode', 'mode', 'mode'])
    assert.deepEqual(problems(0), ['ok', 'ok', 'ok', 'ok', 'mode', 'mode', 'mode'])
    assert.deepEqual(problems(1001), ['owner', 'owner', 'ok', 'ok', 'mode', 'mode', 'mode'])
  })

  describe('as the signing CA', () => {
    function storeOf(signer: Issued, others: Issued[] = [], nowMs = Date.now()) {
      const directory = mkdtempSync(join(pki.directory, 'certs-'))
      copyFileSync(pki.bundle([...others, signer]), join(directory, 'ca.crt'))
      return {
        directory,
        store: new CertificateStore({ directory, authorityKey: signer.keyFile, nowMs }),
      }
    }

    const KINDS: [string, string | undefined, string[]][] = [
      ['RSA', 'genrsa 2048', []],
      ['P-384', 'genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-384', []],
      ['P-521 with its parameters', 'ecparam -name secp521r1 -genkey', []],
      ['Ed25519', 'genpkey -algorithm ed25519', []],
      ['an arbitrary key identifier', undefined, ['subjectKeyIdentifier=00112233']],
      ['no key identifier', undefined, ['subjectKeyIdentifier=none']],
    ]
    for (const [kind, key, extensions] of KINDS) {
      it(`issue certificates that openssl verifies, given ${kind}`, async () => {
        const signer = pki.issue('signer', [...CA, ...extensions], key === undefined ? {} : { key })
        const { directory, store } = storeOf(signer)
        for (const subject of [{ user: 'ada' }, { hosts: ['db1', '::1'] }]) {
          const { file } = await store.create(subject, DAY_MS)
          assert.equal(pki.verifies(join(directory, file), signer), true)
        }
      })
    }

    it('append their chain to each certificate, and keep it when other CAs are retired', async () => {
      const { directory, store } = storeOf(lower, [pki.issue('other', CA), root, upper])
      await store.create({ user: 'ada' }, DAY_MS)
      await store.renew([], DAY_MS)
      assert.equal(pki.verifies(join(directory, 'client-ada.crt'), root), true)
      store.retireOtherAuthorities()
      assert.deepEqual(
        store.list().map(({ name }) => name),
        ['lower', 'upper', 'root', 'ada'],
      )
    })

    it('renew a certificate that also has other kinds of names', async () => {
      const { directory, store } = storeOf(root)
      const old = pki.issue('node', [NODE[0]!, 'subjectAltName=DNS:db1,URI:spiffe://a/b'], {
        by: root,
      })
      writeFileSync(join(directory, 'node-db1.crt'), old.pem)
      assert.equal((await store.renew([], DAY_MS))[0]!.name, 'db1')
    })

    it('write nothing if they cannot issue a working certificate', async () => {
      const constrained = [...CA, 'nameConstraints=critical,permitted;DNS:example.com']
      const cases: [ReturnType<typeof storeOf>, RegExp][] = [
        [
          storeOf(pki.issue('a', CA, { key: 'ecparam -name secp256k1 -genkey' })),
          /secp256k1.*P-256/,
        ],
        [storeOf(pki.issue('b', CA, { key: 'genrsa 1024' })), /rsa 1024.*2048 bits/],
        [storeOf(node), /may not sign/],
        [storeOf(root, [], Date.now() + 400 * DAY_MS), /expired/],
        [storeOf(pki.issue('c', constrained, { by: root }), [root]), /permitted subtree/],
      ]
      for (const [{ directory, store }, message] of cases) {
        await assert.rejects(store.create({ hosts: ['db1.test'] }, DAY_MS), {
          code: 'INVALID_ARGUMENT',
          message,
        })
        assert.deepEqual(readdirSync(directory), ['ca.crt'])
      }
    })
  })
})
