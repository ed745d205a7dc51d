/** Applies cluster-wide commands: bootstrap, creation of the initial shards, and settings. */
import { hasRule } from '../state/version-rules.ts'
import { defaultSettingsAt, versionOfSetting } from '../state/older-settings.ts'
import { replicaId, shardId, TOKEN_END } from '../../base/ids.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import type { InitialMember, Command } from './command.ts'
import { enforcedRule } from '../state/enforced-rule.ts'
import { DEFAULT_KEYSPACE_SPEC } from '../state/keyspaces.ts'
import { newKeyspace } from './apply-keyspaces.ts'
import { initialVotersOf, initialGroup } from '../state/initial-group.ts'
import { mayHoldReplicas, profileOf, type NodeRecord } from '../state/nodes.ts'
import type { initialPlacement } from '../balance/initial-placement.ts'
import {
  lifetimeProblem,
  settingsProblem,
  splitSizeProblem,
  type Settings,
} from '../state/settings.ts'
import {
  DONE,
  reject,
  type ClusterRecord,
  type Outcome,
  type PlacementState,
} from '../state/placement-state.ts'

export function bootstrap(state: PlacementState, command: Command<'bootstrap'>): Outcome {
  const { at, clusterId, replicas, initialShards, members } = command
  if (state.cluster !== undefined) {
    return state.cluster.id === clusterId
      ? DONE
      : reject('ALREADY_EXISTS', `this is cluster ${state.cluster.id}, not ${clusterId}`)
  }
  const problem = settingsProblem(command.settings)
  if (problem !== undefined) return reject('INVALID_ARGUMENT', problem)
  const settings: Settings = {
    ...defaultSettingsAt(state.view.clusterVersion.number),
    ...command.settings,
  }
  const spec = {
    ...DEFAULT_KEYSPACE_SPEC,
    retentionMs: Math.max(DEFAULT_KEYSPACE_SPEC.retentionMs, settings.transactionLifetimeMs),
  }
  const ids = members.map(({ id }) => id).sort((a, b) => a - b)
  state.cluster = { id: clusterId, replicas, initialShards, members: ids, createdAt: at }
  state.next.node = ids.at(-1)! + 1
  const keyspace = newKeyspace(state, spec, at)
  const nodes = members.map((member) => initialNode(member, command.at))
  const initialVoters = initialVotersOf(members).map(({ id }) => id)
  const placement = initialGroup(clusterId, initialVoters)
  return { reply: { kind: 'done' }, changes: { settings, nodes, keyspaces: [keyspace], placement } }
}

/**
 * Divides the ring into equal ranges and places them on the registered nodes. A shard's first
 * replica is its intended leader.
 * @param place deterministic, so that every placement replica computes the same shards
 */
export function createInitialShards(
  state: PlacementState,
  cluster: ClusterRecord,
  place: typeof initialPlacement,
): Outcome {
  const { view } = state
  if (view.shards.size > 0) {
    const [first] = view.shards.descriptors()
    return {
      reply: { kind: 'shards', shards: view.shards.size, replicas: first!.replicas.length },
    }
  }
  const nodes = view.nodes().filter((node) => mayHoldReplicas(node))
  if (nodes.length === 0) return reject('NOT_FOUND', 'no node is available for the initial shards')
  const { initialShards } = cluster
  const starts = Array.from({ length: initialShards }, (_, index) =>
    Math.floor((index * TOKEN_END) / initialShards),
  )
  const rule = enforcedRule(view, cluster.replicas)
  const known = hasRule(view.clusterVersion, 'avoidsSharedMachines')
    ? nodes
    : nodes.map(({ id, labels, capacity }) => ({ id, labels, capacity }))
  const placement = place(starts, known, cluster.replicas, rule)
  const first = state.next.shard
  const descriptors = placement.map((preferred, index): Descriptor => ({
    shard: shardId(first + index),
    range: { start: starts[index]!, end: starts[index + 1] ?? TOKEN_END },
    epoch: { config: 1, range: 1 },
    replicas: preferred.map((node, position) => ({
      replica: replicaId(position + 1),
      node,
      role: 'voter',
    })),
    incarnation: cluster.id,
    nextReplica: preferred.length + 1,
    settled: true,
  }))
  state.cluster = cluster
  state.next.shard = first + initialShards
  const replicas = placement[0]!.length
  return { reply: { kind: 'shards', shards: initialShards, replicas }, changes: { descriptors } }
}

export function setSettings(state: PlacementState, command: Command<'set-settings'>): Outcome {
  const { number } = state.view.clusterVersion
  const unknown = Object.keys(command.changes).find((name) => versionOfSetting(name) > number)
  if (unknown !== undefined) return reject('INVALID_ARGUMENT', `there is no setting ${unknown}`)
  const problem = settingsProblem(command.changes)
  if (problem !== undefined) return reject('INVALID_ARGUMENT', problem)
  const settings: Settings = { ...state.view.settings, ...command.changes }
  const conflict = lifetimeProblem(settings, state.view.keyspaces()) ?? splitSizeProblem(settings)
  if (conflict !== undefined) return reject('INVALID_ARGUMENT', conflict)
  const names = Object.keys(settings) as (keyof Settings)[]
  return names.every((name) => settings[name] === state.view.settings[name])
    ? DONE
    : { reply: { kind: 'done' }, changes: { settings } }
}

function initialNode(member: InitialMember, at: NodeRecord['registeredAt']): NodeRecord {
  return {
    id: member.id,
    identity: '',
    ...profileOf(member),
    liveness: 'up',
    intent: 'member',
    boot: { counter: 0, id: '' },
    registeredAt: at,
  }
}
