/** The Conflicts page: the keys with conflicts, the conflicts of a key, and one in detail. */
import { RingKvError } from '../../../base/errors.ts'
import { printable, printableJson, printableLines } from '../../../base/printable.ts'
import type {
  ConflictField,
  ConflictSide,
  JsonData,
  LoggedConflict,
} from '../../../client/index.ts'
import { displayedValue, explanationOf } from '../../../client/wire/conflicts.ts'
import { stringifyExactly } from '../../../client/wire/documents.ts'
import { bytesOfName } from '../../../syntax/key-names.ts'
import { summarizeConflict } from '../../../versions/describe-conflict.ts'
import type * as api from '../../api/data.ts'
import { shortened } from '../replies.ts'
import type { AdminReader, KeyReader, Source } from '../source.ts'
import { diffSides } from './diff.ts'
import { keyRefOf } from './keys.ts'
import { clockEntries, shownValue, textOf, typeOf } from './values.ts'

const KEYS_SHOWN = 50
const CONFLICTS_SHOWN = 20
/** Characters shown of the result of a merge. */
const MERGED_LENGTH = 4096
const OUTCOMES = { APPLIED: 'applied', MERGED: 'merged', WON: 'won', LOST: 'lost' } as const

export async function readConflictedKeys(admin: AdminReader): Promise<api.ConflictedKey[]> {
  const { keys } = await admin.call('ListConflicts', { limit: KEYS_SHOWN })
  return keys.flatMap(({ key, at, count }) => {
    const readable = keyRefOf(key)
    return readable === null ? [] : [{ ...readable, at: at ?? 0, count: count ?? 0 }]
  })
}

export async function listConflicts(
  kv: KeyReader,
  { keyspace, key }: api.KeyRef,
): Promise<api.ConflictRow[]> {
  const { conflicts } = await kv.conflicts(bytesOfName(key), { keyspace, limit: CONFLICTS_SHOWN })
  return conflicts.map((conflict) => {
    return {
      at: conflict.at,
      outcome: outcomeOf(conflict),
      author: shortened(conflict.mine.author),
    }
  })
}

export async function readConflict(
  source: Source,
  { keyspace, key }: api.KeyRef,
  at: number,
): Promise<api.ConflictDetail> {
  const kv = await source.kv()
  const [conflict] = (await kv.conflicts(bytesOfName(key), { keyspace, at })).conflicts
  if (conflict === undefined) {
    throw new RingKvError('NOT_FOUND', "this conflict is no longer in the shard's conflict log")
  }
  const { base, theirs, mine, merged, policy, fields = [], fieldCount = 0 } = conflict
  const words = source.conflictWords(conflict, at)
  const { headline, reason, advice } = summarizeConflict(explanationOf(conflict), words)
  const text = (side: ConflictSide | undefined): string => {
    const value = displayedValue(side)
    return value === undefined ? '' : textOf(value)
  }
  return {
    at,
    policy,
    headline,
    reason,
    outcome: outcomeOf(conflict),
    command: words.rest,
    reasonCode: shortened(conflict.reason),
    advice: advice.map(printableLines),
    base: base ? sideOf(base) : null,
    theirs: theirs ? sideOf(theirs) : null,
    mine: sideOf(mine),
    diff: diffSides(text(base), text(theirs), text(mine)),
    fields: fields.map(fieldOf),
    moreFields: fieldCount - fields.length,
    merged: merged ? shownValue(displayedValue(merged), MERGED_LENGTH) : null,
  }
}

function fieldOf(field: ConflictField): api.ConflictField {
  const { path, truncated } = field
  const { base, theirs, mine } = field.preview ?? field
  const text = (data: JsonData | undefined): string | null =>
    data === undefined ? null : printableJson(stringifyExactly(data))
  return {
    path: printable(path),
    base: text(base),
    theirs: text(theirs),
    mine: text(mine),
    isTruncated: truncated,
  }
}

function outcomeOf({ outcome }: LoggedConflict): api.Outcome {
  return outcome === undefined ? 'rejected' : OUTCOMES[outcome]
}

function sideOf(side: ConflictSide): api.ConflictSide {
  const { timestamp, author, truncated, clock } = side
  return {
    timestamp,
    author: shortened(author),
    type: typeOf(displayedValue(side)),
    isTruncated: truncated,
    clock: clockEntries(Object.entries(clock)),
  }
}
