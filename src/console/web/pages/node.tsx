/** The page of one node. */
import type { VNode } from 'preact'
import { useEffect } from 'preact/hooks'
import type { NodeRow } from '../../api/cluster.ts'
import type { NodeDetail, NodeHistory } from '../../api/node.ts'
import { useApi } from '../lib/api.ts'
import { bytes, count, counted, duration, latency, rate, UNKNOWN } from '../lib/format.ts'
import { linkTo } from '../lib/location.ts'
import { LIVE, SLOW, type PageProps } from '../lib/page.ts'
import { lastMinutes, minutesOf, PERIODS } from '../lib/period.ts'
import { Badge, Card, Choice, Empty, Loaded, NodeName, Table } from '../parts/basics.tsx'
import { Chart } from '../parts/chart.tsx'
import { FigureRow } from '../parts/figures.tsx'
import { ALARMING_SHARE, NodeLink, NodeState } from '../parts/node-state.tsx'
import { SlowRequests } from './slow-requests.tsx'

export function NodePage({ node, query }: PageProps & { readonly node: string }): VNode {
  const reply = useApi('node', { node }, LIVE)
  const history = useApi('nodeHistory', { node }, SLOW)
  const minutes = minutesOf(query)
  const isSilent = history.failure !== undefined || (history.data?.missing.length ?? 0) > 0
  useEffect(() => scrollTo(0, 0), [])
  return (
    <>
      <div class="section-head node-head">
        {reply.data && <Heading {...reply.data.node} />}
        <a href={linkTo('nodes')}>All nodes</a>
      </div>
      <Loaded reply={reply}>
        {(detail) => (
          <>
            <Figures node={detail.node} history={isSilent ? undefined : history.data} />
            <div class="section-head">
              <h2>History</h2>
              {isSilent && <small>the node does not report its history</small>}
              <Choice
                label="Period"
                options={PERIODS}
                value={minutes}
                onChange={(chosen) => location.replace(linkTo('nodes', { node, minutes: chosen }))}
              />
            </div>
            <Loaded reply={history}>{(data) => <Charts {...data} minutes={minutes} />}</Loaded>
            <Peers {...detail} />
            <SlowRequests node={node} command={detail.slowCommand} />
          </>
        )}
      </Loaded>
    </>
  )
}

function Heading(node: NodeRow): VNode {
  const { id, address, zone, host, labels, version, uptimeSeconds } = node
  const facts = [
    ...[address, zone && `zone ${zone}`, host && `host ${host}`, ...labels, version],
    uptimeSeconds !== null && `up ${duration(uptimeSeconds)}`,
  ]
  return (
    <>
      <h2>
        <NodeName id={id} />
      </h2>
      <NodeState state={node.state} />
      {node.isPlacementLeader && <Badge tone="neutral">placement leader</Badge>}
      <small>{facts.filter(Boolean).join(' · ')}</small>
    </>
  )
}

function Figures(props: {
  readonly node: NodeRow
  readonly history: NodeHistory | undefined
}): VNode {
  const { diskFreeBytes: free, diskTotalBytes: total, cpuCores, ...node } = props.node
  const { memoryBytes: used, memoryLimitBytes: limit } = node
  const { p50Ms, p99Ms } = props.history?.series ?? {}
  const isDiskFull = free !== null && total !== null && total - free > ALARMING_SHARE * total
  const isMemoryFull = used !== null && limit !== null && used > ALARMING_SHARE * limit
  const cpu = cpuCores === null ? UNKNOWN : `${Math.round(100 * cpuCores)}%`
  const figures = [
    ['Latency, p99', latency(p99Ms?.at(-1)), `p50 ${latency(p50Ms?.at(-1))}`, false],
    ['Requests per second', rate(node.requestsPerSecond), `CPU ${cpu}`, false],
    ['Disk free', bytes(free), `of ${bytes(total)}`, isDiskFull],
    ['Memory', bytes(used), `of ${bytes(limit)}`, isMemoryFull],
    ['Replicas', count(node.replicas), counted(node.leaders, 'leader'), false],
  ] as const
  return <FigureRow figures={figures} />
}

function Charts({
  series,
  minutes,
  ...history
}: NodeHistory & { readonly minutes: number }): VNode {
  const { times, line } = lastMinutes(history.times, minutes)
  if (times.length === 0) return <Empty>There are no samples to show.</Empty>
  const { reads, writes, readP99Ms, writeP99Ms, memoryBytes, memoryLimitBytes } = series
  const charts = [
    ['Requests per second', rate, line('Reads', 'blue', reads), line('Writes', 'teal', writes)],
    ['Latency, p99', latency, line('Reads', 'blue', readP99Ms), line('Writes', 'teal', writeP99Ms)],
    ['Round trip to peers', latency, line('Median', 'violet', series.roundTripMs)],
    ['Disk latency', latency, line('Mean log write', 'amber', series.logWriteMs)],
    ['Disk space', bytes, line('Free', 'teal', series.diskFreeBytes)],
    [
      'Memory',
      bytes,
      line('Used', 'violet', memoryBytes),
      line('Limit', 'faint', memoryLimitBytes),
    ],
  ] as const
  return (
    <div class="charts">
      {charts.map(([title, format, ...lines]) => (
        <Chart {...{ title, times, format, lines }} />
      ))}
    </div>
  )
}

const PEER_HEADINGS = [
  'Peer',
  'Address',
  'State',
  '>Shared shards',
  '>Led by the peer',
  '>Clock offset',
]

function Peers({ peers, peerCount }: NodeDetail): VNode {
  const aside = peers.length < peerCount ? `${peers.length} of ${count(peerCount)}` : undefined
  return (
    <Card title="Peers" aside={aside}>
      {peers.length === 0 ? (
        <Empty>This is the only node of the cluster.</Empty>
      ) : (
        <Table label="Peers" headings={PEER_HEADINGS} class="short">
          {peers.map((peer) => (
            <tr key={peer.id}>
              <td>
                <NodeLink id={peer.id} />
              </td>
              <td>
                {peer.address} {peer.zone !== '' && <small>zone {peer.zone}</small>}
              </td>
              <td>
                <NodeState state={peer.state} />
              </td>
              <td class="number">{count(peer.sharedShards)}</td>
              <td class="number">{count(peer.ledShards)}</td>
              <td class={peer.isClockWrong ? 'number alarming' : 'number'}>
                {latency(peer.clockAheadMs)}
              </td>
            </tr>
          ))}
        </Table>
      )}
    </Card>
  )
}
