/** Sends the reads and commands of exports and imports to shards, as promises. */
import { assert } from '../../base/assert.ts'
import { RingKvError } from '../../base/errors.ts'
import type { Command } from '../../shard/messages/command.ts'
import type { CommandReply, ExportRead, ReadReply } from '../../shard/messages/request.ts'
import type { ScanPage, ScanRead } from '../../shard/reads/scan.ts'
import type { RoutedRequest, RoutedResult } from '../routing/routed-request.ts'
import type { ShardRouter } from '../routing/shard-router.ts'

export type ExportReply = Extract<ReadReply, { kind: 'export' }>

/** The calls of one Admin request, which share its deadline. */
export class ShardCalls {
  private readonly router: ShardRouter
  private readonly deadlineMs: number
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

  /** @throws RingKvError */
  async read(read: ExportRead): Promise<ExportReply> {
    const result = await this.send({ token: read.from.token, command: undefined, read })
    assert(result.kind === 'read' && result.reply.kind === 'export', 'an export got another reply')
    return result.reply
  }

  /** @throws RingKvError */
  async scan(token: number, read: ScanRead): Promise<ScanPage> {
    const result = await this.send({ token, command: undefined, read })
    assert(result.kind === 'read' && result.reply.kind === 'page', 'a scan got another reply')
    return result.reply
  }

  /**
   * Resolves to undefined if `isSingleShard` has become false because of a split. The command may
   * have been applied even then.
   * @throws RingKvError
   */
  async apply(
    token: number,
    command: Command,
    isSingleShard: () => boolean,
  ): Promise<CommandReply | undefined> {
    const result = await this.send({ token, command, read: undefined, isSingleShard })
    if (result.kind !== 'reply') return undefined
    if (result.reply.kind !== 'rejected') return result.reply
    const { code, message } = result.reply.rejection
    throw new RingKvError(code, message)
  }

  private send(
    request: Pick<RoutedRequest, 'token' | 'command' | 'read' | 'isSingleShard'>,
  ): Promise<Exclude<RoutedResult, { kind: 'failed' }>> {
    return new Promise((resolve, reject) => {
      this.router.send({
        ...request,
        deadlineMs: this.deadlineMs,
        resent: false,
        isCommitStep: false,
        done: (result) => {
          if (result.kind !== 'failed') resolve(result)
          else reject(errorOf(result))
        },
      })
    })
  }
}

/** A request starts no further page after this time, in milliseconds. */
const WORK_MS_MAX = 1000

function errorOf({ code, message, retryAfterMs }: Extract<RoutedResult, { kind: 'failed' }>) {
  // These commands are idempotent and have no operation id to resolve.
  const text = message.replace('resolve its operation id', 'repeat it')
  return new RingKvError(code, text, { retryAfterMs })
}
