import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CertificateFolder } from '../../src/deploy/certificates/folder.ts'
import { previewCertificates } from '../../src/deploy/certificates/preview.ts'
import type { AuthorityFiles } from '../../src/deploy/certificates/rotation.ts'
import { planCertificates, type CertificateOf } from '../../src/deploy/plan/certificate-plan.ts'
import { nextStep, rotateAuthority } from '../../src/deploy/plan/rotate-authority.ts'
import { isIssuedBy } from '../../src/security/chain.ts'
import { certificatesIn } from '../../src/security/pem.ts'
import type { TlsMaterial } from '../../src/security/tls-options.ts'
import { CA, CompanyPki, HAS_OPENSSL, NODE, USER, type Issued } from '../security/company-pki.ts'
import { Hosts, topologyOf } from './support.ts'

const TOPOLOGY = topologyOf(['a', 'b', 'c'])

describe('the certificates of a cluster on hosts', () => {
  let directory: string
  let folder: CertificateFolder
  let hosts: Hosts
  /** The certificates that nodes have loaded, which may be older than the files on their hosts. */
  let used: Map<string, TlsMaterial>
  /** Hosts whose nodes do not reload their files. */
  let stuck: Set<string>
  /** Pairs of a certificate and a CA file that need not be verified again. */
  const verified = new Set<string>()

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ringkv-folder-'))
    folder = new CertificateFolder(join(directory, 'cluster.yaml'), 'test')
    hosts = new Hosts()
    used = new Map()
    stuck = new Set()
    await folder.createMissing(TOPOLOGY)
    await distribute((host) => folder.of(host))
  })

  afterEach(() => rmSync(directory, { recursive: true, force: true }))

  /** Distributes certificates, asserting that all nodes trust each other at every moment. */
  async function distribute(certificateOf: CertificateOf): Promise<void> {
    for (const step of planCertificates(TOPOLOGY, hosts.states(TOPOLOGY), certificateOf)) {
      await hosts.carryOut([[step]])
    }
    for (const host of TOPOLOGY.hosts) {
      if (!stuck.has(host.address)) used.set(host.address, certificateOf(host)!)
      assertAllTrustAll()
    }
    if (stuck.size > 0) throw new Error('a node does not take its new certificate')
  }

  function assertAllTrustAll(): void {
    for (const { certificate } of used.values()) {
      for (const { ca } of used.values()) {
        if (verified.has(certificate + ca)) continue
        const shown = new X509Certificate(certificate)
        assert(certificatesIn(ca, 'ca.crt').some((authority) => isIssuedBy(shown, authority)))
        verified.add(certificate + ca)
      }
    }
  }

  async function rotate(supplied?: AuthorityFiles): Promise<number> {
    const step = nextStep(TOPOLOGY, folder, hosts.states(TOPOLOGY))
    await rotateAuthority(TOPOLOGY, folder, step, distribute, supplied)
    return step
  }

  const authorities = () =>
    certificatesIn(readFileSync(folder.userFiles.ca, 'utf8'), 'ca.crt').map(
      ({ fingerprint }) => fingerprint,
    )

  it('are created once, with keys that only their owner can read', async () => {
    const before = folder.of(TOPOLOGY.hosts[0]!)
    await folder.createMissing(TOPOLOGY)
    assert.deepEqual(folder.of(TOPOLOGY.hosts[0]!), before)
    for (const file of [folder.authorityKey, folder.userFiles.key, folder.fileOf('node-a.key')]) {
      assert.equal(statSync(file).mode & 0o777, 0o600)
    }
  })

  it('are reissued when the names of a host change', async () => {
    const [first, ...others] = TOPOLOGY.hosts
    const renamed = { ...TOPOLOGY, hosts: [{ ...first!, names: ['db.example'] }, ...others] }
    const untouched = folder.of(others[0]!)
    await folder.createMissing(renamed)
    const { subjectAltName } = new X509Certificate(folder.of(first!)!.certificate)
    assert.equal(subjectAltName, 'DNS:a, DNS:db.example')
    assert.deepEqual(folder.of(others[0]!), untouched)
  })

  it('are created once for an IPv6 host', async () => {
    const host = { ...TOPOLOGY.hosts[0]!, address: 'fd00::1' }
    await folder.createMissing({ ...TOPOLOGY, hosts: [host] })
    const before = folder.of(host)!
    assert.equal(new X509Certificate(before.certificate).checkIP('fd00::1'), 'fd00::1')
    await folder.createMissing({ ...TOPOLOGY, hosts: [host] })
    assert.deepEqual(folder.of(host), before)
  })

  describe('with a company CA', () => {
    let pki: CompanyPki
    let root: Issued, issuing: Issued

    before(function () {
      if (!HAS_OPENSSL) this.skip()
      pki = new CompanyPki()
      root = pki.issue('root', CA)
      issuing = pki.issue('issuing', CA, { by: root, key: 'genrsa 2048' })
    })
    after(() => HAS_OPENSSL && pki.remove())

    function startWith(trusted: Issued[], key?: string): void {
      assert.equal(folder.remove(), true)
      for (const name of ['certs', 'ca']) mkdirSync(join(folder.path, name), { recursive: true })
      copyFileSync(pki.bundle(trusted), folder.userFiles.ca)
      if (key !== undefined) copyFileSync(key, folder.authorityKey)
      used.clear()
    }

    function supply(name: string, { file, keyFile }: Issued): void {
      copyFileSync(file, folder.fileOf(`${name}.crt`))
      rmSync(folder.fileOf(`${name}.key`), { force: true })
      copyFileSync(keyFile, folder.fileOf(`${name}.key`))
    }

    it('are issued by it, and its chain is not mistaken for a rotation', async () => {
      startWith([root, issuing], issuing.keyFile)
      await folder.createMissing(TOPOLOGY)
      await distribute((host) => folder.of(host))
      assert.equal(pki.verifies(folder.fileOf('node-a.crt'), root), true)
      assert.equal(folder.remove(), false)
      assert.deepEqual([await rotate(), await rotate(), await rotate()], [1, 2, 3])
      assert.equal(authorities().length, 1)
    })

    it('are tested by a plan, which names the CA and notices misplaced files', async () => {
      startWith([root], issuing.keyFile)
      await assert.rejects(previewCertificates(folder, TOPOLOGY), /not the key of a CA/)
      copyFileSync(issuing.file, folder.userFiles.ca)
      assert.match(await previewCertificates(folder, TOPOLOGY), /issued by the CA "issuing"/)
      assert.deepEqual(folder.files(), [])
      for (const file of [folder.userFiles.ca, folder.authorityKey]) rmSync(file)
      assert.match(await previewCertificates(folder, TOPOLOGY), /a new CA/)
      copyFileSync(issuing.file, join(folder.path, 'ca.crt'))
      await assert.rejects(previewCertificates(folder, TOPOLOGY), /ca.crt would be ignored/)
    })

    it('are kept by destroy, whatever the name of the CA', () => {
      const named = pki.issue('RingKV test', CA)
      startWith([named], named.keyFile)
      assert.equal(folder.remove(), false)
    })

    it('are only verified if there is no CA key', async () => {
      startWith([issuing])
      await assert.rejects(
        folder.createMissing(TOPOLOGY),
        /missing: .*client-admin.crt.*node-c.key/,
      )
      supply('client-admin', pki.issue('admin', USER, { by: issuing }))
      const named = (names: string) =>
        pki.issue('node', [NODE[0]!, `subjectAltName=${names}`], { by: issuing })
      const shared = named('DNS:a,DNS:b')
      for (const host of 'abc') supply(`node-${host}`, shared)
      await assert.rejects(folder.createMissing(TOPOLOGY), /node-c.crt is not valid for c/)
      supply('node-c', named('DNS:c'))
      await folder.createMissing(TOPOLOGY)
      assert.equal(folder.of(TOPOLOGY.hosts[0]!)!.certificate, shared.pem)
      assert.equal(existsSync(folder.authorityKey), false)
    })

    for (const step of [1, 2, 3]) {
      it(`rotate to it, also if step ${step} is interrupted`, async () => {
        const supplied = { certificate: pki.bundle([root, issuing]), key: issuing.keyFile }
        for (let done = 1; done < step; done++) await rotate(supplied)
        hosts.failing.add('b certify')
        await assert.rejects(rotate(supplied))
        for (let next = step; next <= 3; next++) assert.equal(await rotate(), next)
        assert.equal(readFileSync(folder.userFiles.ca, 'utf8'), root.pem + issuing.pem)
        assert.equal(nextStep(TOPOLOGY, folder, hosts.states(TOPOLOGY)), 1)
        await assert.rejects(rotate(supplied), /key of the current CA/)
      })
    }

    it('stay as they are if it cannot sign for the hosts, or another rotation is in progress', async () => {
      const before = folder.of(TOPOLOGY.hosts[0]!)
      const constrained = pki.issue('other', [...CA, 'nameConstraints=permitted;DNS:example.com'], {
        by: root,
      })
      const supplied = { certificate: constrained.file, key: constrained.keyFile }
      await assert.rejects(rotate(supplied), /permitted subtree/)
      assert.deepEqual(folder.of(TOPOLOGY.hosts[0]!), before)
      await rotate()
      await assert.rejects(rotate(supplied), /in progress/)
    })
  })

  it('rotate to a new CA in three steps, with mutual trust throughout', async () => {
    const before = authorities()
    assert.deepEqual([await rotate(), await rotate(), await rotate()], [1, 2, 3])
    const after = authorities()
    assert.equal(after.length, 1)
    assert.notDeepEqual(after, before)
    assert.equal(nextStep(TOPOLOGY, folder, hosts.states(TOPOLOGY)), 1)
  })

  for (const step of [1, 2, 3]) {
    it(`resume rotation step ${step} after it was interrupted on a host`, async () => {
      for (let done = 1; done < step; done++) await rotate()
      hosts.failing.add('b certify')
      await assert.rejects(rotate())
      assert.equal(await rotate(), step)
      while (nextStep(TOPOLOGY, folder, hosts.states(TOPOLOGY)) !== 1) await rotate()
      assert.equal(authorities().length, 1)
    })
  }

  it('come from the second CA only when every node trusts it', async () => {
    stuck.add('b')
    await assert.rejects(rotate(), /does not take/)
    assert.equal(nextStep(TOPOLOGY, folder, hosts.states(TOPOLOGY)), 1)
    // Earlier releases do not record that a step is unfinished.
    rmSync(join(folder.path, 'ca', 'unfinished'))
    await assert.rejects(rotate(), /does not take/)
    stuck.clear()
    while (nextStep(TOPOLOGY, folder, hosts.states(TOPOLOGY)) !== 1) await rotate()
    assert.equal(authorities().length, 1)
  })

  it('survive a crash between writing the key and the certificate of the second CA', async () => {
    // A key that belongs to no CA, as such a crash leaves it.
    copyFileSync(folder.userFiles.key, join(folder.path, 'ca', 'next.key'))
    assert.equal(await rotate(), 1)
    assert.equal(authorities().length, 2)
  })
})
