/** The Nodes page: all nodes by zone and host. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { NodeRow } from '../../api/cluster.ts'
import { useApi } from '../lib/api.ts'
import { bytes, count, counted, duration, heldData, latency, rate, UNKNOWN } from '../lib/format.ts'
import { LIVE, type PageProps } from '../lib/page.ts'
import { nodeColor } from '../lib/theme.ts'
import { Badge, Card, Empty, Loaded, Meter, Table } from '../parts/basics.tsx'
import { IconButton } from '../parts/icon.tsx'
import { ALARMING_SHARE, NodeLink, NodeState } from '../parts/node-state.tsx'
import { NodePage } from './node.tsx'
import { Rebalance } from './rebalance.tsx'

/** With more nodes than this, zones start collapsed. */
const EXPANDED_MAX = 60
const HEADINGS = [
  'Node',
  'State',
  'Leaders',
  'Replicas',
  'Data (deviation)',
  'Disk',
  'Memory',
  'CPU',
  '>Req/s',
  '>Clock offset',
]

export function NodesPage(props: PageProps): VNode {
  const node = props.query.get('node')
  return node === null ? <AllNodes {...props} /> : <NodePage key={node} node={node} {...props} />
}

function AllNodes({ identity }: PageProps): VNode {
  const reply = useApi('nodes', {}, LIVE)
  return (
    <>
      <Loaded reply={reply}>{(nodes) => <Zones nodes={nodes} />}</Loaded>
      <Rebalance mayOperate={identity.mayOperate} nodes={reply.data ?? []} />
    </>
  )
}

function Zones({ nodes }: { readonly nodes: readonly NodeRow[] }): VNode {
  const [filter, setFilter] = useState('')
  const matching = nodes.filter((node) => searchText(node).includes(filter.trim().toLowerCase()))
  const unnamed = nodes.some(({ zone }) => zone !== '') ? 'Nodes without a zone' : 'All nodes'
  const most = {
    leaders: Math.max(...nodes.map(({ leaders }) => leaders)),
    replicas: Math.max(...nodes.map(({ replicas }) => replicas)),
    bytes: Math.max(1, ...nodes.map(({ data }) => data?.bytes ?? 0)),
  }
  return (
    <>
      <div class="section-head">
        <p class="muted">{summaryOf(nodes)}</p>
        <input
          type="search"
          aria-label="Filter the nodes"
          placeholder="Filter by node, address, label or state"
          value={filter}
          onInput={(event) => setFilter(event.currentTarget.value)}
        />
      </div>
      {grouped(matching, ({ zone }) => zone).map(([zone, members]) => (
        <Zone
          key={zone}
          {...{ zone, members, most, unnamed }}
          startsOpen={matching.length <= EXPANDED_MAX}
        />
      ))}
      {matching.length === 0 && <Empty>No node matches the filter.</Empty>}
    </>
  )
}

function searchText({ id, address, zone, host, labels, state }: NodeRow): string {
  return [`node ${id}`, address, zone, host, ...labels, state].join('\n').toLowerCase()
}

function grouped(
  nodes: readonly NodeRow[],
  nameOf: (node: NodeRow) => string,
): [string, NodeRow[]][] {
  const groups = new Map<string, NodeRow[]>()
  for (const node of nodes) groups.set(nameOf(node), [...(groups.get(nameOf(node)) ?? []), node])
  return [...groups].sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))
}

function summaryOf(nodes: readonly NodeRow[]): string {
  const total = (field: 'leaders' | 'replicas') => nodes.reduce((sum, node) => sum + node[field], 0)
  const up = `${count(nodes.filter(({ isUp }) => isUp).length)} of ${counted(nodes.length, 'node')} up`
  return `${up} · ${counted(total('leaders'), 'leader')} · ${counted(total('replicas'), 'replica')}`
}

type Most = Readonly<Record<'leaders' | 'replicas' | 'bytes', number>>

function Zone(props: {
  readonly zone: string
  readonly members: readonly NodeRow[]
  readonly most: Most
  readonly startsOpen: boolean
  /** The title if the zone has no name. */
  readonly unnamed: string
}): VNode {
  const { zone, members, most } = props
  const [chosen, setChosen] = useState<boolean>()
  const isOpen = chosen ?? props.startsOpen
  const title = zone === '' ? props.unnamed : `Zone ${zone}`
  const notUp = members.filter(({ isUp }) => !isUp).length
  const aside = (
    <>
      {notUp > 0 && <Badge tone="bad">{count(notUp)} not up</Badge>}
      {zone !== '' && summaryOf(members)}
      <IconButton
        icon={isOpen ? 'down' : 'right'}
        label={`${isOpen ? 'Hide' : 'Show'} the nodes`}
        onClick={() => setChosen(!isOpen)}
      />
    </>
  )
  return (
    <Card title={title} aside={aside}>
      {isOpen && (
        <Table label={title} headings={HEADINGS} class="nodes">
          {grouped(members, ({ host }) => host).map(([host, onHost]) => (
            <>
              {host !== '' && (
                <tr class="group">
                  <td colSpan={HEADINGS.length}>Host {host}</td>
                </tr>
              )}
              {onHost.map((node) => (
                <Row key={node.id} node={node} most={most} />
              ))}
            </>
          ))}
        </Table>
      )}
    </Card>
  )
}

function Row({ node, most }: { readonly node: NodeRow; readonly most: Most }): VNode {
  const { id, isUp, leaders, replicas, diskFreeBytes, diskTotalBytes, memoryBytes } = node
  const { memoryLimitBytes: limit, cpuCores, clockAheadMs } = node
  const color = isUp ? nodeColor(id) : 'var(--faint)'
  const uptime = node.uptimeSeconds === null ? '' : `${duration(node.uptimeSeconds)} · `
  const memory = `${bytes(memoryBytes)}${limit ? ` of ${bytes(limit)}` : ''}`
  return (
    <tr>
      <td>
        <NodeLink id={id} />{' '}
        {node.isPlacementLeader && <Badge tone="neutral">placement leader</Badge>}
        <small>{[node.address, ...node.labels].join(' · ')}</small>
      </td>
      <td>
        <NodeState state={node.state} />
        <small>{isUp ? `${uptime}${node.version}` : 'not responding'}</small>
      </td>
      <Gauge
        text={(node.state !== 'unknown' || leaders > 0) && count(leaders)}
        share={leaders / most.leaders}
        color={color}
      />
      <Gauge text={count(replicas)} share={replicas / most.replicas} color={color} />
      <Gauge
        text={node.data !== null && heldData(node.data)}
        share={(node.data?.bytes ?? 0) / most.bytes}
        color={color}
      />
      <Gauge
        text={diskFreeBytes !== null && `${bytes(diskFreeBytes)} free`}
        share={diskTotalBytes ? 1 - (diskFreeBytes ?? 0) / diskTotalBytes : 0}
      />
      <Gauge text={memoryBytes !== null && memory} share={limit ? (memoryBytes ?? 0) / limit : 0} />
      <Gauge text={cpuCores !== null && `${Math.round(100 * cpuCores)}%`} share={cpuCores ?? 0} />
      <td class="number">{rate(node.requestsPerSecond)}</td>
      <td class={node.isClockWrong ? 'number alarming' : 'number'}>
        {latency(isUp ? clockAheadMs : null)}
      </td>
    </tr>
  )
}

/** @param props.text false = unknown */
function Gauge(props: {
  readonly text: string | false
  readonly share: number
  readonly color?: string
}): VNode {
  const { text, share, color = share > ALARMING_SHARE ? 'var(--red)' : 'var(--faint)' } = props
  if (text === false) return <td>{UNKNOWN}</td>
  return (
    <td>
      {text}
      <Meter share={share} color={color} />
    </td>
  )
}
