/** Runs the nginx configuration of docs/operations/deploy.md in front of a real node. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { RingKv } from '../../src/client/index.ts'
import { LoneNode } from '../e2e/harness/lone-node.ts'
import { freePorts } from '../e2e/harness/ports.ts'

function configuration(proxy: string, node: string): string {
  const page = readFileSync(new URL('../../docs/operations/deploy.md', import.meta.url), 'utf8')
  const server = /```nginx\n([^`]+)```/.exec(page)![1]!
  assert(server.includes('listen 10.0.0.1:7400') && server.includes('grpc://127.0.0.1:7500'))
  const modules = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
  return `daemon off; master_process off; pid nginx.pid; error_log stderr; events {}
    http {
      access_log off; ${modules.map((name) => `${name}_temp_path temp;`).join(' ')}
      ${server.replace('127.0.0.1:7500', node).replace('10.0.0.1:7400', proxy)}
    }`
}

describe('the nginx configuration of the manual', () => {
  it('passes a transaction beyond the default body limit', async function () {
    if (spawnSync('nginx', ['-v']).status !== 0) this.skip()
    const node = await LoneNode.prepare()
    const proxy = `127.0.0.1:${(await freePorts(1))[0]!}`
    writeFileSync(node.path('nginx.conf'), configuration(proxy, node.address))
    const nginx = spawn('nginx', ['-e', 'stderr', '-p', node.directory, '-c', 'nginx.conf'], {
      stdio: 'ignore',
    })
    const exited = once(nginx, 'exit')
    try {
      node.start('', ['--advertise', proxy, '--members', `1=${proxy}`])
      await node.ready()
      const kv = await RingKv.connect([proxy], { timeoutMs: 30_000 })
      try {
        const value = 'x'.repeat(700_000)
        await kv.transact(async (tx) => {
          assert.equal(await tx.get('a'), undefined)
          for (const key of 'abc') tx.put(key, value)
        })
        for (const key of 'abc') assert((await kv.get(key))?.value === value)
      } finally {
        await kv.close()
      }
    } finally {
      nginx.kill()
      await exited
      await node.destroy()
    }
  })
})
