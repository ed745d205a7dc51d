/** The result and the steps of a search, as text and as a section of the report. */
import { formatCount } from '../../syntax/counted.ts'
import { drawChart, escapeMarkup, type Series } from './chart.ts'
import { GENERATOR_REMEDY } from './generator.ts'
import { FAILURE_COLOR, htmlTable, REFERENCE_COLOR } from './html-page.ts'
import { describeEvent, type TimelineEvent } from './periods.ts'
import type { Failure, Search, Step } from './search.ts'
import { timelineLine } from './timeline.ts'

export const STEP_TITLES = [
  'offered/s',
  'seconds',
  'ops/s',
  'p50 ms',
  'p99 ms',
  'errors',
  'verdict',
]
const REASONS: Readonly<Record<Failure, string>> = {
  generator: 'the generator was the limit',
  errors: 'operations failed',
  backlog: 'the backlog grew',
  latency: 'the p99 was too high',
}

export function stepCells(step: Step): string[] {
  return [
    formatCount(step.rate),
    String(step.durationMs / 1000),
    formatCount(Math.round(step.operationsPerSecond)),
    ...['p50', 'p99'].map((name) => step.latencyWithFailedMs[name]!.toFixed(2)),
    formatCount(Object.values(step.errors).reduce((sum, count) => sum + count, 0)),
    step.verdict,
  ]
}

export function describeResult({ rate, maxP99Ms, limitedBy }: Search): string {
  const limit = `a p99 within ${maxP99Ms} ms`
  if (limitedBy === 'interrupted') return `No rate with ${limit} was confirmed yet.`
  if (rate === null) return `No rate with ${limit} was confirmed: ${REASONS[limitedBy]}.`
  const found = `${limitedBy === 'generator' ? 'at least ' : ''}${formatCount(rate)} ops/s`
  return `Highest rate with ${limit}: ${found}. Above it, ${REASONS[limitedBy]}.`
}

function lastRunTitle({ rate }: Search): string {
  return rate === null ? 'The last run' : 'The confirming run'
}

/**
 * Each step records the events that are under way, so one that outlasts a step is joined with its
 * continuation. A node that is down throughout is no change.
 */
function changesDuring(steps: readonly Step[]): string[] {
  const changes: { event: TimelineEvent; isOld: boolean; lastStep: number }[] = []
  for (const [step, { events }] of steps.entries()) {
    for (const event of events) {
      const isOutage = event.kind === 'node-down'
      const earlier = changes.find(
        ({ event: { kind, text, end }, lastStep }) =>
          lastStep === step - 1 &&
          end === undefined &&
          (isOutage ? text === event.text : kind === event.kind),
      )
      if (earlier === undefined) {
        const isOld = isOutage && step === 0 && event.fromSecond === 0
        changes.push({ event, isOld, lastStep: step })
      } else {
        // The steps' counts of replicas overlap, so they are left out.
        const text = isOutage ? event.text : event.kind
        earlier.event = { ...earlier.event, text, end: event.end }
        earlier.lastStep = step
      }
    }
  }
  return changes.flatMap(({ event, isOld, lastStep }) => {
    if (lastStep < steps.length - 1) return describeEvent(event, `step ${lastStep + 1}`)
    return isOld && event.end === undefined ? [] : describeEvent(event)
  })
}

export function searchWarnings({ limitedBy, steps }: Search): string[] {
  const events = changesDuring(steps)
  const bound = steps.findLast(({ verdict }) => verdict !== 'passed')
  const warnings: string[] = []
  if (limitedBy === 'interrupted') warnings.push('The search was interrupted.')
  else if (bound?.generator.isLimit) {
    const rate = formatCount(bound.rate)
    warnings.push(
      `The generator was at its limit at ${rate} ops/s, so the cluster may take more. ${GENERATOR_REMEDY}`,
    )
  }
  if (events.length > 0)
    warnings.push(`The cluster changed during the search: ${events.join('; ')}.`)
  return warnings
}

export function describeSearch(search: Search): string {
  const table = [STEP_TITLES, ...search.steps.map(stepCells)].map(timelineLine)
  return [...table, '', describeResult(search), '', `${lastRunTitle(search)}:`].join('\n')
}

export function searchSection(search: Search): string {
  const steps = search.steps.toSorted((a, b) => a.rate - b.rate)
  // A step without any operation has no place on a logarithmic axis.
  const pointsOf = (some: readonly Step[], name: string) =>
    some
      .map((step) => [step.rate, step.latencyWithFailedMs[name]!] as const)
      .filter(([, ms]) => ms > 0)
  const marks = (name: string, color: string, has: (step: Step) => boolean): Series => {
    return { name, color, isMarks: true, points: pointsOf(steps.filter(has), 'p99') }
  }
  const limit = [0, steps.at(-1)?.rate ?? 0].map((rate) => [rate, search.maxP99Ms] as const)
  const series = [
    ...['p50', 'p99'].map((name) => ({ name, points: pointsOf(steps, name) })),
    { name: 'limit', points: limit, color: REFERENCE_COLOR, isReference: true },
    marks(
      'failed',
      FAILURE_COLOR,
      ({ verdict }) => verdict !== 'passed' && verdict !== 'generator',
    ),
    marks('limited by the generator', '#999', ({ verdict }) => verdict === 'generator'),
    marks('confirmed', '#009e73', (step) => search.rate !== null && step === search.steps.at(-1)),
  ].filter(({ points }) => points.length > 0)
  const axes = { x: { title: 'offered ops/s' }, y: { title: 'ms', isLogarithmic: true } }
  return `<h2>${escapeMarkup(describeResult(search))}</h2>
${drawChart({ title: 'Latency by rate, with failed operations', ...axes, series })}
${htmlTable([STEP_TITLES, ...search.steps.map(stepCells)])}
<h2>${lastRunTitle(search)}</h2>
`
}
