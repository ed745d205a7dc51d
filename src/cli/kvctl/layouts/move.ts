/** Output layouts for planned replica moves and for problems that block a node's removal. */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Layout } from '../output/output.ts'
import { formatDeviation } from '../../../syntax/deviation.ts'
import { formatBytes } from '../../../syntax/units.ts'

/** `address` names a target that has yet to join, and so has no id. */
export type Move = wire.PlannedMove.$Properties & { readonly address?: string }

export const MOVES: Layout<Move> = {
  columns: [
    {
      title: 'shard',
      text: (move) => `${move.token ? 'part of ' : ''}${shardText(move)}`,
      right: true,
    },
    {
      title: 'from node',
      text: ({ from, removes }) => (from ? String(from) : removes ? 'any' : ''),
      right: true,
    },
    {
      title: 'to node',
      text: ({ to, removes, address = 'any' }) => (to ? String(to) : removes ? 'removed' : address),
      right: true,
    },
    {
      title: 'size',
      text: ({ bytes, running }) => `${running ? 'running, ' : ''}${formatBytes(bytes ?? 0)}`,
      right: true,
    },
  ],
  data: ({ shard, from, to, bytes, removes, token, running }) => ({
    shard,
    from,
    to,
    bytes,
    ...(removes ? { removes } : {}),
    ...(token ? { token } : {}),
    ...(running ? { running } : {}),
  }),
  name: ({ shard }) => String(shard),
  empty: 'no replicas need to move',
}

export const PLANNED_NODES: Layout<wire.PlannedNode.$Properties> = {
  columns: [
    { title: 'node', text: ({ node }) => (node ? String(node) : 'new'), right: true },
    { title: 'data before', text: (it) => heldText(it.bytesBefore, it.shareBefore), right: true },
    { title: 'data after', text: (it) => heldText(it.bytesAfter, it.shareAfter), right: true },
  ],
  data: ({ node, bytesBefore, shareBefore, bytesAfter, shareAfter }) => {
    return { node, bytesBefore, shareBefore, bytesAfter, shareAfter }
  },
  name: ({ node }) => String(node),
  empty: '',
}

/** For example `12 MiB (+4%)`. */
function heldText(bytes?: number | null, share?: number | null): string {
  const deviation = formatDeviation(bytes ?? 0, share ?? 0)
  return `${formatBytes(bytes ?? 0)}${deviation && ` (${deviation})`}`
}

export const REMOVAL_PROBLEMS: Layout<wire.RemovalProblem.$Properties> = {
  columns: [
    { title: 'shard', text: shardText, right: true },
    { title: 'reason', text: ({ code }) => REASONS[code ?? ''] ?? code ?? '' },
    { title: 'domain', text: ({ domain }) => domain ?? '' },
  ],
  data: ({ shard, code, domain }) => ({ shard, code, domain }),
  name: ({ shard }) => String(shard),
  empty: 'no blocking problems',
}

const REASONS: Readonly<Record<string, string>> = {
  NO_QUORUM: 'would lose its quorum',
  NO_TARGET: 'no node can take the replica',
}

function shardText({ shard }: { readonly shard?: number | null }): string {
  return shard ? String(shard) : 'placement group'
}

/** The line of a plan that gives the number of shards in the cluster. */
export function shardCountText(before: number, after: number): string {
  const warning = after > before ? '; splits are permanent, because shards never merge' : ''
  return `shards: ${before} before, ${after} after${warning}`
}
