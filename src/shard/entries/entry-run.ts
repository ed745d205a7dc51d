/**
 * Applies the commands of one entry, in steps. Between two steps the state is that of no log index,
 * so it must be neither read nor staged.
 */
import { assert } from '../../base/assert.ts'
import { timestamp } from '../../base/ids.ts'
import { definitionOf } from '../commands/index.ts'
import type { EntryContext } from '../evaluation/entry-context.ts'
import { STALE_EPOCH } from '../evaluation/replies.ts'
import type { Command } from '../messages/command.ts'
import type { CommandReply } from '../messages/request.ts'
import { PAUSED, type ApplyWait, type Steps } from '../evaluation/apply-limits.ts'
import { pinHeads } from './needed-rows.ts'

export class EntryRun {
  readonly context: EntryContext
  /** One for each command that has been applied. */
  readonly replies: CommandReply[] = []
  /** The rest of the current command, if that has paused. */
  private rest: Steps<CommandReply> | undefined = undefined
  private hasPaused = false

  constructor(context: EntryContext) {
    this.context = context
  }

  /** Returns undefined once all commands are applied. */
  step(): ApplyWait | undefined {
    const { context, replies } = this
    const { commands } = context.batch
    while (replies.length < commands.length) {
      const command = commands[replies.length]!
      // After a split, the descriptor must not be seen without the right-hand shard.
      if (context.work >= context.stepWork && this.rest === undefined && !context.split)
        return this.pause(PAUSED)
      let reply = this.rest ?? this.begin(command)
      if (!('kind' in reply)) {
        this.rest = reply
        const next = reply.next()
        if (next.done !== true) return this.pause(next.value)
        this.rest = undefined
        reply = next.value
      }
      replies.push(reply)
      context.logConflicts(command)
    }
    return undefined
  }

  private begin(command: Command): CommandReply | Steps<CommandReply> {
    const { context } = this
    const { state, batch } = context
    const writeTimestamp = timestamp(batch.writeTimestamp + this.replies.length)
    state.lastTimestamp = writeTimestamp
    context.writeTimestamp = writeTimestamp
    // Check for each command, because an earlier command of the entry may have split the shard.
    if (batch.rangeEpoch !== state.descriptor.epoch.range) return STALE_EPOCH
    assert(
      writeTimestamp > state.maxCommitTimestamp,
      () =>
        `write timestamp ${writeTimestamp} is not above commit timestamp ${state.maxCommitTimestamp}`,
    )
    return definitionOf(command).apply(context, command)
  }

  private pause(wait: ApplyWait): ApplyWait {
    const { context } = this
    if (!this.hasPaused) {
      this.hasPaused = true
      // Meanwhile other shards evict heads, and an engine write may take versions from memory.
      pinHeads(context.state, context.batch)
      context.rows.expectMissing()
    }
    return wait
  }
}
