/** The compiled SDK under Bun and Deno, with and without TLS. */
import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Cluster } from '../e2e/harness/real-cluster.ts'
import { CertificateSandbox, DAY_MS } from '../security/support.ts'

const DIST = new URL('../../dist', import.meta.url).href
const RUNTIMES = {
  bun: ['--no-install'],
  deno: ['run', '-A', '--cached-only', '--no-lock', '--node-modules-dir=manual'],
}
const env = { ...process.env, DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1' }

/** The keepalive monitor closes a socket whose `bytesRead` does not rise. */
const PROGRAM = `
import { RingKv } from '${DIST}/client/index.js'
import { Socket } from 'node:net'
const sockets = []
const { connect } = Socket.prototype
Socket.prototype.connect = function (...all) {
  sockets.push(this)
  return connect.apply(this, all)
}
const { endpoints, tls } = JSON.parse(process.argv[2])
const kv = await RingKv.connect(endpoints, { tls, timeoutMs: 30_000 })
await kv.transact(async (tx) => tx.put('k', new Uint8Array(900_000)))
await kv.get('k')
const isCounted = sockets.some(({ bytesRead }) => bytesRead > 900_000)
// Frames are written in parts, also behind a full window. The caller reuses its buffer at once.
const sizes = [4096, 4097, 9, 16_000, 70_000, 900_000, 5000, 900_001, 1, 65_537]
const valueOf = (size) => Buffer.alloc(size, size + ' ')
const scratch = new Uint8Array(1 << 20)
const put = (size) => {
  scratch.set(valueOf(size))
  return kv.put('k' + size, scratch.subarray(0, size))
}
await Promise.all(sizes.map(put))
for (const socket of sockets) socket.destroy()
const entries = await Promise.all(sizes.map((size) => kv.get('k' + size)))
const damaged = sizes.filter((size, index) => !valueOf(size).equals(entries[index].value))
console.log(JSON.stringify({ isCounted, damaged }))
await kv.close()
`

for (const isSecure of [false, true]) {
  describe(`the SDK under other runtimes, ${isSecure ? 'with' : 'without'} TLS`, () => {
    const certificates = new CertificateSandbox()
    const client = certificates.files('client-admin')
    let cluster: Cluster

    before(async () => {
      await certificates.store().createAuthority('test', 3650 * DAY_MS)
      await certificates.store().create({ hosts: ['127.0.0.1'] }, 365 * DAY_MS)
      await certificates.store().create({ user: 'admin' }, 365 * DAY_MS)
      const tls = { node: certificates.files('node-127.0.0.1'), client }
      cluster = await Cluster.start({ nodes: 1, shards: 1, ...(isSecure && { tls }) })
    })

    after(async () => {
      await cluster.destroy()
      certificates.remove()
    })

    for (const [runtime, flags] of Object.entries(RUNTIMES)) {
      it(`${runtime} writes, reads, counts received bytes, reconnects and exits`, async function () {
        if (spawnSync(runtime, ['--version'], { env }).status !== 0) this.skip()
        const { directory: cwd, endpoints } = cluster
        writeFileSync(join(cwd, 'app.mjs'), PROGRAM)
        const args = [
          ...flags,
          'app.mjs',
          JSON.stringify({ endpoints, ...(isSecure && { tls: client }) }),
        ]
        const { stdout } = await promisify(execFile)(runtime, args, { cwd, env, timeout: 60_000 })
        assert.deepEqual(JSON.parse(stdout), { isCounted: true, damaged: [] })
      })
    }
  })
}
