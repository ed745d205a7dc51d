/** Values and vector clocks. */
import type { VNode } from 'preact'
import type { ClockEntry, ShownValue } from '../../api/data.ts'
import { exactTime } from '../lib/format.ts'

/** The beginning of a value on one line. */
export function Preview({ value: { type, text, isCut } }: { readonly value: ShownValue }): VNode {
  if (type === 'deleted' || type === 'expired') return <span class="muted">{type}</span>
  if (text === '') return <span class="muted">empty {type}</span>
  const prefix = type === 'bytes' ? '0x' : ''
  const line =
    type === 'list'
      ? `[${text.replaceAll('\n', ', ')}${isCut ? '' : ']'}`
      : prefix + text.replaceAll('\n', type === 'bytes' ? '' : '↵')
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

const MARKS = { unseen: '* not seen by', uncertain: '? may have been pruned by' }

export function Clock(props: {
  readonly clock: readonly ClockEntry[]
  /** The entries up to this counter have been pruned. */
  readonly dropped?: number
  /** The side to which the marks of the entries refer. */
  readonly other?: string
}): VNode {
  const { clock, dropped = 0, other } = props
  if (clock.length === 0 && dropped === 0) return <span class="muted">no events</span>
  return (
    <ul class="clock">
      {clock.map(({ actor, counter, mark }) => (
        <li>
          <code>
            <b>{actor}</b> {exactTime(counter)}
          </code>
          {mark && (
            <small>
              {MARKS[mark]} {other}
            </small>
          )}
        </li>
      ))}
      {dropped > 0 && <li class="muted">pruned up to {exactTime(dropped)}</li>}
    </ul>
  )
}
