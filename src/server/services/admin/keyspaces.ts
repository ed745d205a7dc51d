/**
 * The Admin RPCs for keyspaces. Every change is proposed to placement, which validates it. The
 * response waits briefly until the change has reached this node, so that the caller's next request
 * here sees it. A rename or a drop also waits for the shards (name-changes.ts).
 */
import { invalid } from '../../../base/errors.ts'
import { keyspaceId, type KeyspaceId } from '../../../base/ids.ts'
import type { PartitionRule } from '../../../model/token.ts'
import { decodePolicy, encodePolicy } from '../../../net/wire/policy-codec.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import type { ClusterReports } from '../../../net/peer/transport.ts'
import { unknownKeyspace } from '../../../net/wire/request-context.ts'
import type { PlacementCommand } from '../../../placement/commands/command.ts'
import {
  DEFAULT_KEYSPACE_SPEC,
  type Keyspace,
  type KeyspaceSpec,
} from '../../../placement/state/keyspaces.ts'
import { clampedReport, type ReportedUse } from '../../../shard/state/usage.ts'
import type { Node } from '../../node/node.ts'
import { completeNameChange } from './name-changes.ts'
import { encodePartition } from '../../../net/wire/partition-codec.ts'
import { formerHolders } from '../../../placement/map/name-history.ts'
import { lacksShards } from './awaited-reports.ts'
import { expectReply, PROPAGATION_TIMEOUT_MS } from './propose.ts'

type Info = wire.KeyspaceInfo.$Properties

export async function listKeyspaces(node: Node): Promise<Info[]> {
  const reports = await node.membership.placement.reports()
  const totals = totalsOf(reports)
  const usageUnknown = lacksShards(node, reports)
  return node.cluster.view
    .keyspaces()
    .map((keyspace) => ({ ...keyspaceInfo(keyspace), ...totals.get(keyspace.id), usageUnknown }))
}

/** @throws RingKvError KEYSPACE_UNKNOWN */
export async function showKeyspace(
  node: Node,
  { name }: wire.ShowKeyspaceRequest,
): Promise<wire.ShowKeyspaceResponse.$Properties> {
  const keyspace = node.cluster.view.keyspaceNamed(name)
  if (keyspace === undefined) throw unknownKeyspace(node.cluster, name)
  const reports = await node.membership.placement.reports()
  const shards = reports.shards.flatMap(({ shard, usage }) =>
    usage
      .filter((use) => use.keyspace === keyspace.id)
      .map((use) => ({ shard, ...clampedReport(use) })),
  )
  shards.sort((a, b) => a.shard - b.shard)
  const written = reports.growth.find((each) => each.keyspace === keyspace.id)
  return {
    keyspace: {
      ...infoWithUsage(node, keyspace, reports),
      formerHolders: formerHolders(node.cluster.view).get(name) ?? [],
      recordsFormerHolders: true,
      writtenBytes: written?.bytes ?? 0,
      writtenSeconds: written?.seconds ?? 0,
    },
    shards,
  }
}

function infoWithUsage(node: Node, keyspace: Keyspace, reports: ClusterReports): Info {
  const totals = totalsOf(reports).get(keyspace.id)
  return { ...keyspaceInfo(keyspace), ...totals, usageUnknown: lacksShards(node, reports) }
}

/** Each keyspace's key and byte counts, summed over all shards. */
function totalsOf({ shards }: ClusterReports): Map<KeyspaceId, Omit<ReportedUse, 'keyspace'>> {
  const totals = new Map<
    KeyspaceId,
    { keys: number; bytes: number; historyBytes: number; receiptBytes: number }
  >()
  for (const { keyspace, keys, bytes, historyBytes, receiptBytes } of shards.flatMap(
    ({ usage }) => usage,
  )) {
    const total = totals.get(keyspace) ?? { keys: 0, bytes: 0, historyBytes: 0, receiptBytes: 0 }
    total.keys += keys
    total.bytes += bytes
    total.historyBytes += historyBytes
    total.receiptBytes += receiptBytes
    totals.set(keyspace, total)
  }
  for (const [keyspace, total] of totals) totals.set(keyspace, clampedReport(total))
  return totals
}

/** @throws RingKvError ALREADY_EXISTS, INVALID_ARGUMENT */
export async function createKeyspace(
  node: Node,
  request: wire.CreateKeyspaceRequest,
): Promise<Info> {
  const { keyspace, existed } = await change(node, {
    kind: 'create-keyspace',
    at: node.clock.now(),
    name: request.name,
    ...requestedRules(request),
  })
  const { view } = node.cluster
  await node.membership.placement.waitForMap(
    () => view.keyspace(keyspace.id) !== undefined,
    PROPAGATION_TIMEOUT_MS,
  )
  if (!existed) return { ...keyspaceInfo(keyspace), existed }
  return { ...infoWithUsage(node, keyspace, await node.membership.placement.reports()), existed }
}

/** @throws RingKvError KEYSPACE_UNKNOWN, INVALID_ARGUMENT */
export async function alterKeyspace(node: Node, request: wire.AlterKeyspaceRequest): Promise<Info> {
  const { keyspace } = await change(node, {
    kind: 'alter-keyspace',
    at: node.clock.now(),
    name: request.name,
    id: keyspaceId(request.id),
    policy: decodePolicy(request.policy),
    retentionMs: request.retentionMs ?? undefined,
    quotaBytes: request.quotaBytes ?? undefined,
  })
  const text = JSON.stringify(keyspace)
  const isApplied = () => JSON.stringify(node.cluster.view.keyspace(keyspace.id)) === text
  await node.membership.placement.waitForMap(isApplied, PROPAGATION_TIMEOUT_MS)
  return infoWithUsage(node, keyspace, await node.membership.placement.reports())
}

/** @throws RingKvError KEYSPACE_UNKNOWN, INVALID_ARGUMENT */
export async function dropKeyspace(node: Node, request: wire.DropKeyspaceRequest): Promise<Info> {
  const { name } = request
  const { keyspace } = await change(node, {
    kind: 'drop-keyspace',
    at: node.clock.now(),
    name,
    id: keyspaceId(request.id),
  })
  const isInMap = (): boolean => node.cluster.view.isDropped(keyspace.id)
  const isFenced = await completeNameChange(node, isInMap, () => [keyspace.id])
  return { ...keyspaceInfo(keyspace), unfenced: !isFenced }
}

/** @throws RingKvError KEYSPACE_UNKNOWN, ALREADY_EXISTS, INVALID_ARGUMENT */
export async function renameKeyspace(
  node: Node,
  { name, id, newName }: wire.RenameKeyspaceRequest,
): Promise<Info> {
  const { keyspace } = await change(node, {
    kind: 'rename-keyspace',
    at: node.clock.now(),
    name,
    id: keyspaceId(id),
    newName,
  })
  const { view } = node.cluster
  const isInMap = (): boolean =>
    view.keyspace(keyspace.id)?.name === newName || view.isDropped(keyspace.id)
  const isFenced = await completeNameChange(node, isInMap, () => [keyspace.id])
  return { ...keyspaceInfo(keyspace), unfenced: !isFenced }
}

async function change(
  node: Node,
  command: PlacementCommand,
): Promise<{ readonly keyspace: Keyspace; readonly existed: boolean }> {
  const reply = await node.membership.placement.propose(command)
  expectReply(reply, 'keyspace')
  return reply
}

function keyspaceInfo(keyspace: Keyspace): Info {
  const { id, name, partition, policy, retentionMs, quotaBytes, fullBytes, createdAt } = keyspace
  return {
    id,
    name,
    partition: encodePartition(partition),
    policy: encodePolicy(policy),
    retentionMs,
    quotaBytes,
    full: fullBytes > 0,
    createdAt,
  }
}

/** The rules of a new keyspace, with defaults for those that the request omits. */
export function requestedRules(
  request: wire.CreateKeyspaceRequest | wire.BeginImportRequest,
): Omit<KeyspaceSpec, 'name'> {
  return {
    partition: decodePartition(request.partition),
    policy: decodePolicy(request.policy) ?? DEFAULT_KEYSPACE_SPEC.policy,
    retentionMs: request.retentionMs || DEFAULT_KEYSPACE_SPEC.retentionMs,
    quotaBytes: request.quotaBytes,
  }
}

/** @throws RingKvError INVALID_ARGUMENT for a kind of rule that this server does not know */
function decodePartition(rule: wire.PartitionRule.$Properties | null | undefined): PartitionRule {
  const { KIND_ALL, KIND_FIRST, KIND_KEY } = wire.PartitionRule.Kind
  const kind = rule?.kind ?? KIND_KEY
  switch (kind) {
    case KIND_KEY:
      return { kind: 'key' }
    case KIND_FIRST:
      return { kind: 'first', parts: rule?.parts ?? 0, separator: rule?.separator ?? '' }
    case KIND_ALL:
      return { kind: 'all' }
    default:
      throw invalid(`unknown partition rule ${kind as number}`)
  }
}
