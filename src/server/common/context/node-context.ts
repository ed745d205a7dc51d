/**
 * The dependencies that all subsystems of a node share. A subsystem receives this context and the
 * subsystems below it. It reaches those above it only through callbacks, which node/compose.ts
 * wires.
 */
import type { NodeId } from '../../../base/ids.ts'
import type { Meters } from '../../../metrics/meters.ts'
import type { NodeConfig } from '../../../config/config.ts'
import type { Transport } from '../../../net/peer/transport.ts'
import type { ApplyLimits } from '../../../shard/evaluation/apply-limits.ts'
import type { Engine } from '../../../storage/engine.ts'
import type { ClusterState } from '../cluster/cluster-state.ts'
import type { Pools } from '../../flow/memory/pools.ts'
import type { NodeEnvironment } from './environment.ts'
import type { NodeLoad } from '../../flow/signals/node-load.ts'
import { type Pacer } from '../../flow/scheduling/pacer.ts'
import type { Ticker } from './ticker.ts'
import type { ScheduledEngines } from '../../flow/scheduling/engine-threads.ts'
import type { WorkScheduler } from '../../flow/scheduling/work-scheduler.ts'
import type { NodeSignals } from '../../flow/signals/node-signals.ts'

export interface NodeContext extends NodeEnvironment {
  readonly self: NodeId
  readonly config: NodeConfig
  /** This node's cached copy of the cluster map. */
  readonly cluster: ClusterState
  /** The storage engine, with large values resolved on read. */
  readonly engine: Engine
  /** The storage engine, with rows as they are stored. */
  readonly rawEngine: Engine
  /** `engine` for everything but apply, whose reads never wait. */
  readonly engines: ScheduledEngines
  /** `rawEngine` for background work. */
  readonly rawBackgroundEngine: Engine
  readonly work: WorkScheduler
  readonly transport: Transport
  readonly meters: Meters
  readonly ticker: Ticker
  readonly signals: NodeSignals
  readonly load: NodeLoad
  readonly pools: Pools
  readonly pacer: Pacer
  /** Lowered while the `apply` pool is full. */
  readonly applyLimits: ApplyLimits
}
