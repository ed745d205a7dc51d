/**
 * Turns the callbacks of the router and of wait queues into promises, for one deadline and scope.
 *
 * Every method starts its work before it returns. Each `await` is a point at which the cluster map,
 * a keyspace's name and the user's permissions may change.
 */
import { RingKvError } from '../../../base/errors.ts'
import type { Token } from '../../../base/ids.ts'
import type { Refusal } from '../../../flow/limits.ts'
import { callInScope, runInScope, type RequestScope } from '../../../flow/request-scope.ts'
import type { Command } from '../../../shard/messages/command.ts'
import type { Read } from '../../../shard/messages/request.ts'
import type { COMMAND_REPLIES, ReplyTo, ResultOf } from '../../common/routing/replies.ts'
import type { RouteOptions } from '../../common/routing/routed-request.ts'
import type { GatewayContext } from './context.ts'
import { isSingleShard } from './shard-fragments.ts'

export class ShardCaller {
  readonly context: GatewayContext
  /** In monotonic milliseconds. */
  deadlineMs: number
  /** Undefined = the work serves no request, and an exception in it ends the node. */
  scope: RequestScope | undefined

  constructor(context: GatewayContext, deadlineMs: number, scope?: RequestScope) {
    this.context = context
    this.deadlineMs = deadlineMs
    this.scope = scope
  }

  get remainingMs(): number {
    return Math.max(0, this.deadlineMs - this.context.nowMs)
  }

  read<Kind extends Read['kind']>(
    token: number,
    read: Read & { readonly kind: Kind },
  ): Promise<ReplyTo<Kind>> {
    return this.until((done) => this.context.router.read<Kind>(token, read, this.deadlineMs, done))
  }

  /**
   * Like `read(token, read).then(convert)`, but without a promise if the local cache has the rows.
   * The request then frees its memory before its session reads the next one.
   */
  readAndThen<T>(
    token: number,
    read: Read & { readonly kind: 'get' },
    convert: (reply: ReplyTo<'get'>) => T,
  ): T | Promise<T> {
    let cached: ResultOf<'get'> | undefined
    let done = (reply: ResultOf<'get'>): void => void (cached = reply)
    callInScope(this.scope, () =>
      this.context.router.read(token, read, this.deadlineMs, (reply) => done(reply)),
    )
    if (cached instanceof RingKvError) throw cached
    if (cached !== undefined) return convert(cached)
    return this.until<ReplyTo<'get'>>((settle) => (done = settle)).then(convert)
  }

  /** Reads the shard of these tokens. The result is undefined if a split has separated them. */
  readSpan<Kind extends Read['kind']>(
    tokens: readonly Token[],
    read: Read & { readonly kind: Kind },
  ): Promise<ReplyTo<Kind> | undefined> {
    const { context } = this
    return this.until((done) => {
      const span = {
        isSingleShard: () => isSingleShard(context.shards, tokens),
        onSplit: () => done(undefined),
      }
      context.router.read<Kind>(tokens[0]!, read, this.deadlineMs, done, { span })
    })
  }

  propose<Kind extends keyof typeof COMMAND_REPLIES>(
    token: number,
    command: Command & { readonly kind: Kind },
    options?: RouteOptions,
  ): Promise<ReplyTo<Kind>> {
    return this.until((done) =>
      this.context.router.propose<Kind>(token, command, this.deadlineMs, done, options),
    )
  }

  sleep(delayMs: number): Promise<void> {
    return this.until((done) => this.context.router.options.scheduler.after(delayMs, done))
  }

  /**
   * Waits in a queue, and calls `run` at the moment of admission. After an `await`, a later request
   * of the same session could start first.
   */
  whenAdmitted<T>(
    wait: (done: (refusal?: Refusal) => void) => void,
    run: () => T | Promise<T>,
  ): Promise<T> {
    return this.until((done) => wait((refusal) => done(refusal ?? Promise.try(run))))
  }

  /** For work whose result nobody awaits. Only a bug in it is reported, to the scope. */
  ignore(work: Promise<unknown>): void {
    work.catch((error: unknown) => runInScope(this.scope, () => returnError(error)))
  }

  /** Calls `start` in the scope. Rejects if that throws, or passes an error to `done`. */
  until<T>(start: (done: (result: T | Promise<T> | RingKvError) => void) => void): Promise<T> {
    return new Promise((resolve, reject) => {
      callInScope(this.scope, () =>
        start((result) => (result instanceof RingKvError ? reject(result) : resolve(result))),
      )
    })
  }
}

/** A rejection handler that makes the error a result. A bug is thrown again. */
export function returnError(error: unknown): RingKvError {
  if (error instanceof RingKvError) return error
  throw error
}
