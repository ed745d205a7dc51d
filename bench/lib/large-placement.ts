/** Placement at its design scale: 100,000 shards on 999 nodes, before the last one joins. */
import { nodeId, timestamp } from '../../src/base/ids.ts'
import type { PlacementCommand } from '../../src/placement/commands/command.ts'
import { PlacementMachine } from '../../src/placement/machine.ts'

export const NODES = 1000
export const SHARDS = 100_000
export const REPLICAS = 3
const ZONES = 20
/** A multiple of `ZONES`, so that every host is in one zone. */
export const HOSTS = 60
export const AT = timestamp(1_000_000)

export const memberOf = (id: number) => ({
  id: nodeId(id),
  addresses: { rpc: `10.0.${id >> 8}.${id & 255}:7400`, http: '' },
  labels: { zone: `zone-${id % ZONES}`, host: `host-${id % HOSTS}` },
  capacity: 1,
  version: '0.1.0',
})

let index = 0
export const machine = new PlacementMachine()
export function send(command: PlacementCommand): void {
  const { reply } = machine.apply(++index, command)
  if (reply.kind === 'error') throw new Error(reply.message)
}

const members = Array.from({ length: NODES - 1 }, (_, at) => memberOf(at + 1))
send({
  kind: 'bootstrap',
  at: AT,
  clusterId: 'large',
  replicas: REPLICAS,
  // Stays within the limit on initial shards; splits create the rest.
  initialShards: SHARDS / 2,
  settings: {},
  members,
})
send({ kind: 'create-initial-shards' })
for (const parent of [...machine.view.shards.descriptors()]) {
  const { range, epoch } = parent
  const token = Math.floor((range.start + range.end) / 2)
  const request = { kind: 'split', token } as const
  const { reply } = machine.apply(++index, {
    kind: 'operator-add',
    at: AT,
    shard: parent.shard,
    request,
    reason: 'size',
    timeoutMs: 0,
  })
  if (reply.kind !== 'operator' || reply.operator.action.kind !== 'split') {
    throw new Error(JSON.stringify(reply))
  }
  const next = { ...epoch, range: epoch.range + 1 }
  const child = reply.operator.action.child
  send({
    kind: 'update-descriptor',
    descriptors: [
      { ...parent, epoch: next, range: { start: range.start, end: token } },
      { ...parent, epoch: next, range: { start: token, end: range.end }, shard: child },
    ],
  })
  send({
    kind: 'operator-cancel',
    at: AT,
    operator: reply.operator.id,
    reason: 'benchmark finished',
  })
}
