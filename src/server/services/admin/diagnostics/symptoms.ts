/**
 * The Admin RPC that gathers the symptoms for `kvctl doctor`. Every node reports on itself. Only a
 * few observers report on their peers, which keeps the result linear in the size of the cluster.
 */
import type { NodeId } from '../../../../base/ids.ts'
import { addTo } from '../../../../base/maps.ts'
import type { wire } from '../../../../net/wire/protobuf.ts'
import type { Node } from '../../../node/node.ts'
import type { Inspector } from './inspector.ts'

type Symptom = wire.Symptom.$Properties

const OBSERVERS = 5

export async function listSymptoms(
  node: Node,
  _request: wire.ListSymptomsRequest,
  inspector: Inspector,
): Promise<wire.ListSymptomsResponse.$Properties> {
  const nodes = inspector.nodes()
  const live = nodes.filter((id) => id === node.self || node.peers.isLive(id))
  const observers = new Set(live.slice(0, OBSERVERS))
  const responded: NodeId[] = []
  const symptoms: Symptom[] = []
  const ofPeers = new Map<string, Symptom[]>()
  const missing = await inspector.query(
    nodes,
    'symptoms',
    (id) => ({ ofPeers: observers.has(id) }),
    (part, from) => {
      if (observers.has(from)) responded.push(from)
      for (const symptom of part.symptoms ?? []) {
        const id = `${symptom.kind}/${symptom.node}`
        const detail = inspector.maySeeClients ? (symptom.detail ?? '') : ''
        if (symptom.node === from) symptoms.push(inspector.guarded({ ...symptom, detail }))
        else addTo(ofPeers, id, symptom)
      }
    },
  )
  for (const reports of ofPeers.values()) symptoms.push(...agreed(reports, responded))
  symptoms.sort((a, b) => (a.node ?? 0) - (b.node ?? 0))
  return { symptoms, now: Math.round(node.peers.time.wallMicros()), missing }
}

/**
 * The earliest of the reports about one symptom of one node. Flapping needs a second observer if
 * there is one, because a single observer may have a bad link of its own.
 */
function agreed(reports: Symptom[], observers: readonly NodeId[]): Symptom[] {
  const [first] = reports.sort((a, b) => (a.since ?? 0) - (b.since ?? 0)) as [Symptom]
  const others = observers.filter((id) => id !== first.node).length
  return first.kind === 'flapping' && reports.length < Math.min(2, others) ? [] : [first]
}
