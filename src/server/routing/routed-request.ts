/** A request to a shard's leader, wherever that is, and how it ends. */
import type { ErrorCode } from '../../base/errors.ts'
import type { Command } from '../../shard/messages/command.ts'
import type { CommandReply, Read, ReadReply } from '../../shard/messages/request.ts'

export interface RoutedRequest {
  /** The request goes to the shard that owns this token now. */
  readonly token: number
  readonly command: Command | undefined
  readonly read: Read | undefined
  readonly deadlineMs: number
  /** The id was sent before, by another gateway or attempt. */
  readonly resent: boolean
  /**
   * True for a step of the commit protocol. Its caller treats refusals outside the log as hints,
   * and wants to hear of them and of changed ranges at once.
   */
  readonly step: boolean
  /**
   * Whether one shard still owns everything that is asked for. Must not throw. A request without
   * this method asks for one token only.
   */
  whole?(): boolean
  /** Called each time the request is sent to another node. Every copy may be executed. */
  forwarding?(): void
  /** Called exactly once. */
  done(result: RoutedResult): void
}

export type RoutedResult =
  | { readonly kind: 'reply'; readonly reply: CommandReply }
  | { readonly kind: 'read'; readonly reply: ReadReply }
  /** The deadline has passed, or another attempt cannot change the error. */
  | {
      readonly kind: 'failed'
      readonly code: ErrorCode
      readonly message: string
      readonly retryAfterMs: number
    }
  /**
   * The shard has split, and several shards own now what is asked for. `maybeLogged`: an attempt
   * may have been logged all the same. Then what is recorded of the id is the answer.
   */
  | { readonly kind: 'scattered'; readonly maybeLogged: boolean }
