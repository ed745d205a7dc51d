import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { decodeText } from '../../src/base/text-encoding.ts'
import { resolveConfig, settingsOfFile } from '../../src/config/load.ts'
import { withVersion } from '../../src/deploy/topology/edit.ts'
import { readTopology } from '../../src/deploy/topology/read.ts'
import { profileProblem } from '../../src/placement/state/nodes.ts'
import { ENCODINGS } from '../text-variants.ts'

const BASE = 'nodeId: 1\nmembers: [1=127.0.0.1:7401]\ninsecure: true\n'
const TOPOLOGY = readFileSync(new URL('../../deploy/cluster.example.yaml', import.meta.url), 'utf8')

describe('configuration file encodings and spellings', () => {
  let directory: string
  before(() => (directory = mkdtempSync(join(tmpdir(), 'ringkv-config-'))))
  after(() => rmSync(directory, { recursive: true }))

  function readBytes(bytes: Buffer) {
    const file = join(directory, 'node.yaml')
    writeFileSync(file, bytes)
    return resolveConfig(settingsOfFile(file))
  }
  const read = (lines: string) => readBytes(Buffer.from(`${BASE}replicas: 1\n${lines}\n`))

  for (const [name, encode] of Object.entries(ENCODINGS)) {
    it(`are read the same in ${name}`, () => {
      const text = `${BASE}replicas: 1\n# Größe\ndata: /srv/dätén\n`
      assert.deepEqual(readBytes(encode(text)), read('data: /srv/dätén'))
      const edited = withVersion(decodeText(encode(TOPOLOGY), 'it'), '9.9.9')
      const { hosts, cluster } = readTopology(edited, 'cluster.yaml')
      assert.deepEqual(hosts, readTopology(TOPOLOGY, 'cluster.yaml').hosts)
      assert.equal(cluster.version, '9.9.9')
    })
  }

  it('are refused in another encoding than UTF-8', () => {
    for (const bytes of [
      Buffer.from(`${BASE}data: /srv/dätén`, 'latin1'),
      Buffer.from(`\ufeff${BASE}`, 'utf16le'),
    ])
      assert.throws(() => readBytes(bytes), /node\.yaml: it is not UTF-8 text; save it as UTF-8/)
  })

  it('expand ~ in paths', () => {
    const { data, logFile } = read('data: ~/ringkv\nlogFile: ~/kvd.log')
    assert.deepEqual([data, logFile], [join(homedir(), 'ringkv'), join(homedir(), 'kvd.log')])
    assert.throws(() => read('data: ~ada/ringkv'), /use an absolute path/)
  })

  it('may have spaces in lists and any letter case in words', () => {
    const config = read('data: d\nlabels: zone = a, rack=7\nlogLevel: WARN\nauditRequired: No')
    assert.deepEqual(config.labels, { zone: 'a', rack: '7' })
    assert.deepEqual([config.logLevel, config.auditRequired], ['warn', false])
    assert.deepEqual(read('data: d\njoin: a:1, b:2').join, ['a:1', 'b:2'])
  })

  it('are rejected where a value would be misread', () => {
    for (const replicas of ['true', '""', '[1]', 'null']) {
      const text = `${BASE}data: d\nreplicas: ${replicas}`
      assert.throws(() => readBytes(Buffer.from(text)), /replicas: expected a whole number/)
    }
    assert.throws(() => read('data: d\ncapacity: true'), /capacity: expected a number/)
    assert.throws(() => read('data: d\nlabels: {rack: 07}'), /quotation marks/)
    assert.throws(() => read('data: d\nlabels: {zone: }'), /the label is empty/)
    assert.throws(() => read('data: d\nlabels: zone=a rack=7'), /separate labels with commas/)
    assert.throws(() => read('data: d\nlabels: zone=a,zone=b'), /appears twice/)
    assert.throws(() => read('data: d\nclusterId: my cluster'), /without spaces/)
  })

  const topologyWith = (hosts: readonly string[], cluster = '') =>
    readTopology(
      `cluster: {name: a, version: 0.4.0${cluster}}\nhosts:\n${hosts.map((host) => `- {${host}}\n`).join('')}`,
      'cluster.yaml',
    )

  it('may repeat an anchor for many hosts, and name an alias without one', () => {
    const others = Array.from({ length: 200 }, (_, index) => `address: h${index}, nodes: *n`)
    assert.equal(topologyWith(['address: a, nodes: &n [{data: /d}]', ...others]).hosts.length, 201)
    assert.throws(() => read('data: *x'), /node\.yaml:5:7: no anchor &x/)
    assert.throws(() => topologyWith(['address: *x']), /cluster\.yaml:3:13: no anchor &x/)
  })

  it('may quote the numbers of a topology', () => {
    const host = 'address: a, nodes: [{data: /d, port: "7410", capacity: "1.5"}]'
    const { port, capacity } = topologyWith([host], ', replicas: "1"').hosts[0]!.nodes[0]!
    assert.deepEqual([port, capacity], [7410, 1.5])
    assert.throws(() => topologyWith([host], ', replicas: true'), /expected a whole number/)
  })

  it('treat host names as case-insensitive', () => {
    const hosts = ['db1', 'DB1', 'db2'].map((name) => `address: ${name}, nodes: [{data: /d}]`)
    assert.throws(() => topologyWith(hosts), /DB1 appears twice/)
  })

  it('are accepted exactly when placement registers the node', () => {
    const many = (count: number) =>
      Object.fromEntries(Array.from({ length: count }, (_, index) => [`l${index}`, 'x']))
    const profiles = [
      ...[0.0009, 0.001, 1000, 1001].map((capacity) => ({ capacity, labels: {} })),
      ...[0, 1, 256, 257].map((length) => ({ capacity: 1, labels: { rack: 'x'.repeat(length) } })),
      ...[256, 257].map((length) => ({ capacity: 1, labels: { ['x'.repeat(length)]: 'a' } })),
      ...[64, 65].map((count) => ({ capacity: 1, labels: many(count) })),
    ]
    for (const { capacity, labels } of profiles) {
      const check = () => read(`data: d\ncapacity: ${capacity}\nlabels: ${JSON.stringify(labels)}`)
      const addresses = { rpc: 'a:1', http: '' }
      if (profileProblem({ addresses, version: '', capacity, labels }) === undefined) check()
      else assert.throws(check, /capacity|labels/)
    }
  })
})
