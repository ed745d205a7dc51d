/**
 * `kvctl doctor` rules for what the nodes observe over time: space, hot keys, watches and flapping.
 */
import type { wire } from '../net/wire/protobuf.ts'
import { keyLabel } from './observed.ts'
import { counted } from '../syntax/counted.ts'
import { formatBytes, formatSeconds } from '../syntax/units.ts'
import {
  enumerated,
  finding,
  symptomsOf,
  type Cluster,
  type Details,
  type Finding,
} from './finding.ts'

type Symptom = wire.Symptom.$Properties

/**
 * Requests per second below which a hot key is only a note, since one leader serves them easily.
 */
const HOT_WARNING_RATE = 1_000

export function symptomFindings(cluster: Cluster): Finding[] {
  return [
    ...fillingDisks(cluster),
    ...symptomsOf(cluster, 'gc-lag').map(laggingCollection),
    ...symptomsOf(cluster, 'flapping').map(flappingNode),
    ...symptomsOf(cluster, 'hot-key').map(hotKey),
    ...symptomsOf(cluster, 'outcomes-full').map(fullOutcomeTable),
    ...symptomsOf(cluster, 'watch-stalled').map(stalledWatch),
    ...unexaminedNodes(cluster),
  ]
}

function warning(kind: string, { node, since }: Symptom, details: Details): Finding {
  return finding('warning', kind, { nodes: [node ?? 0], since, ...details })
}

function fillingDisks(cluster: Cluster): Finding[] {
  const full = (cluster.status.problems ?? []).filter(({ kind }) => kind === 'disk-full')
  return symptomsOf(cluster, 'disk-filling').flatMap((symptom) => {
    const { node, value, reference } = symptom
    if (full.some((problem) => problem.node === node)) return []
    const perMinute = formatBytes(Math.round((reference ?? 0) * 60))
    return warning('disk-filling', symptom, {
      problem: `the disk of node ${node ?? 0} will be full in about ${formatSeconds(value ?? 0)}: it loses ${perMinute} a minute`,
      impact:
        'The node then gives up its leaderships, and a shard with most replicas on full disks rejects writes.',
      advice:
        'Add disk space or nodes, or find what is growing: a keyspace, its history, or another program.',
      next: 'kvctl keyspace list -o wide',
    })
  })
}

function laggingCollection(symptom: Symptom): Finding {
  const [node, shard] = [symptom.node ?? 0, symptom.shard ?? 0]
  return warning('gc-lag', symptom, {
    shards: [shard],
    problem: `garbage collection on node ${node} is ${formatSeconds(symptom.value ?? 0)} behind, in shard ${shard}`,
    impact: 'Expired and overwritten data stays on its disk, and slows scans.',
    advice:
      'If the lag falls, a backlog is being worked off. Otherwise check that the shard and the placement group have leaders, that no transaction is stuck, and that the disk is not slow.',
    next: `kvctl shard show ${shard}`,
  })
}

function flappingNode(symptom: Symptom): Finding {
  const [node, minutes] = [symptom.node ?? 0, Math.round((symptom.reference ?? 0) / 60)]
  return warning('node-flapping', symptom, {
    problem: `node ${node} is flapping: it has restarted or stopped responding ${symptom.value ?? 0} times in the last ${minutes} minutes`,
    impact: 'Each time, its shards elect new leaders and requests stall.',
    advice: `Check its log for crashes, and its host for memory pressure and network faults. Meanwhile: "kvctl node drain ${node} --for 1h"`,
    next: `kvctl node show ${node} --watch`,
  })
}

function hotKey(symptom: Symptom): Finding {
  const { node, shard, key, value, reference } = symptom
  const share = Math.min(100, Math.round((100 * (value ?? 0)) / (reference || 1)))
  return finding((value ?? 0) < HOT_WARNING_RATE ? 'note' : 'warning', 'hot-key', {
    nodes: [node ?? 0],
    since: symptom.since,
    shards: [shard ?? 0],
    problem: `the key ${keyLabel(key)} in shard ${shard ?? 0} is hot: ${Math.round(value ?? 0)} requests a second, ${share}% of the load of node ${node ?? 0}`,
    impact: 'One leader serves a key, so neither splits nor more nodes can spread this load.',
    advice: 'Cache the key, read it with stale reads, or divide it into several keys.',
    next: 'kvctl hot',
  })
}

function fullOutcomeTable(symptom: Symptom): Finding {
  const { node, shard, value, reference } = symptom
  const more = reference ? `, as are those of ${counted(reference, 'other shard')} there` : ''
  return warning('outcomes-full', symptom, {
    shards: [shard ?? 0],
    problem: `the outcome table of shard ${shard ?? 0} on node ${node ?? 0} is full at ${formatBytes(value ?? 0)}${more}`,
    impact:
      'Clients with many unacknowledged writes get OVERLOADED until outcomes expire, usually in a minute.',
    advice:
      'Look for clients that crash, exit without close(), or send no low-water mark. Otherwise raise outcomesMax.',
    next: `kvctl shard show ${shard ?? 0}`,
  })
}

function stalledWatch(symptom: Symptom): Finding {
  const { node, key, value, detail } = symptom
  const isEverything = key?.hidden !== true && !key?.key?.length
  const what = isEverything ? `keyspace ${key?.keyspace ?? ''}` : keyLabel(key)
  const more =
    (value ?? 0) > 1 ? `, as have ${counted((value ?? 0) - 1, 'other watcher')} there` : ''
  return warning('watch-stalled', symptom, {
    problem: `a watcher of ${what}${detail ? ` (client ${detail})` : ''} on node ${node ?? 0} has stopped reading${more}`,
    impact:
      "It gets no changes, and cannot resume once it is further behind than the keyspace's retention.",
    advice: 'Find out why that client does not consume its events, or restart it.',
    next: 'kvctl keyspace list',
  })
}

function unexaminedNodes({ observed }: Cluster): Finding[] {
  const missing = (observed?.missing ?? []).filter(({ reason }) => reason !== 'unreachable')
  if (missing.length === 0) return []
  const nodes = missing.map(({ node }) => node ?? 0)
  return [
    finding('note', 'not-examined', {
      nodes,
      problem: `${enumerated('node', nodes)} could not be examined`,
      impact: 'A slow or filling disk, a hot key or a stalled watcher there would go unnoticed.',
      advice: 'The query took too long or failed. Try again, then check the logs.',
      next: 'kvctl node list -o wide',
    }),
  ]
}
