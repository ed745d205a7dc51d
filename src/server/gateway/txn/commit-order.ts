/**
 * Chooses how a transaction commits its contended keys, so that it does not lose on them.
 *
 * A sale stores an order and increments a total. The shard of the total goes last, and so takes no
 * lock (txn/last-step.ts).
 *
 * With contended keys on several shards it must lock some, and first waits for its *commit turn* on
 * each. A last step would then hold those turns for a second round. That pays only if its shard is
 * far hotter than the others, such as that of a grand total beside the totals of single events.
 *
 * Neither helps a key that is validated by its version, which any other commit invalidates. Such a
 * transaction prepares everywhere at once, and reserves the key when it has lost.
 */
import type { KeyRef } from '../../../base/ids.ts'
import type { Compare } from '../../../shard/messages/command.ts'
import type { ReservedKey } from '../../../shard/messages/request.ts'
import type { ReadCheck } from '../../../txn/types.ts'
import { qualifiedKey, type ShardFragment } from '../shared/shard-fragments.ts'
import type { ContendedKeys } from '../shared/contended-keys.ts'
import type { MultiShardPlan } from './transaction-plan.ts'

/** A shard goes last if its hottest key has over this many times the heat of any other's. */
const DOMINANT_HEAT = 2

export interface CommitOrder {
  /** Undefined = all participants prepare at once. */
  readonly last: LastFragment | undefined
  /** The contended keys for which the transaction first takes commit turns. */
  readonly turns: readonly ReservedKey[]
}

export interface LastFragment {
  readonly index: number
  /** The conditions that it evaluates again: all of the transaction's, or none. */
  readonly compares: readonly Compare[]
  /** Its reads that are then still validated by their versions. */
  readonly reads: readonly ReadCheck[]
}

/** A fragment with contended keys that it need not validate by their versions. */
interface Candidate extends LastFragment {
  readonly keys: readonly KeyRef[]
  readonly heat: number
}

/** Returns undefined if the transaction commits as if no key were contended. */
export function commitOrderOf(
  contended: Pick<ContendedKeys, 'use'>,
  { fragments, operations }: Pick<MultiShardPlan, 'fragments' | 'operations'>,
  conditions: readonly Compare[],
): CommitOrder | undefined {
  if (conditions.length === 0 && fragments.every(readsWhatItWrites)) return undefined
  const candidates = fragments.flatMap(({ reads: all, writes }, index): Candidate[] => {
    const compares =
      conditions.length > 0 && without(conditions, all).length === 0 ? conditions : []
    const gets = compares.length > 0 ? operations.filter(({ op }) => op === 'get') : []
    const reads = without(all, without(compares, gets))
    const unread = without<KeyRef>([...compares, ...writes], reads)
    const heats = unread.map((key) => contended.use(key))
    const keys = unread.filter((_, i) => heats[i]! > 0)
    if (keys.length === 0) return []
    // Unless this shard goes last, its contended condition is validated by its version.
    const mustGoLast = heats.slice(0, without(compares, reads).length).some((heat) => heat > 0)
    const heat = mustGoLast ? Infinity : heats.reduce((a, b) => Math.max(a, b))
    return [{ index, compares, reads, keys, heat }]
  })
  const [hottest, second] = candidates.sort((one, other) => other.heat - one.heat)
  if (hottest === undefined) return undefined
  if (second === undefined) return { last: hottest, turns: [] }
  const last = hottest.heat > DOMINANT_HEAT * second.heat ? hottest : undefined
  return { last, turns: candidates.flatMap((each) => turnsOf(each.keys, each === last)) }
}

/** The usual small transaction, recognized without building sets. It may miss other orders. */
function readsWhatItWrites({ reads, writes }: ShardFragment): boolean {
  return writes.every(
    ({ keyspace, key }, i) => reads[i]?.key === key && reads[i].keyspace === keyspace,
  )
}

/** Those for whom a key goes last share its turn. It keeps them from meeting the others' locks. */
function turnsOf(keys: readonly KeyRef[], isLast: boolean): ReservedKey[] {
  const terms = { mode: isLast ? 'write' : 'update', withRow: false, isCommitTurn: true } as const
  return keys.map(({ keyspace, key }) => ({ keyspace, key, ...terms }))
}

function without<Ref extends KeyRef>(
  refs: readonly Ref[],
  excluded: readonly KeyRef[],
): readonly Ref[] {
  if (excluded.length === 0) return refs
  const names = new Set(excluded.map(({ keyspace, key }) => qualifiedKey(keyspace, key)))
  return refs.filter(({ keyspace, key }) => !names.has(qualifiedKey(keyspace, key)))
}
