/**
 * A request for a shard's leader, local or remote, and its result. Exactly one of `command` and
 * `read` is set.
 */
import type { ErrorCode } from '../../base/errors.ts'
import type { Command } from '../../shard/messages/command.ts'
import type { CommandReply, Read, ReadReply } from '../../shard/messages/request.ts'

export interface RoutedRequest {
  /** A position on the hash ring. The request is sent to the shard that currently owns it. */
  readonly token: number
  readonly command: Command | undefined
  readonly read: Read | undefined
  readonly deadlineMs: number
  /** The operation id has been sent before, by another gateway or attempt. */
  readonly resent: boolean
  /**
   * True for a message of the two-phase commit protocol. The coordinator has its own retry logic,
   * so the router reports rejections and range changes to it immediately instead of retrying.
   */
  readonly isCommitStep: boolean
  /** See `CommandCall.age`. */
  readonly age?: number | undefined
  /**
   * Whether one shard still owns all requested keys. Must not throw. A request without this method
   * concerns a single token.
   */
  isSingleShard?(): boolean
  /** Called each time the request is sent to another node. Every copy may be executed. */
  onForward?(): void
  /** Called exactly once. */
  done(result: RoutedResult): void
}

export type RoutedResult =
  | { readonly kind: 'reply'; readonly reply: CommandReply }
  | { readonly kind: 'read'; readonly reply: ReadReply }
  /** The deadline has passed, or the error is not retryable. */
  | {
      readonly kind: 'failed'
      readonly code: ErrorCode
      readonly message: string
      readonly retryAfterMs: number
    }
  /**
   * After a split, the requested keys span several shards. If `maybeLogged` is set, an attempt may
   * still be in a Raft log, and the recorded outcome of the operation id decides.
   */
  | { readonly kind: 'spans-shards'; readonly maybeLogged: boolean }
