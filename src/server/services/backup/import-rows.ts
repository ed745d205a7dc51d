/**
 * Serves `ImportRows`: validates a block, groups its rows by shard, and proposes them in parallel.
 */
import { RingKvError } from '../../../base/errors.ts'
import { keyspaceId, token, type Token } from '../../../base/ids.ts'
import { isCompanion, ownerOf } from '../../../model/receipts.ts'
import { tokenOf } from '../../../model/token.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'
import type { Keyspace } from '../../../placement/state/keyspaces.ts'
import { RowCursor } from '../../../versions/row-block.ts'
import type { ClusterState } from '../../common/cluster/cluster-state.ts'
import { checkBlock } from './check-block.ts'
import { checkFormat, notInMap } from './export-rows.ts'
import type { ShardCalls } from './shard-calls.ts'

export type HiddenKeyspace = Keyspace & Required<Pick<Keyspace, 'hidden'>>

/** The rows of one command. Their tokens are in [`least`, `greatest`]. */
interface Group {
  readonly rows: Buffer[]
  bytes: number
  least: Token
  greatest: Token
}

/** A command takes no more rows at this size or count, which keeps each apply step short. */
const COMMAND_BYTES = 512 << 10
const COMMAND_ROWS = 2048

/**
 * A companion is hidden with its owner, and has its rules.
 * @throws RingKvError KEYSPACE_UNKNOWN, NO_QUORUM, or CONFLICT for a visible keyspace
 */
export function hiddenKeyspace(view: ClusterView, id: number): HiddenKeyspace {
  const owner = ownerOf(keyspaceId(id))
  const keyspace = view.keyspace(owner)
  if (keyspace?.hidden !== undefined) return { ...keyspace, id } as HiddenKeyspace
  if (keyspace === undefined && !view.isDropped(owner)) throw notInMap(id)
  throw keyspace === undefined
    ? new RingKvError('KEYSPACE_UNKNOWN', `there is no hidden keyspace ${id}`)
    : new RingKvError(
        'CONFLICT',
        `keyspace ${id} is not hidden: it is visible as "${keyspace.name}"`,
      )
}

/** @throws RingKvError the errors of `checkBlock` and `hiddenKeyspace`, and routing errors */
export async function importRows(
  { view }: ClusterState,
  calls: ShardCalls,
  { format, keyspace: id, block }: wire.ImportRowsRequest,
): Promise<void> {
  checkFormat(format)
  const keyspace = hiddenKeyspace(view, id)
  checkBlock(block, keyspace.hidden.asOf, isCompanion(keyspace.id))
  await distribute(view, calls, keyspace, block)
}

async function distribute(
  view: ClusterView,
  calls: ShardCalls,
  keyspace: HiddenKeyspace,
  block: Uint8Array,
): Promise<void> {
  const { shards } = view
  const { id, hidden } = keyspace
  await Promise.all(
    groupsOf(view, keyspace, block).map(async ({ rows, bytes, least, greatest }) => {
      const part = Buffer.concat(rows, bytes)
      const command = { kind: 'import', keyspace: id, asOf: hidden.asOf, block: part } as const
      const isSingleShard = (): boolean => shards.slotOf(least) === shards.slotOf(greatest)
      const reply = await calls.apply(least, command, isSingleShard)
      if (reply === undefined) await distribute(view, calls, keyspace, part)
    }),
  )
}

function groupsOf(
  { shards }: ClusterView,
  { id, partition }: Keyspace,
  block: Uint8Array,
): Group[] {
  const groups: Group[] = []
  const open = new Map<number, Group>()
  for (const cursor = new RowCursor(block); cursor.next();) {
    const at = tokenOf(id, cursor.key, partition)
    const slot = shards.slotOf(at)
    let group = open.get(slot)
    if (group === undefined || group.bytes >= COMMAND_BYTES || group.rows.length >= COMMAND_ROWS) {
      group = { rows: [], bytes: 0, least: at, greatest: at }
      open.set(slot, group)
      groups.push(group)
    }
    group.rows.push(cursor.row)
    group.bytes += cursor.end - cursor.start
    group.least = token(Math.min(group.least, at))
    group.greatest = token(Math.max(group.greatest, at))
  }
  return groups
}
