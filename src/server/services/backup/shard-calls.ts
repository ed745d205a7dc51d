/** Sends the reads and commands of exports and imports to shards, as promises. */
import { RingKvError } from '../../../base/errors.ts'
import type { Refusal } from '../../../flow/limits.ts'
import type { CommandOf } from '../../../shard/messages/command.ts'
import type { CommandReply, ExportRead, Read, ReadReply } from '../../../shard/messages/request.ts'
import type { ScanPage, ScanRead } from '../../../shard/reads/scan.ts'
import type { WaitingPool } from '../../flow/memory/pool.ts'
import type { ShardRouter } from '../../common/routing/shard-router.ts'
import type { ResultOf, RoutingError } from '../../common/routing/replies.ts'

export type ExportReply = Extract<ReadReply, { kind: 'export' }>

/** The calls of one Admin request, which share its deadline. */
export class ShardCalls {
  readonly deadlineMs: number
  private readonly router: ShardRouter
  private readonly halfTimeMs: number

  constructor(router: ShardRouter, timeoutMs: number) {
    const nowMs = router.options.clock.monotonicMs()
    this.router = router
    this.deadlineMs = nowMs + timeoutMs
    this.halfTimeMs = nowMs + Math.min(timeoutMs / 2, WORK_MS_MAX)
  }

  /** Whether there is time for another page before the request must respond. */
  get hasTime(): boolean {
    return this.router.options.clock.monotonicMs() < this.halfTimeMs
  }

  /** Resolves once this request holds `bytes` of the pool, or is refused. */
  hold(pool: WaitingPool, bytes: number): Promise<Refusal | undefined> {
    return new Promise((resolve) => {
      const done = (refusal?: Refusal): void => {
        if (refusal === undefined) pool.hold(this, bytes)
        resolve(refusal)
      }
      if (pool.hasRoom) done()
      else pool.wait({ call: this, done })
    })
  }

  /** @throws RingKvError */
  async read(read: ExportRead): Promise<ExportReply> {
    return orThrow(await this.send(read.from.token, read))
  }

  /** @throws RingKvError */
  async scan(token: number, read: ScanRead): Promise<ScanPage> {
    return orThrow(await this.send(token, read))
  }

  /**
   * Resolves to undefined if `isSingleShard` has become false because of a split. The command may
   * have been applied even then.
   * @throws RingKvError
   */
  async apply(
    token: number,
    command: CommandOf<'import' | 'finish-import'>,
    isSingleShard: () => boolean,
  ): Promise<CommandReply | undefined> {
    const result = await new Promise<ResultOf<typeof command.kind> | undefined>((resolve) => {
      const span = { isSingleShard, onSplit: () => resolve(undefined) }
      this.router.propose(token, command, this.deadlineMs, resolve, { span })
    })
    const reply = orThrow(result)
    if (reply?.kind !== 'rejected') return reply
    throw new RingKvError(reply.rejection.code, reply.rejection.message)
  }

  private send<Kind extends Read['kind']>(token: number, read: Read & { readonly kind: Kind }) {
    return new Promise<ResultOf<Kind>>((resolve) => {
      this.router.read<Kind>(token, read, this.deadlineMs, resolve)
    })
  }
}

/** A request starts no further page after this time, in milliseconds. */
const WORK_MS_MAX = 1000

function orThrow<Reply>(result: Reply | RoutingError): Reply {
  if (!(result instanceof RingKvError)) return result
  // These commands are idempotent and have no operation id to resolve.
  const text = result.message.replace('resolve its operation id', 'repeat it')
  throw new RingKvError(result.code, text, { retryAfterMs: 0, ...result.details })
}
