/** Real SDK clients for a rig cluster, identified by actor name. */
import { SeededRandom } from '../../../src/base/random.ts'
import type { RingKvError } from '../../../src/base/errors.ts'
import type { Client } from '../../../src/client/api/client.ts'
import type { Conflict } from '../../../src/client/wire/conflicts.ts'
import { isConflict } from '../../../src/client/wire/errors.ts'
import { ClientFactory } from '../../sim/world.ts'
import type { RigCluster } from './rig-cluster.ts'

export class RigSdk {
  private readonly cluster: RigCluster
  private readonly factory: ClientFactory

  constructor(cluster: RigCluster, seed = 3) {
    this.cluster = cluster
    this.factory = new ClientFactory(cluster, new SeededRandom(seed))
  }

  connect(actor: string): Promise<Client> {
    return this.cluster.waitFor(this.dial(actor))
  }

  /** Like `connect`, but the caller advances simulated time. */
  async dial(actor: string): Promise<Client> {
    return (await this.factory.create(actor)).client
  }

  /** Asserts that the write is rejected, and returns its conflicts. */
  async conflictsOf(write: Promise<unknown>): Promise<readonly Conflict[]> {
    const error = await this.errorOf(write)
    if (!isConflict(error)) throw error
    return error.details.conflicts
  }

  async errorOf(call: Promise<unknown>): Promise<RingKvError> {
    const settled = call.then(
      () => undefined,
      (error: unknown) => error as RingKvError,
    )
    const error = await this.cluster.waitFor(settled)
    if (error === undefined) throw new Error('the call was not rejected')
    return error
  }
}
