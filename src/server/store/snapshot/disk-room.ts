/**
 * The disk space that incoming snapshots may use. A snapshot is stored beside the rows that it
 * replaces, so it needs its whole size. Concurrent transfers reserve what they have yet to write.
 */
import type { ShardId } from '../../../base/ids.ts'
import { NO_ROOM_NOTE } from '../../../placement/scheduler/waiting.ts'

export interface DiskRoomOptions {
  readonly freeBytes: () => number
  /** The setting `diskReserve`. */
  readonly reserveBytes: number
  /** The reserve, if it has grown beyond the setting. */
  readonly grownReserveBytes?: () => number | undefined
  /** Whether the local replica of the shard is a learner. */
  readonly isLearner: (shard: ShardId) => boolean
}

export class DiskRoom {
  private readonly options: DiskRoomOptions
  private readonly reserved = new Map<ShardId, number>()

  constructor(options: DiskRoomOptions) {
    this.options = options
  }

  /**
   * The bytes available to a snapshot of the shard. A learner leaves the disk reserve free. A voter
   * leaves half of the setting, because its shard may need it for a quorum, even to delete data.
   */
  bytesFor(shard: ShardId): number {
    const { freeBytes, reserveBytes, grownReserveBytes, isLearner } = this.options
    let free = freeBytes()
    for (const [other, bytes] of this.reserved) if (other !== shard) free -= bytes
    const kept = isLearner(shard)
      ? (grownReserveBytes?.() ?? reserveBytes)
      : Math.min(reserveBytes, free) / 2
    return Math.max(0, Math.floor(free - kept))
  }

  /** Records how many more bytes the shard's transfer is expected to write. */
  reserve(shard: ShardId, bytes: number): void {
    if (bytes > 0) this.reserved.set(shard, bytes)
    else this.reserved.delete(shard)
  }

  /** Whether the disk is about to fill, and deleting `writtenBytes` would restore its reserve. */
  isExhaustedBy(writtenBytes: number): boolean {
    const { freeBytes, reserveBytes } = this.options
    return freeBytes() < reserveBytes / 2 && writtenBytes > reserveBytes
  }
}

export function noRoomText(neededBytes: number, roomBytes: number): string {
  const mib = (bytes: number, round: (value: number) => number): string =>
    `${round(bytes / 2 ** 20)} MiB`
  return `${NO_ROOM_NOTE} ${mib(neededBytes, Math.ceil)}, and the replica's disk has room for ${mib(roomBytes, Math.floor)}`
}
