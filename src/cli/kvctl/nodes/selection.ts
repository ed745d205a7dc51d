/** Selects the nodes that a command acts on: by id, or by their `host` label. */
import { quoted } from '../../../base/printable.ts'
import { CliError, EXIT_NOT_FOUND, usageError } from '../../../base/exit.ts'
import type { CliSession } from '../common/session.ts'
import { hostOf } from '../layouts/host.ts'
import { byId, type Node } from '../layouts/node.ts'
import { parseCount } from '../../../syntax/units.ts'

export interface HostFlag {
  readonly host?: string
}

export const HOST_OPTION = ['--host <name>', 'select all nodes with this host label'] as const

/** Returns the given ids, or those of the host's nodes. Exactly one of the two must be given. */
export async function selectNodes(
  session: CliSession,
  ids: readonly string[],
  { host }: HostFlag,
): Promise<number[]> {
  if ((host === undefined) === (ids.length === 0)) {
    throw usageError('specify either a node id or --host')
  }
  if (host === undefined) return [...new Set(ids.map((id) => parseCount(id, 'the node id')))]
  const nodes = nodesOn(host, await session.admin().list('nodes'))
  const present = nodes.filter(({ intent }) => intent !== 'removed')
  // A host whose nodes were all removed behaves like a removed node.
  return (present.length > 0 ? present : nodes).map(({ id }) => id ?? 0)
}

/** Throws a `CliError` with `EXIT_NOT_FOUND` if the host has no nodes. */
export function nodesOn(host: string, nodes: readonly Node[]): Node[] {
  if (host === '') throw usageError('--host is empty')
  const found = nodes.filter((node) => hostOf(node) === host).sort(byId)
  if (found.length > 0) return found
  throw new CliError(
    EXIT_NOT_FOUND,
    `no node has the host label ${quoted(host)}; see "kvctl node list --by-host"`,
  )
}

/** For example `node 4` or `nodes 4, 5`. */
export function idsText(ids: readonly number[]): string {
  return `${ids.length === 1 ? 'node' : 'nodes'} ${ids.join(', ')}`
}
