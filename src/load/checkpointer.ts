/** Makes a load resumable: writes its checkpoints, and waits for the puts of an earlier run. */
import { setTimeout } from 'node:timers/promises'
import { messageOf } from '../base/message-of.ts'
import { ERROR_TABLE } from '../base/errors.ts'
import { CliError } from '../base/exit.ts'
import { wallMs } from '../base/real-time.ts'
import type { RingKvClient } from '../client/index.ts'
import type { InputOptions, LoadInput } from './input.ts'
import type { LoadCheckpoint, LoadState } from './load-checkpoint.ts'
import { resolveOutcome, type Loader } from './loader.ts'

const CHECKPOINT_MS = 1000
/** Maximum wait for the puts of a killed load. After this time their operation ids have expired. */
const WAIT_MS_MAX = 600_000

export class Checkpointer {
  /** Whether running the same command again resumes this load. */
  isResumable: boolean
  /** Whether an earlier run of this load rejected lines. */
  hadBadLines = false
  private readonly loader: Loader
  private readonly checkpoint: LoadCheckpoint | undefined
  private readonly timeoutMs: number
  private readonly warn: (text: string) => void

  constructor(
    loader: Loader,
    checkpoint: LoadCheckpoint | undefined,
    timeoutMs: number,
    warn: (text: string) => void,
  ) {
    this.loader = loader
    this.checkpoint = checkpoint
    this.timeoutMs = timeoutMs
    this.warn = warn
    this.isResumable = checkpoint !== undefined
  }

  async run(records: LoadInput['records']): Promise<void> {
    // A put sent before the next checkpoint may be in flight until it times out.
    const save = (): void => this.save(Math.ceil(wallMs()) + 2 * CHECKPOINT_MS + this.timeoutMs)
    // Checkpoint before the first put, so that the next run detects a load that was killed early.
    save()
    const timer = setInterval(save, CHECKPOINT_MS)
    await this.loader.run(records).finally(() => clearInterval(timer))
  }

  /**
   * Call when the load has ended and no put is in flight.
   * @param mustStartOver whether the next run must see the earlier rows, to stop at the same one
   */
  ended(mustStartOver: boolean): void {
    this.save(0, mustStartOver ? 0 : this.loader.doneThrough)
  }

  private save(untilMs: number, line = this.loader.doneThrough): void {
    if (!this.isResumable) return
    const { unresolved } = this.loader
    const hadBadLines = this.hadBadLines || this.loader.counts.bad > 0
    try {
      this.checkpoint!.save({ line, hadBadLines, unresolved, untilMs })
    } catch (error) {
      this.isResumable = false
      const why = messageOf(error)
      this.warn(`cannot save a checkpoint next to the input file: ${why}`)
    }
  }
}

/** Waits until no put of an earlier load can be applied, since it could overwrite a newer row. */
export async function resolveEarlierWrites(
  kv: RingKvClient,
  { unresolved, untilMs }: LoadState,
  onWait: (waitMs: number) => void,
): Promise<void> {
  const waitMs = Math.min(untilMs - wallMs(), WAIT_MS_MAX)
  if (waitMs > 0) {
    onWait(waitMs)
    await setTimeout(waitMs)
  }
  for (const operation of unresolved) {
    if ((await resolveOutcome(kv, operation)) !== 'unknown') continue
    throw new CliError(
      ERROR_TABLE.OUTCOME_UNKNOWN.exit,
      'the outcome of a write from an earlier load is still unknown; run the same command again later',
    )
  }
}

/** Identifies the destination. It includes the parsing options, since they change the rows. */
export function targetOf(
  endpoints: readonly string[],
  kv: RingKvClient,
  flags: InputOptions,
): string {
  const { keyColumn, valueColumn, delimiter, int, bytes, json, quotes, ignoreColumn } = flags
  const { format, wholeRow, document, headerLine, decimal, dateOrder, missing } = flags
  const parsing = { keyColumn, valueColumn, delimiter, int, bytes, json, quotes, ignoreColumn }
  const reading = JSON.stringify({
    ...parsing,
    ...(format === 'consul' && { consul: true }),
    ...((format === 'map' || format === 'etcd') && { format }),
    wholeRow,
    numberRows: flags.numberRows,
    append: flags.append,
    document,
    prefix: flags.target?.prefix,
    headerLine,
    decimal,
    dateOrder,
    missing,
    textColumn: flags.textColumn,
    accept: flags.accept,
  })
  const place = `${[...endpoints].sort().join(',')}/${kv.core.defaults.keyspace}`
  return reading === '{}' ? place : `${place} ${reading}`
}
