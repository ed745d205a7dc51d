/**
 * Guards the conditions of `kvctl txn` whose value is a number without a type flag. Such a value is
 * text, which differs from every integer: `stock != 0` would hold for a stock of 0.
 */
import { usageError } from '../../../base/exit.ts'
import { quoted } from '../../../base/printable.ts'
import type { AnyValueInput, Compare, RingKvClient } from '../../../client/index.ts'
import { nameOfKey } from '../../../syntax/key-names.ts'
import { untypedConditions } from './txn-parser.ts'

const NUMBER = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i
/** Those that are sure to fit in 64 bits. */
const INTEGER = /^[+-]?\d{1,18}$/

/**
 * Throws a usage error if such a condition names a key that holds an integer. A key may get one
 * after this check. Only `!=` then holds, so the conditions that are returned exclude the integer
 * as well as the text.
 */
export async function checkNumericConditions(
  kv: Pick<RingKvClient, 'getMany'>,
  conditions: readonly Compare<AnyValueInput>[],
): Promise<Compare<AnyValueInput>[]> {
  const numeric = conditions.flatMap((it) => {
    if (!untypedConditions.has(it) || !('value' in it) || typeof it.value !== 'string') return []
    return NUMBER.test(it.value) ? [{ key: it.key, is: it.is, text: it.value }] : []
  })
  if (numeric.length === 0) return []
  const entries = await kv.getMany(numeric.map(({ key }) => key))
  const mistaken = numeric.find((_, at) => typeof entries[at]?.value === 'bigint')
  if (mistaken !== undefined) {
    const { key, is, text } = mistaken
    throw usageError(
      `${quoted(nameOfKey(key))} holds an integer, but its condition "${is} ${text}" compares with text: ` +
        'add --int inside the condition to compare integers, or --text to compare with the text',
    )
  }
  return numeric
    .filter(({ is, text }) => is === '!=' && INTEGER.test(text))
    .map(({ key, is, text }) => ({ key, is, value: BigInt(text) }))
}
