/** One conflict: base, theirs and mine side by side, the reason and the outcome. */
import type { VNode } from 'preact'
import type { ConflictDetail, ConflictSide, KeyRef, Span } from '../../api/data.ts'
import { useApi } from '../lib/api.ts'
import { capitalized, time } from '../lib/format.ts'
import { linkTo } from '../lib/location.ts'
import { Badge, Card, Command, Loaded } from '../parts/basics.tsx'
import { Clock, ValueText } from '../parts/value.tsx'

export const OUTCOMES = {
  rejected: {
    tone: 'bad',
    name: 'Rejected',
    text: 'Mine was rejected, and the key kept their value.',
  },
  merged: { tone: 'good', name: 'Merged', text: 'Both changes were merged into this value:' },
  won: {
    tone: 'warning',
    name: 'Mine won',
    text: 'Mine replaced theirs, which stays in the history.',
  },
  lost: {
    tone: 'warning',
    name: 'Mine lost',
    text: 'Theirs was kept. Mine is only in the conflict log.',
  },
  applied: { tone: 'good', name: 'Applied', text: 'Mine was applied as written.' },
} as const

const SIDES = [
  ['base', 'What both started from'],
  ['theirs', 'Stored in the meantime'],
  ['mine', 'The write that conflicted'],
] as const

export function ConflictView({
  target,
  at,
}: {
  readonly target: KeyRef
  readonly at: string | number
}): VNode {
  const reply = useApi('conflict', { ...target, at })
  const outcome = reply.data && OUTCOMES[reply.data.outcome]
  const aside = (
    <>
      <a href={linkTo('data', { ...target })}>Current value</a>
      {outcome && <Badge tone={outcome.tone}>{outcome.name}</Badge>}
    </>
  )
  return (
    <Card title={<code>{target.key}</code>} aside={aside} class="conflict">
      <Loaded reply={reply}>
        {(conflict) => (
          <>
            <p class="note">{capitalized(conflict.headline)}.</p>
            {conflict.fields.length > 0 && <Fields {...conflict} />}
            <Sides {...conflict} />
            <Result {...conflict} />
          </>
        )}
      </Loaded>
    </Card>
  )
}

function Fields({ fields, moreFields }: ConflictDetail): VNode {
  return (
    <table class="diff fields" aria-label="Conflicting fields">
      <thead>
        <tr>
          <th scope="col">Conflicting field</th>
          {SIDES.map(([name]) => (
            <th scope="col" class={name}>
              {capitalized(name)}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {fields.map((field) => (
          <tr class="both">
            <td>
              {field.path === '' ? 'the whole document' : field.path}
              {field.isTruncated && <span class="muted"> (truncated)</span>}
            </td>
            {SIDES.map(([name]) => (
              <td class={name === 'base' ? name : `${name} changed`}>
                {field[name] ?? <span class="muted">absent</span>}
              </td>
            ))}
          </tr>
        ))}
        {moreFields > 0 && (
          <tr>
            <td colSpan={SIDES.length + 1}>… {moreFields} more</td>
          </tr>
        )}
      </tbody>
    </table>
  )
}

function Sides(conflict: ConflictDetail): VNode {
  const { theirs, mine, diff } = conflict
  const others = {
    base: undefined,
    theirs: { name: 'mine', clock: mine.clock },
    mine: theirs ? { name: 'theirs', clock: theirs.clock } : undefined,
  }
  return (
    <table class="diff" aria-label="Base, theirs and mine">
      <thead>
        <tr>
          {SIDES.map(([name, meaning]) => (
            <th scope="col" class={name}>
              {capitalized(name)} <small>{meaning}</small>
              <p>{originOf(name, conflict[name])}</p>
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {diff.map((block) => (
          <tr class={block.changedBy}>
            {SIDES.map(([name]) => {
              const isChanged = [name, 'both'].includes(block.changedBy) && name !== 'base'
              return (
                <td class={isChanged ? `${name} changed` : name}>
                  {block[name].map((span) => pieceOf(span, name))}
                </td>
              )
            })}
          </tr>
        ))}
      </tbody>
      <tfoot>
        <tr>
          {SIDES.map(([name]) => (
            <td>
              <small>Vector clock</small>
              <Clock clock={conflict[name]?.clock ?? []} other={others[name]} />
            </td>
          ))}
        </tr>
      </tfoot>
    </table>
  )
}

function originOf(name: string, side: ConflictSide | null): string {
  if (side === null) return name === 'base' ? 'unknown' : 'the key had no version'
  const { author, timestamp, type, isTruncated } = side
  const parts = [author && `by ${author}`, time(timestamp), type, isTruncated && 'truncated']
  return parts.filter(Boolean).join(' · ')
}

function pieceOf({ kind, text }: Span, side: string): VNode | string {
  if (kind === 'omitted') return <span class="omitted">… {text} …</span>
  if (kind === 'same') return text
  return side === 'base' ? <del>{text}</del> : <ins>{text}</ins>
}

function Result({
  outcome,
  merged,
  reason,
  reasonCode,
  policy,
  advice,
  command,
}: ConflictDetail): VNode {
  return (
    <div class="result">
      <h3>Outcome</h3>
      <div>
        <p>{OUTCOMES[outcome].text}</p>
        {merged && <ValueText value={merged} />}
      </div>
      <h3>Reason</h3>
      <p>
        {capitalized(reason)}.{' '}
        <small>
          {reasonCode}, policy {policy}
        </small>
      </p>
      {advice.length > 0 && (
        <>
          <h3>What to do</h3>
          <ul>
            {advice.map((sentence) => (
              <li>{sentence}</li>
            ))}
          </ul>
        </>
      )}
      <h3>In a terminal</h3>
      <Command text={command} />
    </div>
  )
}
