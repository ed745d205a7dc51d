/** The top of the Overview page: whether the cluster is healthy, why not, and what it survives. */
import type { VNode } from 'preact'
import type { Finding, Overview, Tolerance } from '../../api/cluster.ts'
import type { Reply } from '../../api/routes.ts'
import { capitalized, counted, time } from '../lib/format.ts'
import { Badge, Card, Command } from '../parts/basics.tsx'
import { Icon } from '../parts/icon.tsx'

export const HEALTH_TONES = {
  healthy: 'good',
  degraded: 'warning',
  unavailable: 'bad',
  unknown: 'bad',
} as const

const HEADLINES = {
  healthy: 'The cluster is healthy',
  degraded: 'The cluster is degraded',
  unavailable: 'Some data is unavailable',
  unknown: 'Some data may be unavailable',
}

/** The status knows nothing of, for example, a stopped backup, but the diagnosis does. */
export function diagnosedHealth(
  health: Overview['health'],
  findings: readonly Finding[],
): Overview['health'] {
  const hasError = findings.some(({ severity }) => severity === 'error')
  return health === 'healthy' && hasError ? 'degraded' : health
}

export function Health(props: {
  readonly overview: Overview
  readonly findings: readonly Finding[]
  readonly isStale: boolean
}): VNode {
  const { nodes, nodesUp, problems, tolerance, replicationFactor } = props.overview
  const health = diagnosedHealth(props.overview.health, props.findings)
  const warnings = props.findings.filter(({ severity }) => severity === 'warning').length
  const isWarned = health === 'healthy' && warnings > 0
  const tone = isWarned ? 'warning' : HEALTH_TONES[health]
  const headline = isWarned
    ? `The cluster is available, with ${counted(warnings, 'warning')}`
    : HEADLINES[health]
  const replicas =
    replicationFactor === null ? 'its replicas' : counted(replicationFactor, 'replica')
  const allWell = `Every node is up, and every shard has a leader and ${replicas}.`
  return (
    <section class={`card health ${tone}`}>
      <Icon name={tone} />
      <div>
        <h2>{props.isStale ? `Last known state: ${health}` : headline}</h2>
        {health === 'unknown' && 2 * nodesUp <= nodes && (
          <p>The responding node cannot reach most of the cluster.</p>
        )}
        {problems.length === 0 ? (
          <p>{tone === 'good' ? allWell : 'See the diagnosis below.'}</p>
        ) : (
          <ul>
            {problems.map((problem) => (
              <li>{capitalized(problem)}</li>
            ))}
          </ul>
        )}
      </div>
      {health !== 'unknown' && tolerance !== null && <Survival tolerance={tolerance} />}
    </section>
  )
}

function Survival({ tolerance: { nodes, domains } }: { readonly tolerance: Tolerance }): VNode {
  if (nodes < 0) {
    return (
      <p class="survival">
        <b>Quorum lost</b> until enough nodes return
      </p>
    )
  }
  const others = domains.map(({ label, count }) => counted(count, label)).join(', ')
  return (
    <p class="survival">
      {nodes === 0 ? 'Survives' : 'Survives the failure of'}
      <b>{nodes === 0 ? 'no further failure' : `any ${counted(nodes, 'node')}`}</b>
      {nodes > 0 && others !== '' && `or ${others}`}
    </p>
  )
}

const SEVERITY_TONES = { error: 'bad', warning: 'warning', note: 'info' } as const

export function Findings({ reply }: { readonly reply: Reply<readonly Finding[]> }): VNode | null {
  const { data: findings = [], failure } = reply
  if (findings.length === 0 && failure === undefined) return null
  return (
    <Card title="Diagnosis" aside="From kvctl doctor">
      {failure && (
        <p class="note alarming">The diagnosis could not be updated: {failure.message}</p>
      )}
      <ul class="findings">
        {findings.map(({ severity, problem, since, impact, advice, next }) => (
          <li>
            <Badge tone={SEVERITY_TONES[severity]}>{capitalized(severity)}</Badge>
            <div>
              <h3>
                {capitalized(problem)} {since > 0 && <small>since {time(since)}</small>}
              </h3>
              <p>{[impact, advice].filter(Boolean).map(sentence).join(' ')}</p>
            </div>
            {next !== '' && <Command text={next} />}
          </li>
        ))}
      </ul>
    </Card>
  )
}

function sentence(text: string): string {
  return capitalized(text.endsWith('.') ? text : `${text}.`)
}
