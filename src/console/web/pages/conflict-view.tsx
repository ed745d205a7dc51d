/** One conflict: base, theirs and mine side by side, the reason and the outcome. */
import type { VNode } from 'preact'
import type { ConflictDetail, ConflictSide, KeyRef, Span } from '../../api/data.ts'
import { useApi } from '../lib/api.ts'
import { capitalized } from '../lib/format.ts'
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
  openedBy,
}: {
  readonly target: KeyRef
  readonly at: string
  readonly openedBy: string | undefined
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
    <Card title={<code>{target.key}</code>} aside={aside} class="conflict" openedBy={openedBy}>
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
              {field.isPreview && <span class="muted"> (preview; compared below)</span>}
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
  return (
    <table class="diff" aria-label="Base, theirs and mine">
      <thead>
        <tr>
          {SIDES.map(([name, meaning]) => (
            <th scope="col" class={name}>
              {capitalized(name)} <small>{meaning}</small>
              <p>{originOf(conflict[name])}</p>
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {conflict.diff.map((block) => (
          <tr class={block.changedBy}>
            {SIDES.map(([name]) => {
              const isChanged = [name, 'both'].includes(block.changedBy) && name !== 'base'
              return (
                <td class={isChanged ? `${name} changed` : name}>
                  {block[name].map((span) => pieceOf(span, name))}
                  {conflict[name].isPreview && <span class="omitted">… only a preview</span>}
                </td>
              )
            })}
          </tr>
        ))}
      </tbody>
      <tfoot>
        <tr>
          {SIDES.map(([name]) => {
            const { clock, clockDropped } = conflict[name]
            const other = name === 'mine' ? 'theirs' : 'mine'
            return (
              <td class={name}>
                {clock && <small>Vector clock</small>}
                {clock && <Clock clock={clock} dropped={clockDropped} other={other} />}
              </td>
            )
          })}
        </tr>
      </tfoot>
    </table>
  )
}

/** Each word is a box, so that a line does not break at a hyphen of a date. */
function originOf({ origin, type }: ConflictSide): (VNode | string)[] {
  const words = (type === null ? origin : `${type} · ${origin}`).split(' ')
  return words.flatMap((word) => [<span>{word}</span>, ' '])
}

function pieceOf({ kind, text }: Span, side: string): VNode | string {
  if (kind === 'omitted') return <span class="omitted">… {text} …</span>
  if (kind === 'same') return text
  return side === 'base' ? <del>{text}</del> : <ins>{text}</ins>
}

function Result({
  outcome,
  result,
  reason,
  reasonCode,
  overlap,
  verdict,
  policy,
  advice,
  command,
}: ConflictDetail): VNode {
  return (
    <div class="result">
      <h3>Outcome</h3>
      <div>
        <p>{OUTCOMES[outcome].text}</p>
        {result && <ValueText value={result.value} />}
        {result && <small>Vector clock of the result</small>}
        {result?.clock && <Clock clock={result.clock} dropped={result.clockDropped} />}
      </div>
      <h3>Clocks</h3>
      <p>{verdict.join(' ')}</p>
      <h3>Reason</h3>
      <div>
        {capitalized(reason)}.{' '}
        <small>
          {reasonCode}, policy {policy}
        </small>
        {overlap.length > 0 && <pre>{overlap.join('\n')}</pre>}
      </div>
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
