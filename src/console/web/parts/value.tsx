/** Values and vector clocks. */
import type { VNode } from 'preact'
import type { ClockEntry, ShownValue } from '../../api/data.ts'
import { exactTime } from '../lib/format.ts'

/** The beginning of a value on one line. */
export function Preview({ value: { type, text, isCut } }: { readonly value: ShownValue }): VNode {
  if (type === 'deleted') return <span class="muted">no value</span>
  if (text === '') return <span class="muted">empty {type}</span>
  const prefix = type === 'bytes' ? '0x' : ''
  const line =
    type === 'list' ? `[${text.replaceAll('\n', ', ')}${isCut ? '' : ']'}` : prefix + text
  return <code class="preview">{isCut ? `${line}…` : line}</code>
}

export function ValueText({ value }: { readonly value: ShownValue }): VNode {
  return (
    <pre class="value" role="group" aria-label="Value" tabIndex={0}>
      {value.text === '' ? <Preview value={value} /> : value.text}
      {value.isCut && '…'}
    </pre>
  )
}

/** @param props.other marks the entries that this other clock has not seen */
export function Clock(props: {
  readonly clock: readonly ClockEntry[]
  readonly other?: { readonly name: string; readonly clock: readonly ClockEntry[] } | undefined
}): VNode {
  const { clock, other } = props
  if (clock.length === 0) return <span class="muted">no events</span>
  return (
    <ul class="clock">
      {clock.map(({ actor, counter }) => {
        const isSeen = other?.clock.some((its) => its.actor === actor && its.counter >= counter)
        return (
          <li>
            <code>
              <b>{actor}</b> {exactTime(counter)}
            </code>
            {isSeen === false && <small>not seen by {other?.name}</small>}
          </li>
        )
      })}
    </ul>
  )
}
