/** A request for a shard's leader, local or remote. */
import type { Command } from '../../../shard/messages/command.ts'
import type { Read } from '../../../shard/messages/request.ts'
import type { Reply, RoutingError } from './replies.ts'

export interface RouteOptions {
  /** The operation id has been sent before, by another gateway or attempt. */
  readonly resent?: boolean
  /**
   * The version of the cluster map by which the request was decoded. Default: that of the request's
   * scope, and for other work the current one.
   */
  readonly mapVersion?: number | undefined
  /** See `CommandCall.age`. */
  readonly age?: number | undefined
  /** Set if the request concerns more than one token. */
  readonly span?: {
    /** Whether one shard still owns all requested keys. Must not throw. */
    isSingleShard(): boolean
    /**
     * Called instead of `done` once the keys span several shards. If `maybeLogged` is set, an
     * attempt may still be in a Raft log, and the recorded outcome of the operation id decides.
     */
    onSplit(maybeLogged: boolean): void
  }
  /** For a read: whether its caller is gone. It then fails with `DEADLINE`. */
  isAbandoned?(): boolean
}

/** Exactly one of `command` and `read` is set. */
export interface RoutedRequest {
  /** A position on the hash ring. The request is sent to the shard that currently owns it. */
  readonly token: number
  readonly command?: Command
  readonly read?: Read
  /** The kinds of reply that `done` accepts, if not all. Any other indicates a bug. */
  readonly replies?: readonly Reply['kind'][]
  readonly deadlineMs: number
  /** See `ShardRouter.proposeStep`. */
  readonly isCommitStep?: true
  readonly options?: RouteOptions | undefined
  done(result: Reply | RoutingError): void
}
