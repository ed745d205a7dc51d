import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { RigCluster } from '../cluster/rig/rig-cluster.ts'
import { kvdProgram } from './harness/program.ts'

describe('kvd --print-config -o json', () => {
  function initialShards(nodes: number, ...flags: string[]): unknown {
    const members = Array.from({ length: nodes }, (_, at) => `${at + 1}=127.0.0.1:${7401 + at}`)
    const node = ['--insecure', '--data', 'unused', '--node-id', '1', '--members', members.join()]
    const args = [kvdProgram(), '--print-config', '-o', 'json', ...node, ...flags]
    const text = execFileSync(process.execPath, args, { encoding: 'utf8' })
    return (JSON.parse(text) as Record<string, unknown>)['initialShards']
  }

  it('has the number of shards with which a cluster of its members starts', async () => {
    for (const nodes of [3, 4]) {
      const { shards } = await RigCluster.started({ nodes, settings: { initialShards: 'default' } })
      assert.deepEqual(initialShards(nodes), { value: shards.length, from: 'default' })
    }
    const given = { value: 7, from: '--initial-shards' }
    assert.deepEqual(initialShards(3, '--initial-shards', '7'), given)
  })
})

describe('kvd --check', () => {
  it('warns of a requestsMax above memory, and still succeeds', () => {
    const check = (requestsMax: string) => {
      const flags = ['--insecure', '--data', 'unused', '--memory', '512MiB', '--requests-max']
      const args = [kvdProgram(), '--check', ...flags, requestsMax]
      const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
      assert.equal(status, 0, stderr)
      return stderr
    }
    assert.match(check('1GiB'), /^warning: requestsMax \(1GiB\) is above memory \(512MiB\)/)
    assert.equal(check('512MiB'), '')
  })
})
