/** A request for a shard's leader, local or remote, and its result. */
import type { ErrorCode } from '../../base/errors.ts'
import type { Command } from '../../shard/messages/command.ts'
import type { CommandReply, Read, ReadReply } from '../../shard/messages/request.ts'

export interface RoutedRequest {
  /** The request is sent to the shard that currently owns this token. */
  readonly token: number
  readonly command: Command | undefined
  readonly read: Read | undefined
  readonly deadlineMs: number
  /** The operation id has been sent before, by another gateway or attempt. */
  readonly resent: boolean
  /**
   * True for a message of the commit protocol. Its sender treats unlogged rejections as hints, and
   * needs them and range changes reported immediately instead of retried.
   */
  readonly isCommitStep: boolean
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
