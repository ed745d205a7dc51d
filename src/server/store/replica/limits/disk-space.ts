/**
 * Admission control by free disk space. A node whose data disk has less free space than the reserve
 * gives up leadership wherever another node can lead, and rejects writes that add data. The reserve
 * is for in-flight writes, for deletes, for what the node must write as a follower, and for the
 * compactions that return the space.
 */
import type { RecordedCommand, TransactOperation } from '../../../../shard/messages/command.ts'
import { rejected, type CallRejection } from '../../../common/calls/calls.ts'
import type { ReplicaContext } from '../replica-context.ts'

/** Hysteresis: a disk is healthy again with this fraction of `diskReserve` above its reserve. */
const RECOVERY_SHARE = 0.25

/** Tracks the free space on this node's data disk. */
export class DiskSpace {
  private readonly reserveBytes: number
  private short = false
  private freeBytes = Infinity

  /** @param reserveBytes the setting `diskReserve` */
  constructor(reserveBytes: number) {
    this.reserveBytes = reserveBytes
  }

  /** @param neededBytes the reserve, which may have grown beyond the setting */
  update(freeBytes: number, neededBytes: number): void {
    this.freeBytes = freeBytes
    if (freeBytes < neededBytes) this.short = true
    else if (freeBytes >= neededBytes + this.reserveBytes * RECOVERY_SHARE) this.short = false
  }

  /** Whether free space has fallen below the reserve and has not recovered yet. */
  get isShort(): boolean {
    return this.short
  }

  /**
   * Whether less than half of `diskReserve` is left. Even retries of writes that may be logged are
   * rejected then.
   */
  get isNearlyOut(): boolean {
    return this.freeBytes < this.reserveBytes / 2
  }
}

/**
 * Whether the command can only read or remove data, whichever branch runs. Each participant of a
 * transaction judges its own part, and one rejection aborts them all.
 */
export function onlyRemoves(command: RecordedCommand): boolean {
  switch (command.kind) {
    case 'write':
      return addsNothing(command.write)
    case 'transact':
      return command.then.every(addsNothing) && command.otherwise.every(addsNothing)
    case 'prepare':
      return command.writes.every(addsNothing)
    case 'delete-range':
      return true
  }
}

function addsNothing({ op }: TransactOperation): boolean {
  return op === 'delete' || op === 'pop' || op === 'remove' || op === 'get'
}

/**
 * The rejection for a write that adds data, or undefined if it is admitted. A leader with enough
 * space also rejects it unless a majority of voters has enough, because every entry would otherwise
 * consume some voter's reserve.
 */
export function diskRejection(replica: ReplicaContext): CallRejection | undefined {
  const { self, conditions } = replica.environment
  if (!conditions.isAnyDiskShort) return undefined
  const { voters } = replica.raft.confState
  const voterNodes = voters.map((voter) => replica.nodeOf(voter))
  const withSpace = voterNodes.filter((node) => node === undefined || !conditions.isDiskShort(node))
  const isShort = conditions.isDiskShort(self)
  if (withSpace.length > voters.length / 2) {
    if (!isShort) return undefined
    const others = voterNodes.filter((node) => node !== undefined && node !== self)
    if (others.some((node) => conditions.mayLead(node!, 'slowness'))) {
      return rejected(
        'NOT_LEADER',
        "the leader's disk is nearly full: leadership is moving to another node",
      )
    }
  }
  const subject = isShort ? "the leader's disk is" : 'the disks of most replicas are'
  return rejected(
    'DISK_FULL',
    `${subject} nearly full: free space or add nodes; reads and deletes still work`,
    { retryAfterMs: 1000 },
  )
}
