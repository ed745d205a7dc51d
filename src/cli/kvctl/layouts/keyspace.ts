/** Output layouts for keyspaces. */
import { decodePartitionRule } from '../../../client/dispatch/routes.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { POLICIES } from '../../../versions/version.ts'
import type { Layout, Output } from '../output/output.ts'
import { formatTimestamp } from '../../../syntax/times.ts'
import { formatBytes, formatSeconds } from '../../../syntax/units.ts'

export type Keyspace = wire.KeyspaceInfo.$Properties

export const KEYSPACES: Layout<Keyspace> = {
  columns: [
    { title: 'keyspace', text: ({ name }) => name ?? '' },
    { title: 'partition', text: partitionText },
    { title: 'policy', text: policyText },
    { title: 'retention', text: retentionText },
    { title: 'keys', text: (row) => ifKnown(row, String(row.keys ?? 0)), right: true },
    { title: 'size', text: (row) => ifKnown(row, formatBytes(row.bytes ?? 0)), right: true },
    { title: 'quota', text: quotaText, right: true },
    { title: 'history', text: (row) => ifKnown(row, historyText(row)), right: true, wide: true },
    { title: 'receipts', text: (row) => ifKnown(row, receiptsText(row)), right: true, wide: true },
    { title: 'id', text: ({ id }) => String(id), right: true, wide: true },
  ],
  data: keyspaceData,
  name: ({ name }) => name ?? '',
  empty: 'no keyspaces',
}

const SHARDS_OF_KEYSPACE: Layout<wire.KeyspaceShard.$Properties> = {
  columns: [
    { title: 'shard', text: ({ shard }) => String(shard), right: true },
    { title: 'keys', text: ({ keys }) => String(keys ?? 0), right: true },
    { title: 'size', text: ({ bytes }) => formatBytes(bytes ?? 0), right: true },
    { title: 'history', text: historyText, right: true },
    { title: 'receipts', text: receiptsText, right: true },
  ],
  data: shardData,
  name: ({ shard }) => String(shard),
  empty: 'the keyspace is empty',
}

export function printKeyspace(
  output: Output,
  { keyspace: found, shards }: wire.ShowKeyspaceResponse.$Properties,
): void {
  const keyspace = found!
  if (output.structured) {
    const { writtenBytes = 0, writtenSeconds = 0 } = keyspace
    const written = { writtenBytes, writtenSeconds }
    output.data({ ...keyspaceData(keyspace), ...written, shards: (shards ?? []).map(shardData) })
  } else if (output.format === 'name') output.line(keyspace.name ?? '')
  else {
    output.fields([
      ['keyspace', `${keyspace.name ?? ''} (id ${keyspace.id ?? 0})`],
      ['created', formatTimestamp(keyspace.createdAt ?? 0)],
      ['partition', partitionText(keyspace)],
      ['policy', policyText(keyspace)],
      ['retention', retentionText(keyspace)],
      ['keys', ifKnown(keyspace, String(keyspace.keys ?? 0))],
      ['size', ifKnown(keyspace, `${formatBytes(keyspace.bytes ?? 0)} of keys and values`)],
      ['history', ifKnown(keyspace, historyText(keyspace))],
      ['receipts', ifKnown(keyspace, receiptsText(keyspace))],
      ['growth', ifKnown(keyspace, growthText(keyspace))],
      ['quota', quotaText(keyspace)],
    ])
    const empty = keyspace.usageUnknown === true ? 'the usage is unknown' : SHARDS_OF_KEYSPACE.empty
    if (output.format === 'wide') output.list({ ...SHARDS_OF_KEYSPACE, empty, rows: shards ?? [] })
  }
}

function ifKnown({ usageUnknown }: Keyspace, text: string): string {
  return usageUnknown === true ? '?' : text
}

function partitionText(keyspace: Keyspace): string {
  const rule = decodePartitionRule(keyspace.partition)
  if (rule.kind !== 'first') return rule.kind
  return rule.separator === ':' ? `first:${rule.parts}` : `first:${rule.parts}:${rule.separator}`
}

function policyText(keyspace: Keyspace): string {
  return POLICIES[(keyspace.policy ?? 0) - 1] ?? 'auto'
}

function retentionText({ retentionMs }: Keyspace): string {
  return formatSeconds((retentionMs ?? 0) / 1000)
}

function quotaText({ quotaBytes, full }: Keyspace): string {
  if ((quotaBytes ?? 0) === 0) return 'none'
  return `${formatBytes(quotaBytes!)}${full === true ? ' (full)' : ''}`
}

function historyText({ historyBytes }: { historyBytes?: number | null }): string {
  return formatBytes(historyBytes ?? 0)
}

function receiptsText({ receiptBytes }: { receiptBytes?: number | null }): string {
  return formatBytes(receiptBytes ?? 0)
}

const DAY_SECONDS = 86_400
/** Minimum measurement period from which daily growth is extrapolated. */
const MEASURED_SECONDS_MIN = 60

function growthText({ writtenBytes, writtenSeconds }: Keyspace): string {
  const [bytes, seconds] = [writtenBytes ?? 0, writtenSeconds ?? 0]
  if (bytes === 0) return 'no recent writes'
  if (seconds < MEASURED_SECONDS_MIN) return 'not yet known; try again in a minute'
  const aDay = Math.round((bytes / seconds) * DAY_SECONDS)
  return `${formatBytes(aDay)} per day, based on the last ${formatSeconds(seconds)}`
}

function shardData(shard: wire.KeyspaceShard.$Properties): object {
  return {
    shard: shard.shard,
    keys: shard.keys ?? 0,
    bytes: shard.bytes ?? 0,
    historyBytes: shard.historyBytes ?? 0,
    receiptBytes: shard.receiptBytes ?? 0,
  }
}

function keyspaceData(keyspace: Keyspace): object {
  return {
    id: keyspace.id,
    name: keyspace.name,
    partition: partitionText(keyspace),
    policy: policyText(keyspace),
    retentionMs: keyspace.retentionMs,
    quotaBytes: keyspace.quotaBytes ?? 0,
    full: keyspace.full ?? false,
    createdAt: keyspace.createdAt ?? 0,
    keys: keyspace.keys ?? 0,
    bytes: keyspace.bytes ?? 0,
    historyBytes: keyspace.historyBytes ?? 0,
    receiptBytes: keyspace.receiptBytes ?? 0,
    ...(keyspace.usageUnknown === true ? { usageUnknown: true } : {}),
    ...(keyspace.existed === true ? { existed: true } : {}),
  }
}
