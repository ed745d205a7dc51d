import assert from 'node:assert/strict'
import { isScrapable, scrapeTargets } from '../../src/deploy/cluster/scrape-targets.ts'
import { readTopology } from '../../src/deploy/topology/read.ts'
import { topologyOf } from './support.ts'

describe('the scrape targets of a topology', () => {
  it('are the HTTP ports of all nodes, with the labels that Prometheus accepts', () => {
    const text = `
cluster: {name: test, version: 1.0.0, httpOn: address, replicas: 1}
hosts:
  - {address: "fd00::1", labels: {zone: a, power-feed: b}, nodes: [{data: /a}, {data: /b}]}`
    const labels = { cluster: 'test', host: 'fd00::1', zone: 'a' }
    assert.deepEqual(JSON.parse(JSON.stringify(scrapeTargets(readTopology(text, 'c.yaml')))), [
      { targets: ['[fd00::1]:7500'], labels: { ...labels, instance: '[fd00::1]:7400' } },
      { targets: ['[fd00::1]:7501'], labels: { ...labels, instance: '[fd00::1]:7401' } },
    ])
  })

  it('on loopback can be scraped one host at a time only', () => {
    const topology = topologyOf(['a', 'b', 'c'])
    const oneHost = { ...topology, hosts: topology.hosts.slice(1, 2) }
    const exposed = topologyOf(['a', 'b', 'c'], ', httpOn: address')
    assert.deepEqual([topology, oneHost, exposed].map(isScrapable), [false, true, true])
    assert.deepEqual(scrapeTargets(oneHost)[0]?.targets, ['127.0.0.1:7500'])
  })
})
