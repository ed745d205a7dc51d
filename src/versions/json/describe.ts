/** Formats documents and their changes for display. */
import { printable, printableJson } from '../../base/printable.ts'
import { truncated } from '../../base/text.ts'
import { JsonNode } from './node.ts'
import { fromUtf8, pointerOf } from './text.ts'

/** Maximum number of changed fields shown, and the bytes of each path and value. */
const SHOWN_MAX = 12
const PART_BYTES_MAX = 100

/** See `describeValue` in ../describe.ts. */
export function describeJson(text: string, maxBytes: number, isWhole = true): string {
  if (text.length <= maxBytes) return printableJson(fromUtf8(text)) + (isWhole ? '' : ' …')
  let end = maxBytes
  while ((text.charCodeAt(end) & 0xc0) === 0x80) end--
  const total = isWhole ? ` (${text.length} bytes total)` : ''
  return `${printableJson(fromUtf8(text.slice(0, end)))}…${total}`
}

/** One line per changed field, such as `/items/0/qty: 1 → 2`. */
export function describeJsonChange(base: string, side: string): readonly string[] {
  if (base === side) return ['(unchanged from the base)']
  const lines: string[] = []
  let count = 0
  const shown = (node: JsonNode | undefined): string =>
    node === undefined ? '(absent)' : describeJson(node.text, PART_BYTES_MAX)
  const compare = (path: readonly string[], from?: JsonNode, to?: JsonNode): void => {
    if (from?.text === to?.text) return
    const isSameKind = from?.isObject === to?.isObject
    const [before, after] = isSameKind ? [childrenOf(from), childrenOf(to)] : []
    if (before !== undefined && after !== undefined) {
      for (const name of new Set([...before.keys(), ...after.keys()])) {
        compare([...path, name], before.get(name), after.get(name))
      }
    } else if (path.length > 0 && count++ < SHOWN_MAX) {
      const pointer = printable(truncated(fromUtf8(pointerOf(path)), PART_BYTES_MAX))
      lines.push(`${pointer}: ${shown(from)} → ${shown(to)}`)
    }
  }
  compare([], new JsonNode(base), new JsonNode(side))
  return count > SHOWN_MAX ? [...lines, `… ${count - SHOWN_MAX} more`] : lines
}

function childrenOf(node: JsonNode | undefined): Map<string, JsonNode> | undefined {
  if (node?.isArray === true) return new Map(node.elements().map((each, i) => [String(i), each]))
  return node?.isObject === true ? node.members() : undefined
}
