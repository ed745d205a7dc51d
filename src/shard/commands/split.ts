/**
 * The `split` command moves the tokens from a split point upward into a new shard on the same
 * nodes: the right-hand shard, or child.
 *
 * The command carries both epoch counters. It takes effect only if, at apply, they still match, no
 * membership change is in progress and no transaction is prepared. Both halves therefore start
 * without locks, and the child inherits either all or none of the records of an in-flight
 * transaction. Later entries that were proposed under the old range epoch have no effect.
 *
 * The child continues the parent's history. It inherits the last write and commit timestamps, the
 * read-timestamp bound, the closed timestamp, GC points, dropped keyspaces, the incarnation, all
 * outcomes and low-water marks, and the conflict log. Versions are not rewritten: both halves share
 * one segment and are distinguished by token, and dirty heads move to the child's cache. Both
 * copies of an outcome remain valid, because a retry may be routed to either half.
 *
 * The child's first `stage` writes everything of the child that the engine lacks. It must use the
 * same write batch as the parent's next `stage`. Otherwise a parent that replays its log from
 * before the split could overwrite the child's heads with older ones.
 */
import { assert } from '../../base/assert.ts'
import { replicaId, shardId, token, type KeyspaceId, type ReplicaId } from '../../base/ids.ts'
import { NO_MEMBERS, type ConfState } from '../../raft/messages.ts'
import type { CommandOf, KeyspaceShare } from '../messages/command.ts'
import { sameEpoch, type Descriptor } from '../descriptor.ts'
import { makeRejection, type EntryContext, type PlannedSplit } from '../evaluation/entry-context.ts'
import type { MetaRow } from '../state/meta-row.ts'
import type { CommandReply } from '../messages/request.ts'
import { readKeyspace, readList, writeList } from '../rows/field-codecs.ts'
import { ShardState } from '../state/shard-state.ts'
import type { KeyspaceUsage } from '../state/usage.ts'
import type { CommandDefinition } from './definition.ts'

const MILLION = 1_000_000
const HALF = MILLION / 2

type Split = CommandOf<'split'>

export const split: CommandDefinition<Split> = {
  number: 11,
  recorded: false,
  encode(writer, command) {
    writer.varint(command.child).u32be(command.token)
    writer.varint(command.epoch.config).varint(command.epoch.range)
    writeList(writer, command.shares, (to, { keyspace, millionths }) =>
      to.varint(keyspace).varint(millionths),
    )
  },
  decode: (reader) => ({
    kind: 'split',
    child: shardId(reader.varint()),
    token: token(reader.u32be()),
    epoch: { config: reader.varint(), range: reader.varint() },
    shares: readList(reader, (from) => ({
      keyspace: readKeyspace(from),
      millionths: from.varint(),
    })),
  }),
  visit(_, visitor) {
    // The child gets a copy of the conflict log.
    visitor.conflictLog()
  },
  apply: applySplit,
}

/**
 * Shrinks the parent immediately, so all later commands see the new epoch, including those in the
 * same entry.
 */
function applySplit(context: EntryContext, command: Split): CommandReply {
  const { state } = context
  const { descriptor, confState } = state
  if (!sameEpoch(command.epoch, descriptor.epoch)) return { kind: 'stale-epoch' }
  const { range } = descriptor
  if (command.token <= range.start || command.token >= range.end) {
    return notSplit(
      `token ${command.token} is not a valid split point in ${range.start}–${range.end}`,
    )
  }
  if (!isMembershipStable(confState, descriptor))
    return notSplit('a membership change is in progress')
  if (state.prepared.size > 0) return notSplit(`${state.prepared.size} transactions are prepared`)
  const { parent, child, childConfState } = splitDescriptor(descriptor, confState, command)
  state.descriptor = parent
  context.split = { descriptor: child, confState: childConfState, shares: command.shares }
  return { kind: 'done' }
}

interface SplitDescriptors {
  readonly parent: Descriptor
  readonly child: Descriptor
  readonly childConfState: ConfState
}

/**
 * Computes the descriptors of both halves. The child's replicas get ids that the parent has never
 * used.
 */
function splitDescriptor(
  descriptor: Descriptor,
  confState: ConfState,
  { child, token }: Pick<Split, 'child' | 'token'>,
): SplitDescriptors {
  const { range, nextReplica, replicas } = descriptor
  assert(
    token > range.start && token < range.end,
    () => `split token ${token} is outside the range`,
  )
  const epoch = { config: descriptor.epoch.config, range: descriptor.epoch.range + 1 }
  const childIds = new Map<ReplicaId, ReplicaId>()
  replicas.forEach(({ replica }, i) => childIds.set(replica, replicaId(nextReplica + i)))
  const childIdsOf = (members: readonly ReplicaId[]): ReplicaId[] =>
    members.map((member) => {
      const childId = childIds.get(member)
      assert(childId !== undefined, () => `replica ${member} is not in the descriptor`)
      return childId
    })
  return {
    parent: { ...descriptor, epoch, range: { start: range.start, end: token } },
    child: {
      shard: child,
      epoch,
      range: { start: token, end: range.end },
      replicas: replicas.map((place) => ({ ...place, replica: childIds.get(place.replica)! })),
      incarnation: descriptor.incarnation,
      nextReplica: nextReplica + replicas.length,
      settled: true,
    },
    childConfState: {
      ...NO_MEMBERS,
      voters: childIdsOf(confState.voters),
      learners: childIdsOf(confState.learners),
    },
  }
}

/** Whether the Raft membership matches the descriptor and no membership change is in progress. */
function isMembershipStable(confState: ConfState, { replicas }: Descriptor): boolean {
  const { voters, votersOutgoing, learners, learnersNext } = confState
  if (votersOutgoing.length + learnersNext.length > 0) return false
  const members = new Set([...voters, ...learners])
  return members.size === replicas.length && replicas.every(({ replica }) => members.has(replica))
}

function notSplit(reason: string): CommandReply {
  return {
    kind: 'rejected',
    rejection: makeRejection('CONFLICT', `not split: ${reason}`),
    recorded: false,
  }
}

/**
 * Creates the child's state as of the split entry. The parent must have applied that entry
 * completely.
 */
export function splitOff(context: EntryContext, planned: PlannedSplit): ShardState {
  const { state, rows } = context
  const { descriptor, confState, shares } = planned
  const { shard, range } = descriptor
  const conflicts = rows.fetched?.conflicts
  assert(conflicts?.found !== undefined, 'the conflict log was not fetched before the split')
  const meta: MetaRow = {
    ...state.meta(),
    descriptor,
    confState,
    gcPoints: new Map(state.gcPoints),
    usage: usageOf(context, shares),
    dropped: state.dropped.copy(),
    inherits: [state.shard, ...state.inherits],
  }
  const child = new ShardState(meta, state.heads.budget, {
    heads: state.heads.splitOff(range.start),
    outcomes: state.outcomes.copyFor(shard),
    conflicts: state.conflicts.copyFor(
      shard,
      state.conflicts.allRows(conflicts.found, conflicts.frozen),
    ),
  })
  child.purges = [...state.purges]
  state.garbage.keepListsFor(shard)
  for (const half of [state, child]) {
    half.outcomes.forgetForeignCommits(half.descriptor.range, half.lastTimestamp)
  }
  return child
}

function usageOf(
  { state, evaluation }: EntryContext,
  shares: readonly KeyspaceShare[],
): Map<KeyspaceId, KeyspaceUsage> {
  const sharesOf = Map.groupBy(shares, ({ keyspace }) => keyspace)
  const fraction = (share?: KeyspaceShare): number =>
    Math.min(share?.millionths ?? HALF, MILLION) / MILLION
  return new Map(
    [...state.usage].map(([keyspace, usage]) => {
      const own = sharesOf.get(keyspace) ?? []
      const ofHistory = own.at(evaluation.dividesHistory ? 0 : -1)
      return [keyspace, usage.divide(fraction(own.at(-1)), fraction(ofHistory))]
    }),
  )
}
