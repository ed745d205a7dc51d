/** Checks the systemd unit with systemd's own tools, if they are installed. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FATAL_EXIT_CODES } from '../../src/base/errors.ts'
import { configOf, unitOf } from '../../src/deploy/plan/node-files.ts'
import { readTopology } from '../../src/deploy/topology/read.ts'

const UNIT = readFileSync(new URL('../../deploy/host/ringkv@.service', import.meta.url), 'utf8')
const TOPOLOGY = readTopology(
  `cluster: {name: test, version: 1.0.0, replicas: 1}
defaults: {settings: {memory: 4GiB, auditFile: /var/log/ringkv/audit}}
hosts: [{address: a, nodes: [{data: /data, cores: 0-3}]}]
`,
  'cluster.yaml',
)
/** On a scale up to 10, which means no protection. */
const EXPOSURE_MOST = 2

function filesOf(node: string): { readonly unit: string; readonly config: string } {
  const text = `cluster: {name: test, version: 1.0.0, replicas: 1}\nhosts: [{address: a, nodes: [${node}]}]`
  const topology = readTopology(text, 'cluster.yaml')
  const only = topology.hosts[0]!.nodes[0]!
  return { unit: unitOf(topology, only), config: configOf(topology, only, { how: 'join' }) }
}

describe('the systemd unit', () => {
  it('does not restart after failures that a restart cannot fix', () => {
    const codes = /^RestartPreventExitStatus=(.*)$/m.exec(UNIT)![1]!.split(' ').map(Number)
    const restartable = ['data-directory-unusable', 'data-directory-locked', 'log-write-failed']
    restartable.push('engine-failed', 'address-in-use')
    const lasting = Object.entries(FATAL_EXIT_CODES).filter(([kind]) => !restartable.includes(kind))
    assert.deepEqual(
      codes,
      lasting.map(([, code]) => code),
    )
  })

  it('has the cores and the audit directory of the topology', () => {
    const own = unitOf(TOPOLOGY, TOPOLOGY.hosts[0]!.nodes[0]!)
    assert.match(own, /^ReadWritePaths=\/data -\/var\/log\/ringkv$/m)
    assert.match(own, /^CPUAffinity=0-3$/m)
  })

  it('has no memory limit, which would also limit the page cache', () => {
    assert.doesNotMatch(UNIT + unitOf(TOPOLOGY, TOPOLOGY.hosts[0]!.nodes[0]!), /^Memory/m)
  })

  it('exposes a data or audit directory that its sandbox would hide, and nothing else', () => {
    const home = filesOf('{data: /home/kv/data, settings: {auditFile: /var/tmp/kv/audit}}').unit
    assert.match(home, /^ProtectHome=tmpfs\nBindPaths=\/home\/kv\/data -\/var\/tmp\/kv$/m)
    assert.match(filesOf('{data: /root/data}').unit, /^BindPaths=\/root\/data$/m)
    assert.doesNotMatch(filesOf('{data: /homes/data}').unit, /ProtectHome|BindPaths/)
  })

  it('gives each secure node an audit log in a directory that systemd makes writable', () => {
    const { unit, config } = filesOf('{data: /data, port: 7411}')
    assert.match(config, /^auditFile: \/var\/log\/ringkv\/7411\/audit.log$/m)
    assert.match(unit, /^LogsDirectory=ringkv\/7411$/m)
    const disabled = filesOf('{data: /data, settings: {auditFile: ""}}')
    assert.match(disabled.config, /^auditFile: ""$/m)
    assert.doesNotMatch(disabled.unit, /LogsDirectory/)
  })

  it('is valid for systemd, and confines the node', function () {
    using temporary = mkdtempDisposableSync(join(tmpdir(), 'ringkv-unit-'))
    const folder = temporary.path
    const file = join(folder, 'ringkv@.service')
    // systemd checks that the program exists, and it is not installed here.
    writeFileSync(file, UNIT.replace(/^(ExecStart\w*=\+?)\S+/gm, '$1/bin/true'))
    mkdirSync(join(folder, 'ringkv@7400.service.d'))
    const own = unitOf(TOPOLOGY, TOPOLOGY.hosts[0]!.nodes[0]!)
    writeFileSync(join(folder, 'ringkv@7400.service.d', 'node.conf'), own)
    const analyze = (...args: readonly string[]) =>
      spawnSync('systemd-analyze', args, { encoding: 'utf8' })
    const verified = analyze('verify', join(folder, 'ringkv@7400.service'))
    if (verified.error !== undefined) this.skip()
    assert.equal(verified.status, 0, verified.stderr)
    assert.equal(verified.stderr, '')
    const { stdout } = analyze('security', '--offline=true', file)
    const exposure = Number(/exposure level.*: ([\d.]+)/.exec(stdout)?.[1])
    assert(exposure <= EXPOSURE_MOST, `exposure ${exposure}`)
  })
})
