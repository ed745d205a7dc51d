/**
 * Times the stages of one Raft entry on its leader, for the calls in it. The leader writes its log
 * and replicates in parallel. `log_write` is the time until its own write is durable, and
 * `replication` the rest until the entry is committed, so that the stages add up.
 */
import { replicaTimes, WRITE_STAGES, type Stage } from '../../../base/request-timing.ts'
import { isRecorded } from '../../../shard/commands/index.ts'
import type { CommandCall } from '../../common/calls/calls.ts'
import type { ReplicaEnvironment } from './environment.ts'

type Environment = Pick<ReplicaEnvironment, 'monotonic' | 'meters'>

export class EntryStages {
  private readonly calls: readonly CommandCall[]
  private readonly environment: Environment
  private stage: Stage = 'log_write'

  /** Call when the entry is proposed. */
  constructor(calls: readonly CommandCall[], environment: Environment) {
    this.calls = calls
    this.environment = environment
    this.enter('log_write')
  }

  /** The followers alone can commit an entry before the leader's write is durable. */
  reached(state: 'durable' | 'committed'): void {
    if (state === 'committed' && this.stage !== 'apply') this.enter('apply')
    else if (this.stage === 'log_write') this.enter('replication')
  }

  /**
   * Adds one of the calls to the stage histograms. The position varies with the entry's index,
   * because the first call has waited longest.
   */
  applied(index: number): void {
    const { marks, command } = this.calls[index % this.calls.length]!
    if (marks === undefined || !isRecorded(command)) return
    const { monotonic, meters } = this.environment
    const { stageMs } = replicaTimes(marks, 0, monotonic.monotonicMs())
    for (const [i, stage] of WRITE_STAGES.entries()) meters.writeStages[stage].observe(stageMs[i]!)
  }

  private enter(stage: Stage): void {
    this.stage = stage
    const mark = { stage, atMs: this.environment.monotonic.monotonicMs() }
    for (const { marks } of this.calls) marks?.push(mark)
  }
}
