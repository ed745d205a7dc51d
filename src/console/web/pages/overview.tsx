/** The Overview page. */
import type { VNode } from 'preact'
import type { Overview, Traffic, Work } from '../../api/cluster.ts'
import type { Reply } from '../../api/routes.ts'
import { useApi } from '../lib/api.ts'
import { bytes, count, counted, latency, rate } from '../lib/format.ts'
import { linkTo } from '../lib/location.ts'
import { LIVE, SLOW, type PageProps } from '../lib/page.ts'
import { lastMinutes, minutesOf, PERIODS } from '../lib/period.ts'
import { Events, Moves, TaskProgress } from '../parts/activity.tsx'
import { Card, Command, Choice, Empty, Loaded } from '../parts/basics.tsx'
import { Chart } from '../parts/chart.tsx'
import { FigureRow } from '../parts/figures.tsx'
import { Tour } from '../parts/tour.tsx'
import { BackupsCard } from './backups.tsx'
import { Findings, Health } from './health.tsx'

export function OverviewPage({ query, setup, findings }: PageProps): VNode {
  const overview = useApi('overview', {}, LIVE)
  const traffic = useApi('traffic', {}, SLOW)
  const work = useApi('work', {}, LIVE)
  const minutes = minutesOf(query)
  const missing = traffic.data?.missing.length ?? 0
  return (
    <>
      <Loaded reply={overview}>
        {(data) => (
          <>
            <Health
              overview={data}
              findings={findings.data ?? []}
              isStale={overview.failure !== undefined}
            />
            <Figures overview={data} traffic={traffic.failure ? undefined : traffic.data} />
          </>
        )}
      </Loaded>
      <Findings reply={findings} />
      <div class="section-head">
        <h2>Traffic</h2>
        {missing > 0 && <small>without {counted(missing, 'node')} that did not report</small>}
        <Choice
          label="Period"
          options={PERIODS}
          value={minutes}
          onChange={(chosen) => location.replace(linkTo('overview', { minutes: chosen }))}
        />
      </div>
      <Loaded reply={traffic}>{(data) => <Charts traffic={data} minutes={minutes} />}</Loaded>
      <Tour steps={setup.tour} page="overview" />
      <Activity work={work} />
      <BackupsCard />
    </>
  )
}

function Figures(props: {
  readonly overview: Overview
  readonly traffic: Traffic | undefined
}): VNode {
  const { nodes, nodesUp, shards, shardsWithLeader, underReplicated, ...rest } = props.overview
  const { requests, errors, p50, p99 } = props.traffic ?? {}
  const leaderless = shards - shardsWithLeader
  const shardTrouble =
    leaderless > 0
      ? `${count(leaderless)} without a known leader`
      : `${count(underReplicated)} under-replicated`
  const figures = [
    [
      'Nodes up',
      `${count(nodesUp)} / ${count(nodes)}`,
      `${count(nodes - nodesUp)} not responding`,
      nodesUp < nodes,
    ],
    ['Shards', count(shards), shardTrouble, leaderless + underReplicated > 0],
    [
      'Data',
      bytes(rest.bytes),
      rest.replicationFactor === null
        ? 'unknown without placement'
        : `${counted(rest.replicationFactor, 'replica')} of each shard`,
      false,
    ],
    [
      'Requests per second',
      rate(requests?.at(-1)),
      `${rate(errors?.at(-1))} failed`,
      Boolean(errors?.at(-1)),
    ],
    ['Latency, p99', latency(p99?.at(-1)), `p50 ${latency(p50?.at(-1))}`, false],
  ] as const
  return <FigureRow figures={figures} />
}

function Charts({
  traffic,
  minutes,
}: {
  readonly traffic: Traffic
  readonly minutes: number
}): VNode {
  const { times, line } = lastMinutes(traffic.times, minutes)
  const { reads, writes, p50, p99, errors, conflicts } = traffic
  return (
    <div class="charts">
      <Chart
        {...{ title: 'Requests per second', times, format: rate }}
        lines={[line('Reads', 'blue', reads), line('Writes', 'teal', writes)]}
      />
      <Chart
        {...{ title: 'Latency', times, format: latency }}
        lines={[line('p99', 'violet', p99), line('p50', 'blue', p50)]}
      />
      <Chart
        {...{ title: 'Errors per second', times, format: rate }}
        lines={[line('Failures', 'red', errors), line('Conflicts', 'amber', conflicts)]}
      />
    </div>
  )
}

function Activity({ work }: { readonly work: Reply<Work> }): VNode {
  const { data, failure } = work
  const isIdle = data?.tasks.length === 0 && data.moveCount === 0
  return (
    <div class="halves">
      <Card title="Tasks and moves">
        <Loaded reply={failure ? { failure } : work}>
          {(running) => (
            <>
              {running.resumeCommand !== undefined && (
                <div class="note">
                  Rebalancing is paused. To resume it:
                  <Command text={running.resumeCommand} />
                </div>
              )}
              {running.tasks.map((task) => (
                <TaskProgress key={task.id} task={task} />
              ))}
              <Moves work={running} />
              {isIdle && (
                <Empty>Nothing is running. Drains, splits and replica moves appear here.</Empty>
              )}
            </>
          )}
        </Loaded>
      </Card>
      <Card title="Recent events">
        <Loaded reply={work}>
          {({ events }) =>
            events.length > 0 ? (
              <Events label="Recent events" events={events} />
            ) : (
              <Empty>No events yet. Failures, leader changes and finished tasks appear here.</Empty>
            )
          }
        </Loaded>
      </Card>
    </div>
  )
}
