/** Output layouts for planned replica moves and for problems that block a node's removal. */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Layout } from '../output/output.ts'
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
    { title: 'size', text: ({ bytes }) => formatBytes(bytes ?? 0), right: true },
  ],
  data: ({ shard, from, to, bytes, removes, token }) => ({
    shard,
    from,
    to,
    bytes,
    ...(removes ? { removes } : {}),
    ...(token ? { token } : {}),
  }),
  name: ({ shard }) => String(shard),
  empty: 'no replicas need to move',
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
