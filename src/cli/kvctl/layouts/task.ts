/** Output layouts for tasks, the shards that they wait for, and events. */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Layout } from '../output/output.ts'
import { counted } from '../../../syntax/counted.ts'
import { formatTimestamp } from '../../../syntax/times.ts'
import { formatBytes, formatSeconds } from '../../../syntax/units.ts'

export type Task = wire.TaskInfo.$Properties
type WaitingShard = wire.WaitingShard.$Properties

/** Table text for the reason of an operator. Structured output keeps the stored value. */
export const REQUESTERS = new Map<string, string>(
  Object.entries({
    repair: 'repair',
    vacate: 'drain',
    domains: 'failure domains',
    asked: 'administrator',
    balance: 'balancing',
    size: 'shard size or load',
  }),
)

/** Table text for a waiting code and its detail. Structured output keeps the code. */
const WAITS = new Map<string, (detail: string, operator: string) => string>(
  Object.entries<(detail: string, operator: string) => string>({
    CATCHING_UP: (progress) => withDetail('catching up', percentText(progress)),
    THROTTLED: () => 'throttled',
    NO_TARGET: (domain) => withDetail('no target node', domain),
    NO_SUCCESSOR: (address) => `no node has joined at ${address}`,
    NO_SPACE: (node) => `no space on node ${node}`,
    SHARED_DOMAIN: (label) => `no target node in another ${label}`,
    SHARD_BUSY: (_, operator) =>
      operator === '' ? 'being changed' : `another change goes first (${operator})`,
    NO_QUORUM: () => 'no quorum',
    NODE_DOWN: (node) => `node ${node} unavailable`,
    LOCKS_HELD: (count) => withDetail('locks held', count),
    PAUSED: (reason) => withDetail('paused', reason),
    FAILED: (error) => withDetail('last attempt failed', error),
    HOT_TOKEN: (what) => (what === '' ? 'hot partition' : `${what} would cross shards`),
  }),
)

export const TASKS: Layout<Task> = {
  columns: [
    { title: 'task', text: ({ id }) => String(id), right: true },
    { title: 'description', text: ({ text }) => text ?? '' },
    { title: 'state', text: ({ state }) => state ?? '' },
    { title: 'remaining', text: (task) => ofRunning(task, String(task.left ?? 0)), right: true },
    {
      title: 'size',
      text: (task) => ofRunning(task, formatBytes(task.bytesLeft ?? 0)),
      right: true,
    },
    { title: 'time left', text: timeLeftText, right: true },
    { title: 'waiting for', text: waitsText },
    { title: 'note', text: ({ note }) => note ?? '' },
    { title: 'requested by', text: ({ by }) => by ?? '', wide: true },
    { title: 'created at', text: ({ createdAt }) => formatTimestamp(createdAt ?? 0), wide: true },
    { title: 'ended at', text: ({ endedAt }) => formatTimestamp(endedAt ?? 0), wide: true },
  ],
  data: taskData,
  name: ({ id }) => String(id),
  empty: 'no tasks',
}

export const WAITING: Layout<WaitingShard> = {
  columns: [
    {
      title: 'shard',
      text: ({ shard }) => (shard ? String(shard) : 'placement group'),
      right: true,
    },
    { title: 'waiting for', text: waitingText },
  ],
  data: ({ shard, code, detail }) => ({ shard, code, detail }),
  name: ({ shard }) => String(shard),
  empty: 'no shards are waiting',
}

export const EVENTS: Layout<wire.EventInfo.$Properties> = {
  columns: [
    { title: 'time', text: ({ at }) => formatTimestamp(at ?? 0) },
    { title: 'description', text: ({ text }) => text ?? '' },
    { title: 'result', text: ({ state }) => state ?? '' },
    { title: 'note', text: ({ note }) => note ?? '' },
    { title: 'requested by', text: requesterText },
    { title: 'id', text: ({ kind, id }) => `${kind ?? ''} ${id ?? 0}`, wide: true },
  ],
  data: ({ at, kind, id, text, state, note, by }) => ({ at, kind, id, text, state, note, by }),
  name: ({ kind, id }) => `${kind ?? ''} ${id ?? 0}`,
  empty: 'no recent events',
}

/** Whether the task applies a rebalancing plan. */
export function isPlan({ text }: Task): boolean {
  return text?.startsWith('rebalance') === true
}

/** The id of the rebalancing plan that the task applies; empty for other tasks. */
export function planOf({ text }: Task): string {
  return /^rebalance by plan (\w+)/.exec(text ?? '')?.[1] ?? ''
}

/** Time left at the recent rate; empty after too little progress. Exported for tests. */
export function timeLeftText(task: Task): string {
  const { left, lately, bytesLeft, bytesLately, latelyMs, secondsLeft } = task
  if (secondsLeft) return formatSeconds(secondsLeft)
  const seconds = (latelyMs ?? 0) / 1000
  // Moves run concurrently, so the time until the first has finished says little about their rate.
  if (seconds < 60 && lately === 1) return ''
  const [remaining, moved] = bytesLately ? [bytesLeft, bytesLately] : [left, lately]
  return moved && remaining ? formatSeconds((remaining / moved) * seconds) : ''
}

/** The first waiting shard and the number of others. */
function waitsText({ waiting }: Task): string {
  const [first, ...more] = waiting ?? []
  if (first === undefined) return ''
  if (first.code === 'NO_SUCCESSOR') return waitingText(first)
  const others = more.length === 0 ? '' : `, and ${more.length} more`
  const whose = first.shard ? `shard ${first.shard}` : 'placement group'
  return `${whose}: ${waitingText(first)}${others}`
}

/**
 * One line for tasks that are awaited together, such as
 * `remove node 4: 3 replicas and 12 MiB left, 2 MiB/s, about 6s`.
 * @param width in characters. A longer line loses the names, then figures, and the reason last.
 */
export function progressText(tasks: readonly Task[], width = Infinity): string {
  const sum = (of: (task: Task) => number | null | undefined): number =>
    tasks.reduce((total, task) => total + (of(task) ?? 0), 0)
  const [left, bytes] = [sum((task) => task.left), sum((task) => task.bytesLeft)]
  const rate = sum(({ bytesLately, latelyMs }) =>
    latelyMs ? ((bytesLately ?? 0) * 1000) / latelyMs : 0,
  )
  const unit = tasks.every(({ kind }) => kind === 'split') ? 'split' : 'replica'
  // The tasks share the senders, so one speeds up when another ends.
  const time =
    tasks.length === 1
      ? timeLeftText(tasks[0]!)
      : rate > 0 && formatSeconds(Math.ceil(bytes / rate))
  // The size is 0 while it is unknown, as during the splits of a plan.
  const size = bytes > 0 ? formatBytes(bytes) : ''
  const amount = `${counted(left, unit)}${size && ` and ${size}`} left`
  const shortAmount = `${size || counted(left, unit)} left`
  const speed = rate > 0 && `${formatBytes(Math.round(rate))}/s`
  const duration = time && `about ${time}`
  const waiting = tasks.flatMap((task) => task.waiting ?? []).filter(isObstacle)
  const obstacle = waitsText({ waiting })
  const cause = tasks.find(({ slowCause }) => slowCause)?.slowCause ?? ''
  const line = (slow: string, ...figures: readonly (string | false)[]): string => {
    const why = obstacle || (cause && `${slow}: ${cause}`)
    return `${figures.filter(Boolean).join(', ')}${why && `; ${why}`}`
  }
  const names = tasks.map(({ id, text }) => text || `task ${id ?? 0}`).join(', ')
  const whole = line('below snapshotRate', amount, speed, duration)
  const forms = [
    `${names}: ${whole}`,
    whole,
    line('slow', shortAmount, speed, duration),
    line('slow', shortAmount, duration),
    line('slow', shortAmount),
  ]
  return forms.find(({ length }) => length <= width) ?? (obstacle || cause || shortAmount)
}

/** Copying, its own changes and the wait for a free slot are the normal course of a task. */
function isObstacle({ code, operator }: WaitingShard): boolean {
  if (code === 'SHARD_BUSY') return Boolean(operator)
  return code !== 'CATCHING_UP' && code !== 'THROTTLED'
}

/** @param progress `done/total` */
function percentText(progress: string): string {
  const [done = 0, total = 0] = progress.split('/').map(Number)
  return total > 0 ? `${Math.min(100, Math.floor((100 * done) / total))}%` : ''
}

function waitingText({ code, detail, operator }: WaitingShard): string {
  // A newer server may send a code that this version does not know.
  return (
    WAITS.get(code ?? '')?.(detail ?? '', operator ?? '') ?? withDetail(code ?? '', detail ?? '')
  )
}

function withDetail(text: string, detail: string): string {
  return detail === '' ? text : `${text} (${detail})`
}

/** For an operator, `by` is its reason. For a task, it is a user name. */
function requesterText({ kind, by }: wire.EventInfo.$Properties): string {
  return (kind === 'operator' ? REQUESTERS.get(by ?? '') : undefined) ?? by ?? ''
}

function ofRunning({ state }: Task, text: string): string {
  return state === 'running' ? text : ''
}

function taskData(task: Task): object {
  const { id, kind, text, by, state, note, createdAt, endedAt } = task
  const { left, done, dropped, bytesLeft, lately, bytesLately } = task
  return {
    id,
    kind,
    text,
    by,
    state,
    note,
    createdAt,
    endedAt,
    left,
    done,
    dropped,
    bytesLeft,
    lately,
    bytesLately,
    secondsLeft: task.secondsLeft,
    slowCause: task.slowCause || undefined,
    waiting: (task.waiting ?? []).map(WAITING.data),
  }
}
