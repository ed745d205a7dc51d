/** The Overview page: health, tasks and events. */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ClusterEvent, Move, Overview, Task, Work } from '../../api/cluster.ts'
import { shortened } from '../replies.ts'
import type { AdminReader } from '../source.ts'
import { healthOf, type Snapshot } from './snapshot.ts'
import { toleranceOf } from './tolerance.ts'

type Operator = wire.RunningOperator.$Properties

const PROBLEMS_SHOWN = 20
const EVENTS_SHOWN = 50
const TASKS_SHOWN = 20
const MOVES_SHOWN = 8
const TEXT_LENGTH_MAX = 500

/** The steps and reasons of operators, in a user's words. */
const STEPS = new Map([
  ['add-learner', 'adding the replica'],
  ['catch-up', 'copying data'],
  ['swap', 'switching replicas'],
  ['settle', 'finishing'],
  ['release-locks', 'waiting for transactions'],
  ['split', 'splitting'],
])
const REASONS = new Map([
  ['repair', 'repair'],
  ['vacate', 'node drain'],
  ['domains', 'failure domains'],
  ['asked', 'requested by an administrator'],
  ['balance', 'balancing'],
  ['size', 'shard size or load'],
])

export function overviewOf(snapshot: Snapshot, problems: readonly string[]): Overview {
  const { status } = snapshot.map
  const { nodes, nodesUp, shards, shardsWithLeader, underReplicated } = status
  const shown = problems.slice(0, PROBLEMS_SHOWN).map((text) => shortened(text, TEXT_LENGTH_MAX))
  if (problems.length > shown.length) shown.push(`${problems.length - shown.length} more problems`)
  const replicationFactor = status.replicasWanted || null
  const isMeasured =
    replicationFactor !== null && snapshot.shards.every((shard) => shard.bytes !== null)
  const bytes = isMeasured ? snapshot.shards.reduce((sum, shard) => sum + shard.bytes!, 0) : null
  const tolerance = toleranceOf(snapshot)
  // The tolerance counts every voter on a live node, including one that waits for a snapshot.
  const isOverstated =
    tolerance.nodes > 0 && status.problems.some(({ kind }) => kind === 'catching-up')
  return {
    nodes,
    nodesUp,
    shards,
    shardsWithLeader,
    underReplicated,
    bytes,
    health: healthOf(status, problems),
    problems: shown,
    replicationFactor,
    tolerance: isOverstated ? null : tolerance,
  }
}

export async function readWork(admin: AdminReader): Promise<Work> {
  const [tasks, events, operators] = await Promise.all([
    admin.list('tasks'),
    admin.list('events'),
    admin.list('operators'),
  ])
  const running = tasks.filter(({ state }) => state === 'running')
  return {
    tasks: running.slice(0, TASKS_SHOWN).map((task) => taskOf(task, operators)),
    moves: operators.slice(0, MOVES_SHOWN).map(moveOf),
    moveCount: operators.length,
    events: events.slice(-EVENTS_SHOWN).map(eventOf).reverse(),
  }
}

/** Merges the cluster's events with the changes that the console has observed. */
export function withChanges(work: Work | undefined, changes: readonly ClusterEvent[]): Work {
  const all = [...changes, ...(work?.events ?? [])].sort((a, b) => b.at - a.at)
  return { tasks: [], moves: [], moveCount: 0, ...work, events: all.slice(0, EVENTS_SHOWN) }
}

function moveOf({ id, shard, text, step, reason, bytes, bytesCopied }: Operator): Move {
  const words = { step: wordsFor(STEPS, step), reason: wordsFor(REASONS, reason) }
  const sizes = { bytes: bytes ?? 0, bytesCopied: bytesCopied ?? 0 }
  return { id: id ?? 0, shard: shard ?? 0, text: sentenceOf(text), ...words, ...sizes }
}

/** A name from a newer release is shown as it is. */
function wordsFor(words: ReadonlyMap<string, string>, name: string | null | undefined): string {
  return words.get(name ?? '') ?? shortened(name ?? '')
}

function sentenceOf(text: string | null | undefined): string {
  return shortened((text ?? '').replace(/^./, (letter) => letter.toUpperCase()))
}

/** A task does not report the size of its finished replicas, so they count as average ones. */
function progressOf(task: wire.TaskInfo.$Properties, operators: readonly Operator[]): number {
  const [done, left] = [task.done ?? 0, task.left ?? 0]
  const copying = (task.waiting ?? []).filter(({ code }) => code === 'CATCHING_UP')
  const copied = operators
    .filter(({ shard }) => copying.some((each) => each.shard === shard))
    .reduce((sum, { bytesCopied }) => sum + (bytesCopied ?? 0), 0)
  const share = copied / Math.max(1, copied + (task.bytesLeft ?? 0))
  return (done + left * share) / Math.max(1, done + left)
}

function taskOf(task: wire.TaskInfo.$Properties, operators: readonly Operator[]): Task {
  const { id, text, done, left, bytesLeft, secondsLeft, waiting } = task
  const reasons = (waiting ?? []).map(({ code }) => (code ?? '').toLowerCase().replaceAll('_', ' '))
  return {
    id: id ?? 0,
    done: done ?? 0,
    left: left ?? 0,
    bytesLeft: bytesLeft ?? 0,
    progress: progressOf(task, operators),
    secondsLeft: secondsLeft ?? 0,
    text: sentenceOf(text),
    waiting: [...new Set(reasons)],
  }
}

function eventOf({ at, text, state, note, by }: wire.EventInfo.$Properties): ClusterEvent {
  return {
    at: at ?? 0,
    tone: state === 'done' ? 'good' : state === 'cancelled' ? 'neutral' : 'bad',
    text: sentenceOf(text),
    detail: shortened([state, by, note].filter(Boolean).join(' · ')),
  }
}
