import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CertificateFolder } from '../../src/deploy/certificates/folder.ts'
import { certificatesToRevoke, retireCertificate } from '../../src/deploy/cluster/revocation.ts'
import { certificateIdOf } from '../../src/security/certificate-id.ts'
import { topologyOf } from './support.ts'

// The archived files of one host must not be taken for those of another with a longer name.
const TOPOLOGY = topologyOf(['db', 'db-1', '"fd00::1"'])

describe('the certificates to revoke when a host leaves', () => {
  let directory: string
  let folder: CertificateFolder

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ringkv-folder-'))
    folder = new CertificateFolder(join(directory, 'cluster.yaml'), 'test')
    await folder.createMissing(TOPOLOGY)
  })

  afterEach(() => rmSync(directory, { recursive: true, force: true }))

  const pemOf = (index: number): string => folder.of(TOPOLOGY.hosts[index]!)!.certificate
  const idOf = (pem: string) => certificateIdOf(new X509Certificate(pem)).fingerprint
  const revokedOf = (host: string, ...found: string[]) =>
    certificatesToRevoke(folder, host, found)
      .map(({ fingerprint }) => fingerprint)
      .sort()

  it('are its current and all renewed ones, also when repeated', async () => {
    const firsts = [0, 1, 2].map(pemOf)
    await folder.renew('hosts')
    for (const [index, { address }] of TOPOLOGY.hosts.entries()) {
      const [first, second] = [firsts[index]!, pemOf(index)]
      for (let run = 0; run < 2; run++) {
        retireCertificate(folder, address)
        assert.deepEqual(revokedOf(address, first), [first, second].map(idOf).sort())
      }
    }
  })

  it('exclude the one that the host gets when it is added again', async () => {
    const old = folder.of(TOPOLOGY.hosts[0]!)!
    retireCertificate(folder, 'db')
    await folder.createMissing(TOPOLOGY)
    assert.notEqual(folder.of(TOPOLOGY.hosts[0]!)!.key, old.key)
    assert.deepEqual(revokedOf('db', pemOf(0)), [idOf(old.certificate)])
  })

  it('keep their keys in the archive if the administrator supplied them', () => {
    const own = pemOf(0)
    rmSync(folder.authorityKey)
    retireCertificate(folder, 'db')
    assert.deepEqual(revokedOf('db'), [idOf(own)])
    assert.match(readdirSync(folder.fileOf('replaced')).join(' '), /node-db-\w+\.key/)
  })

  it('exclude one that hosts share through symbolic links, whichever host leaves', () => {
    const shared = pemOf(0)
    rmSync(folder.authorityKey)
    for (const extension of ['crt', 'key']) {
      rmSync(folder.fileOf(`node-db-1.${extension}`))
      symlinkSync(`node-db.${extension}`, folder.fileOf(`node-db-1.${extension}`))
    }
    retireCertificate(folder, 'db')
    assert.deepEqual([revokedOf('db'), pemOf(1)], [[], shared])
    retireCertificate(folder, 'db-1')
    assert.deepEqual([revokedOf('db-1'), pemOf(0)], [[], shared])
  })

  it("include one that only the host has, unless it is another host's", async () => {
    const own = pemOf(0)
    const { certificate } = await (await folder.store()).issueFor(['db'], 3_600_000)
    retireCertificate(folder, 'db')
    assert.deepEqual(revokedOf('db', certificate, pemOf(1)), [own, certificate].map(idOf).sort())
  })
})
