/** Topologies with a `backup` section. */
import { stringify } from 'yaml'
import { readTopology } from '../../src/deploy/topology/read.ts'
import type { Topology } from '../../src/deploy/topology/topology.ts'

export const KEY = '5a'.repeat(32)
export const ON_S3 = { repository: 's3://bucket/prod', credentialsFile: 'env', keyFile: 'key' }

/** By default, host `a` backs up to a directory. */
export function withBackup(changes: object = {}, addresses = ['a', 'b', 'c']): Topology {
  const file = {
    cluster: { name: 'test', version: '1.0.0' },
    hosts: addresses.map((address) => ({ address, nodes: [{ data: '/srv/data' }] })),
    backup: { host: 'a', repository: '/backups', ...changes },
  }
  return readTopology(stringify(file), 'cluster.yaml')
}
