/**
 * Installs a snapshot as its replica's state once its record in the Raft log, the snapshot mark, is
 * durable. The acknowledgments of later log writes are deferred until the installation has
 * finished.
 *
 * Acknowledgments must be delivered in write order. Installing a snapshot takes longer than writing
 * the entries after it. If those were acknowledged first, the Raft core would drop them from its
 * unstable log while it still believes that the stable log ends at the snapshot.
 */
import { assert } from '../../../base/assert.ts'
import type { Message, Snapshot } from '../../../raft/messages.ts'
import type { ApplyPump } from './apply-pump.ts'
import type { DrivenGroup } from './driven-group.ts'
import type { ReplicaOwner } from './replica-owner.ts'

export interface SnapshotInstallerOptions {
  readonly owner: () => ReplicaOwner
  readonly fatal: (error: unknown) => void
}

export class SnapshotInstaller {
  private readonly options: SnapshotInstallerOptions
  private readonly pump: ApplyPump
  private readonly inProgress = new Set<Promise<void>>()

  constructor(options: SnapshotInstallerOptions, pump: ApplyPump) {
    this.options = options
    this.pump = pump
  }

  /** Delivers the responses to a durable write now, or after the installation in progress. */
  deliverInOrder(group: DrivenGroup, responses: readonly Message[]): void {
    if (group.behindSnapshot === undefined) group.deliver(responses)
    else group.behindSnapshot.push(...responses)
  }

  /** Installs the snapshot, then delivers the responses. */
  install(group: DrivenGroup, snapshot: Snapshot, responses: readonly Message[]): void {
    assert(
      group.behindSnapshot === undefined,
      'a snapshot is already being installed for this group',
    )
    const deferred: Message[] = []
    group.behindSnapshot = deferred
    const install = async (): Promise<void> => {
      // Concurrent engine writes are unordered, so the old state's last write must complete first.
      await this.pump.caughtUp()
      group.replica = await this.options.owner().installSnapshot(group.replica, snapshot)
      this.pump.resume(group)
      group.behindSnapshot = undefined
      group.deliver([...responses, ...deferred])
    }
    const installation = install()
      .catch(this.options.fatal)
      .finally(() => this.inProgress.delete(installation))
    this.inProgress.add(installation)
  }

  /** Resolves when the installations in progress have finished. */
  finished(): Promise<unknown> {
    return Promise.all(this.inProgress)
  }
}
