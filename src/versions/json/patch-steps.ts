/**
 * The steps of a JSON Patch (RFC 6902, plus `increment`, `include` and `exclude`), and their
 * parser. It rejects everything that is wrong whatever the document is.
 */
import { invalid } from '../../base/errors.ts'
import { parseJson } from './canonicalize.ts'
import { JsonNode } from './node.ts'
import {
  DEPTH_MAX,
  describePointer,
  fromUtf8,
  integerOf,
  pathOf,
  pointerOf,
  stringOf,
} from './text.ts'

/** The log stores a step's `op` as its index in this list, so only append to it. */
export const PATCH_OPS = [
  ...(['add', 'remove', 'replace', 'move', 'copy', 'test'] as const),
  ...(['increment', 'include', 'exclude'] as const),
] as const

export interface PatchStep {
  readonly op: (typeof PATCH_OPS)[number]
  readonly path: readonly string[]
  /** The source of a `move` or `copy`. Otherwise empty. */
  readonly from: readonly string[]
  /** Canonical text; empty for a `remove`, `move` or `copy`. */
  readonly value: string
}

export const PATCH_STEPS_MAX = 256
/** A value is inside the array of steps and the object of its step. */
export const PATCH_ENVELOPE = 2

/**
 * @param bytes maximum size of the patch as canonical JSON
 * @throws RingKvError INVALID_ARGUMENT, VALUE_TOO_LARGE
 */
export function parsePatch(text: string, bytes = Infinity): PatchStep[] {
  const patch = new JsonNode(parseJson(text, { bytes, envelope: PATCH_ENVELOPE }).value)
  if (!patch.isArray) {
    throw invalid('a JSON Patch is an array of operations; for an object, use a merge patch')
  }
  const steps = patch.elements()
  if (steps.length > PATCH_STEPS_MAX) {
    throw invalid(`a patch has at most ${PATCH_STEPS_MAX} operations, not ${steps.length}`)
  }
  return steps.map((step, index) => {
    const parsed = parseStep(step)
    if (typeof parsed !== 'string') return parsed
    throw invalid(`operation ${index} of the patch is not valid: ${parsed}`)
  })
}

/** The inverse of `parsePatch`. */
export function formatPatch(steps: readonly PatchStep[]): string {
  const pointer = (path: readonly string[]): string => JSON.stringify(pointerOf(path))
  const texts = steps.map(({ op, path, from, value }) => {
    const argument = value === '' ? `"from":${pointer(from)}` : `"value":${value}`
    return `{"op":"${op}","path":${pointer(path)},${argument}}`
  })
  return fromUtf8(`[${texts.join(',')}]`)
}

/** Returns the problem if the step is invalid. As the RFC requires, other members are ignored. */
function parseStep(step: JsonNode): PatchStep | string {
  if (!step.isObject) return 'it must be an object'
  const members = step.members()
  const op = PATCH_OPS.find((known) => members.get('op')?.text === `"${known}"`)
  if (op === undefined) return `"op" must be one of ${PATCH_OPS.join(', ')}`
  const path = parsePath(members, 'path')
  if (typeof path === 'string') return path
  if (op === 'move' || op === 'copy') {
    const from = parsePath(members, 'from')
    if (typeof from === 'string') return from
    const isInside = from.length < path.length && from.every((name, i) => name === path[i])
    return op === 'move' && isInside
      ? 'it moves a value into itself'
      : { op, path, from, value: '' }
  }
  if (op === 'remove') {
    return path.length > 0
      ? { op, path, from: [], value: '' }
      : 'to remove the root, delete the key'
  }
  const value = members.get('value')?.text
  if (value === undefined) return '"value" is missing'
  if (op === 'increment' && integerOf(value) === undefined) return '"value" must be an integer'
  return { op, path, from: [], value }
}

function parsePath(members: ReadonlyMap<string, JsonNode>, name: string): string[] | string {
  const member = members.get(name)
  if (member?.isString !== true) return `"${name}" must be a string`
  const pointer = stringOf(member.text)
  const path = pathOf(pointer)
  if (path !== undefined && path.length <= DEPTH_MAX) return path
  const problem =
    path === undefined
      ? 'is not a JSON Pointer, such as "/items/0/qty"'
      : `has more than ${DEPTH_MAX} levels`
  return `the "${name}" ${describePointer(fromUtf8(pointer))} ${problem}`
}
