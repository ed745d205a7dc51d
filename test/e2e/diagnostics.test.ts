/** `kvctl doctor`, `hot` and `debug bundle` against a secure cluster of real processes. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { EXIT_UNAVAILABLE, EXIT_UNHEALTHY } from '../../src/base/exit.ts'
import type { Finding } from '../../src/doctor/finding.ts'
import { CertificateSandbox, DAY_MS } from '../security/support.ts'
import { Child } from './harness/child.ts'
import { eventually } from './harness/eventually.ts'
import { kvctlProgram } from './harness/program.ts'
import { Cluster } from './harness/real-cluster.ts'

/** Part of every key, value and password that the test uses. */
const PLANTED = 'planted7f3a9c'
const PASSWORD = `${PLANTED} password`

describe('diagnostics of a secure cluster', () => {
  const certificates = new CertificateSandbox()
  let cluster: Cluster

  before(async () => {
    const lastYear = certificates.store('ca', Date.now() - 360 * DAY_MS)
    await lastYear.createAuthority('test', 3650 * DAY_MS)
    await lastYear.create({ hosts: ['127.0.0.1'] }, 365.5 * DAY_MS)
    await certificates.store().create({ user: 'admin' }, 365 * DAY_MS)
    const tls = {
      node: certificates.files('node-127.0.0.1'),
      client: certificates.files('client-admin'),
    }
    cluster = await Cluster.start({ nodes: 3, shards: 2, tls, flags: ['--slow-request', '1ms'] })
  })

  after(async () => {
    await cluster.destroy()
    certificates.remove()
  })

  async function kvctl(...args: string[]) {
    const { ca, certificate, key } = certificates.files('client-admin')
    const environment = {
      RINGKV_ENDPOINTS: cluster.endpoints.join(','),
      RINGKV_TLS_CA: ca,
      RINGKV_TLS_CERT: certificate,
      RINGKV_TLS_KEY: key,
    }
    const child = new Child(kvctlProgram(), args, { cwd: cluster.directory, environment })
    const { code } = await child.exit()
    return { code, stdout: child.stdout, stderr: child.stderr }
  }

  /** Unpacks with the system's tar, and returns the content of each file by its name. */
  function unpacked(archive: string): Map<string, string> {
    const into = mkdtempSync(join(cluster.directory, 'bundle-'))
    execFileSync('tar', [
      '-xzf',
      join(cluster.directory, archive),
      '--strip-components=1',
      '-C',
      into,
    ])
    const names = readdirSync(into, { recursive: true, encoding: 'utf8' }).sort()
    return new Map(
      names
        .filter((name) => statSync(join(into, name)).isFile())
        .map((name) => {
          const bytes = readFileSync(join(into, name))
          return [name, (name.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString()]
        }),
    )
  }

  it('doctor names a certificate that is about to expire', async () => {
    const expiring = await eventually('a finding for each node', async () => {
      const { code, stdout } = await kvctl('doctor', '-o', 'json')
      const found = (JSON.parse(stdout) as Finding[]).filter(({ kind }) => kind === 'certificate')
      return code === 0 && found.length === 3 && found
    })
    for (const { nodes, problem, since } of expiring) {
      assert.equal(problem, `node ${nodes[0]!}: its certificate expires in 5 days`)
      assert.ok(Date.parse(since!) <= Date.now(), `since ${since}`)
    }
  })

  it('hot shows keys as text, and the bundle has no key, value or secret', async () => {
    const { admin } = cluster.node(1)
    await admin.call('AddUser', { name: 'ada', password: PASSWORD })
    const tls = { ca: certificates.files('client-admin').ca }
    const ada = await cluster.connect({ tls, user: 'ada', password: PASSWORD })
    await assert.rejects(ada.get(`${PLANTED}-denied`), { code: 'PERMISSION_DENIED' })
    const kv = await cluster.connect()
    const key = `${PLANTED}\x1b[2J${'k'.repeat(3_000)}`
    await Promise.all(Array.from({ length: 200 }, () => kv.put(key, `${PLANTED}-value`)))
    await assert.rejects(kv.increment(key, 1n))
    const { stdout: hot } = await kvctl('hot')
    assert.match(hot, new RegExp(`${PLANTED}\\\\x1b\\[2Jk{50,80}…`))

    const { code, stdout } = await kvctl('debug', 'bundle', '--file', 'all.tgz', '--profile', '1s')
    assert.deepEqual([code, stdout], [0, 'wrote all.tgz with 27 files\n'])
    assert.equal(statSync(join(cluster.directory, 'all.tgz')).mode & 0o777, 0o600)
    const files = unpacked('all.tgz')
    assert.match(files.get('slow.json')!, /"hidden": true/)
    assert.match(files.get('hot.json')!, /"hidden": true/)
    assert.match(files.get('nodes/2/config.json')!, /"nodeId": 2/)
    assert.match(files.get('nodes/3/log.jsonl')!, /certificate expires/)
    assert.match(files.get('nodes/3/cpu.cpuprofile.gz')!, /"callFrame"/)
    const start = Buffer.from(PLANTED).subarray(0, 12)
    const keyLine = readFileSync(certificates.files('node-127.0.0.1').key, 'utf8').split('\n')[2]!
    const secrets = [
      PLANTED,
      start.toString('hex'),
      start.toString('base64'),
      start.join(),
      keyLine,
    ]
    for (const [name, text] of files) {
      const dense = text.replace(/\s/g, '')
      assert.deepEqual(
        secrets.filter((secret) => dense.includes(secret)),
        [],
        name,
      )
    }
    const again = await kvctl('debug', 'bundle', '--file', 'all.tgz')
    assert.match(again.stderr, /cannot write the bundle: EEXIST/)
    assert.equal(unpacked('all.tgz').size, files.size)
  })

  it('doctor fails right after a node has died, and the bundle names what it lacks', async () => {
    await cluster.node(3).kill()
    const doctor = await kvctl('doctor')
    assert.equal(doctor.code, EXIT_UNHEALTHY)
    assert.match(doctor.stdout, /error +node 3 at \S+ is not responding/)
    const { code, stdout } = await kvctl('debug', 'bundle', '--file', 'two.tgz')
    assert.equal(code, 0)
    assert.match(stdout, /missing nodes\/3\/config.json and 2 more: node 3 was unreachable/)
    assert.ok(unpacked('two.tgz').has('nodes/2/log.jsonl'), 'the live nodes are included')
  })

  it('the bundle says that the cluster is down, and has only its manifest', async () => {
    for (const id of [1, 2]) await cluster.node(id).kill()
    const { code, stderr } = await kvctl('debug', 'bundle', '--file', 'none.tgz')
    assert.equal(code, EXIT_UNAVAILABLE)
    assert.match(stderr, /the bundle has nothing from the cluster: no node responded/)
    const files = unpacked('none.tgz')
    assert.deepEqual([...files.keys()], ['manifest.json'])
    assert.match(files.get('manifest.json')!, /no node responded/)
  })
})
