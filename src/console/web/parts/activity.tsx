/** What the cluster is doing and has done: tasks, replica moves and events. */
import type { VNode } from 'preact'
import type { ClusterEvent, Task, Work } from '../../api/cluster.ts'
import { bytes, count, duration, time } from '../lib/format.ts'
import { linkTo } from '../lib/location.ts'
import { Badge } from './basics.tsx'

export function Events(props: {
  readonly label: string
  readonly events: readonly ClusterEvent[]
}): VNode {
  return (
    <ol class="events" aria-label={props.label} tabIndex={0}>
      {props.events.map(({ at, tone, text, detail }) => (
        <li class={tone}>
          <span>
            {text} <small>{detail}</small>
          </span>
          <time>{time(at)}</time>
        </li>
      ))}
    </ol>
  )
}

export function Moves({ work: { moves, moveCount } }: { readonly work: Work }): VNode {
  return (
    <ul class="moves">
      {moves.map(({ id, shard, text, step, reason, bytes: size, bytesCopied }) => (
        <li key={id}>
          <span>
            {shard === 0 ? text : <a href={linkTo('ring', { shard })}>{text}</a>}{' '}
            <small>
              {reason}
              {size > 0 && ` · ${bytes(bytesCopied)} of ${bytes(size)}`}
            </small>
          </span>
          <Badge tone="info">{step}</Badge>
        </li>
      ))}
      {moveCount > moves.length && (
        <li class="muted">and {count(moveCount - moves.length)} more</li>
      )}
    </ul>
  )
}

export function TaskProgress({ task }: { readonly task: Task }): VNode {
  const { id, text, done, left, bytesLeft, progress, secondsLeft, waiting } = task
  return (
    <div class="task">
      <p>
        {text} <small>task {id}</small>
      </p>
      <progress value={progress} aria-label={text} />
      <small>
        {count(done)} of {count(done + left)} done
        {bytesLeft > 0 && ` · ${bytes(bytesLeft)} left`}
        {secondsLeft > 0 && ` · about ${duration(secondsLeft)}`}
        {waiting.length > 0 && ` · waiting: ${waiting.join(', ')}`}
      </small>
    </div>
  )
}
