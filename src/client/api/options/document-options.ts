/** Patches and merge rules of documents, with their validation and wire encoding. */
import { invalid } from '../../../base/errors.ts'
import { keyBytes, keyText, type Key } from '../../../base/ids.ts'
import { patchField } from '../../../net/wire/patch-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { DocumentEdit } from '../../../versions/edit.ts'
import { parseJson } from '../../../versions/json/canonicalize.ts'
import { parsePatch, PATCH_ENVELOPE } from '../../../versions/json/patch-steps.ts'
import { isKnownRule, parseRules } from '../../../versions/json/rules.ts'
import { documentText, isDocument } from '../../wire/documents.ts'
import { itemsOf } from '../../wire/iterables.ts'
import { flagOf, type MergeRule, type MergeRules, type WriteOptions } from './options.ts'

/**
 * One operation of a JSON Patch (RFC 6902). `path` and `from` are JSON Pointers, such as
 * `/items/0/qty`. `increment` adds to an integer, `include` appends an element that an array lacks,
 * and `exclude` removes every equal element. These three treat a missing member as 0 or `[]`.
 */
export type PatchOperation =
  | {
      readonly op: 'add' | 'replace' | 'test' | 'include' | 'exclude'
      readonly path: string
      readonly value: unknown
    }
  | { readonly op: 'remove'; readonly path: string }
  | { readonly op: 'move' | 'copy'; readonly from: string; readonly path: string }
  | { readonly op: 'increment'; readonly path: string; readonly value: number | bigint }

/** Options of `patch` and `mergePatch`. */
export interface PatchOptions extends WriteOptions {
  /**
   * Do not return the new document, which costs more than the patch itself if the document is
   * large. Default: false.
   */
  readonly omitValue?: boolean | undefined
  /**
   * Fail with `NOT_FOUND` if the key has no value, instead of patching `{}`. Default: false.
   */
  readonly ifExists?: boolean | undefined
}

/** The key of an option of a put or delete that only `OfflineSession` sets. */
export const OFFLINE_FIELDS = Symbol('offline fields')

export interface OfflineFields {
  readonly [OFFLINE_FIELDS]?: Pick<
    wire.PutRequest.$Properties,
    'offline' | 'keepExpiry' | 'editTimes' | 'examinedAt'
  >
}

/** A patch of either kind, as a program gives it. */
export interface GivenPatch {
  readonly op: DocumentEdit['op']
  readonly patch: unknown
}

export function patchRequest(
  keyspace: string,
  key: Key,
  given: GivenPatch,
  { omitValue, ifExists }: Pick<PatchOptions, 'omitValue' | 'ifExists'>,
): wire.PatchRequest.$Properties {
  const text = patchText(given, keyText(key))
  const patch = patchField({ op: given.op, text, ifExists: flagOf('ifExists', ifExists) })
  return { keyspace, key: keyBytes(key), ...patch, omitValue: omitValue === true }
}

/** The patch as the server will apply it. Throws `INVALID_ARGUMENT` as the server would. */
export function documentEdit(given: GivenPatch, keyName: string): DocumentEdit {
  const text = patchText(given, keyName)
  if (given.op === 'patch') return { op: 'patch', steps: parsePatch(text) }
  return { op: 'mergePatch', patch: parseJson(text) }
}

export function patchText({ op, patch }: GivenPatch, keyName: string): string {
  // RFC 7396 would replace the document with the array, which is hardly ever the intention.
  if (op === 'mergePatch' && !isDocument(patch)) {
    throw invalid('a merge patch must be an object or json(value); for operations, use patch')
  }
  const what = (): string => `the patch for "${keyName}"`
  if (op === 'mergePatch') return documentText(patch, what)
  const operations = itemsOf('the operations of a patch', patch as Iterable<unknown>)
  return documentText(operations, what, PATCH_ENVELOPE)
}

/** Throws `INVALID_ARGUMENT` as the server would. */
export function encodeRules(rules: MergeRules, owner?: string): wire.MergeRule.$Properties[] {
  if (!isDocument(rules)) {
    throw invalid('merge must be an object of rules by path, such as { "/qty": "counter" }')
  }
  const pairs = Object.entries<string>(rules)
  parseRules(pairs, owner)
  return pairs.map(([path, rule]) => ({ path, rule }))
}

export function decodeRules(
  rules: readonly wire.MergeRule.$Properties[] | null | undefined,
): MergeRules {
  return Object.fromEntries((rules ?? []).map(({ path, rule }) => [path ?? '', rule as MergeRule]))
}

/** The rules of a collection, to merge with. Under an unknown one, two changes conflict. */
export function decodeUsableRules(
  rules: readonly wire.MergeRule.$Properties[] | null | undefined,
): MergeRules {
  return decodeRules(
    rules?.map((each) => (isKnownRule(each.rule ?? '') ? each : { ...each, rule: 'atomic' })),
  )
}
