/** Plans a cluster for tests: new, insecure, and on ports that the operating system chooses. */
import { randomBytes } from 'node:crypto'
import { severalShardsEach } from '../config/initial-shards.ts'
import { bootstrapFlags, nodeIn, type DevPlan } from './dev-plan.ts'
import { freePorts, HOST } from './ports.ts'

export async function planTestCluster(data: string, count: number): Promise<DevPlan> {
  const ports = await freePorts(3 * count)
  const clusterId = randomBytes(16).toString('hex')
  const endpoints = ports.slice(0, count).map((port) => `${HOST}:${port}`)
  // Even one node has several shards, so that tests meet ring order and two-phase commits.
  const bootstrap = { nodes: count, shards: severalShardsEach(1) }
  const founding = bootstrapFlags(clusterId, endpoints, bootstrap.shards)
  const nodes = endpoints.map((_, index) => {
    const membership = ['--node-id', String(index + 1), ...founding]
    const node = nodeIn(data, index + 1, ports[index]!, { membership, secure: false })
    const [http, api] = [ports[count + index]!, ports[2 * count + index]!]
    return { ...node, http: `${HOST}:${http}`, api: `${HOST}:${api}` }
  })
  return { clusterId, data, bootstrap, nodes, endpoints, action: 'bootstrap', tls: undefined }
}
