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
import { describeActor } from '../../../versions/describe.ts'
import { summarizeConflict } from '../../../versions/describe-conflict.ts'
import type * as api from '../../api/data.ts'
import { shortened } from '../replies.ts'
import type { AdminReader, KeyReader, Source } from '../source.ts'
import { diffSides, unmarkedSides } from './diff.ts'
import { keyRefOf } from './keys.ts'
import { shownValue, textOf, typeOf } from './values.ts'

const KEYS_SHOWN = 50
const CONFLICTS_SHOWN = 20
/** Characters shown of the result of a merge. */
const MERGED_LENGTH = 4096
const OUTCOMES = { APPLIED: 'applied', MERGED: 'merged', WON: 'won', LOST: 'lost' } as const
const MARKS = { '*': { mark: 'unseen' }, '?': { mark: 'uncertain' }, '': {} } as const

/** A shard's leader reports its conflicts, so a node that is missing matters only if it leads. */
export async function readConflictedKeys(
  admin: AdminReader,
  shards: readonly { readonly leader: number }[],
): Promise<api.ConflictedKeys> {
  const { keys, missing } = await admin.call('ListConflicts', { limit: KEYS_SHOWN + 1 })
  const silent = new Set([0, ...missing.map(({ node }) => node)])
  return {
    keys: keys.slice(0, KEYS_SHOWN).flatMap(({ key, at, count }) => {
      const readable = keyRefOf(key)
      return readable === null ? [] : [{ ...readable, at: at ?? 0, count: count ?? 0 }]
    }),
    hasMore: keys.length > KEYS_SHOWN,
    missingShards: shards.filter(({ leader }) => silent.has(leader)).length,
  }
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
  source: Pick<Source, 'kv' | 'explain'>,
  { keyspace, key }: api.KeyRef,
  at: number,
): Promise<api.ConflictDetail> {
  const kv = await source.kv()
  const [logged] = (await kv.conflicts(bytesOfName(key), { keyspace, at })).conflicts
  if (logged === undefined) {
    throw new RingKvError('NOT_FOUND', "this conflict is no longer in the shard's conflict log")
  }
  const { conflict, result, words, rows, verdict } = await source.explain(kv, logged)
  const { policy, fields = [], fieldCount = 0 } = conflict
  const { sides, ...summary } = summarizeConflict(explanationOf(conflict), words)
  const clockOf = (name: string, side: ConflictSide | undefined) => ({
    clock:
      rows
        .find((row) => row.name === name)
        ?.entries.map(({ actor, counter, mark }) => {
          return { actor: printable(describeActor(actor)), counter, ...MARKS[mark] }
        }) ?? null,
    clockDropped: side?.clockDropped ?? 0,
  })
  const sideOf = (name: keyof typeof sides): api.ConflictSide => ({
    origin: printable(sides[name].origin),
    type: sides[name].side ? typeOf(displayedValue(conflict[name])) : null,
    isPreview: conflict[name]?.preview !== undefined,
    ...clockOf(name, conflict[name]),
  })
  return {
    at,
    policy,
    headline: summary.headline,
    reason: summary.reason,
    overlap: summary.overlap.map(printable),
    verdict: verdict.map(printable),
    advice: summary.advice.map(printableLines),
    outcome: outcomeOf(conflict),
    command: words.rest,
    reasonCode: shortened(conflict.reason),
    base: sideOf('base'),
    theirs: sideOf('theirs'),
    mine: sideOf('mine'),
    diff: diffOf([conflict.base, conflict.theirs, conflict.mine]),
    fields: fields.map(fieldOf),
    moreFields: fieldCount - fields.length,
    result: result
      ? { value: resultOf(result), ...clockOf(conflict.merged ? 'merged' : 'result', result) }
      : null,
  }
}

function diffOf(sides: readonly (ConflictSide | undefined)[]): api.DiffBlock[] {
  const [base = '', theirs = '', mine = ''] = sides.map((side) => {
    const value = displayedValue(side)
    return value === undefined ? '' : textOf(value)
  })
  // What a preview lacks would appear as a change.
  const hasPreview = sides.some((side) => side?.preview !== undefined)
  return (hasPreview ? unmarkedSides : diffSides)(base, theirs, mine)
}

function resultOf(merged: ConflictSide): api.ShownValue {
  const shown = shownValue(displayedValue(merged), MERGED_LENGTH)
  if (merged.expiredAt !== undefined) return { ...shown, type: 'expired' }
  return { ...shown, isCut: shown.isCut || merged.preview !== undefined }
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
    isPreview: truncated,
  }
}

function outcomeOf({ outcome }: LoggedConflict): api.Outcome {
  return outcome === undefined ? 'rejected' : OUTCOMES[outcome]
}
