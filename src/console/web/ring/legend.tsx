/** Explains the ring's colors, and lists its nodes. */
import type { VNode } from 'preact'
import type { Ring, ShardState } from '../../api/cluster.ts'
import { bytes, count, rate } from '../lib/format.ts'
import { nodeColor } from '../lib/theme.ts'
import { Badge, Card, Meter, NodeName, Table } from '../parts/basics.tsx'
import { HEAT, peakOf, UNKNOWN_COLOR, type Coloring } from './colors.ts'
import { NODE_TRACKS_MAX } from './draw.ts'

/** The line outside of the shards that need attention. */
const STATE_LABELS: Readonly<Record<Exclude<ShardState, 'healthy'>, string>> = {
  moving: 'moving',
  'under-replicated': 'under-replicated',
  unknown: 'state unknown',
  leaderless: 'leaderless',
  unavailable: 'unavailable',
}

export function Legend({
  ring,
  coloring,
}: {
  readonly ring: Ring
  readonly coloring: Coloring
}): VNode {
  const peak = peakOf(ring, coloring)
  const unknown = coloring === 'size' ? ring.arcs.filter((arc) => arc.bytes === null).length : 0
  const tracks =
    ring.nodes.length <= NODE_TRACKS_MAX ? 'One inner track per node:' : 'Inner tracks:'
  const up = new Set(ring.nodes.filter(({ isUp }) => isUp).map(({ id }) => id))
  return (
    <ul class="legend ring-legend">
      {coloring === 'leader' && ring.arcs.some(({ leader }) => !up.has(leader)) && (
        <li>
          <i class="no-leader" /> no known leader
        </li>
      )}
      {unknown > 0 && (
        <li>
          <i style={{ background: UNKNOWN_COLOR }} /> unknown size
        </li>
      )}
      {coloring !== 'leader' && unknown < ring.arcs.length && (
        <li class="scale">
          0
          {HEAT.map((color) => (
            <i style={{ background: color }} />
          ))}
          {coloring === 'load' ? `${rate(peak)} requests per second` : bytes(peak)}
        </li>
      )}
      <li>{tracks}</li>
      {['leader', 'follower', 'learner'].map((role) => (
        <li>
          <i class={role} /> {role}
        </li>
      ))}
      {ring.arcs.some(({ replicas }) => replicas.some(({ node }) => !up.has(node))) && (
        <li>
          <i class="not-up" /> node not up
        </li>
      )}
      {Object.entries(STATE_LABELS).map(
        ([state, label]) =>
          ring.arcs.some((arc) => arc.state === state) && (
            <li>
              <i class={state} /> {label}
            </li>
          ),
      )}
    </ul>
  )
}

export function NodeList(props: {
  readonly ring: Ring
  readonly highlighted: number
  readonly onHighlight: (node: number) => void
}): VNode {
  const { nodes } = props.ring
  const isCut = nodes.length > NODE_TRACKS_MAX
  const byUrgency = nodes.toSorted(
    (a, b) => Number(a.isUp) - Number(b.isUp) || b.leaders - a.leaders,
  )
  const shown = isCut ? byUrgency.slice(0, NODE_TRACKS_MAX) : nodes
  const most = Math.max(...nodes.map(({ leaders }) => leaders))
  const mostReplicas = Math.max(...nodes.map(({ replicas }) => replicas))
  return (
    <Card
      title="Nodes"
      aside={isCut ? `${shown.length} of ${count(nodes.length)}: down, then most leaders` : ''}
    >
      <Table
        label="Nodes on the ring"
        headings={['Node', 'Leaders', 'Replicas']}
        class="ring-nodes"
      >
        {shown.map(({ id, isUp, leaders, replicas }) => (
          <tr key={id}>
            <td>
              <button
                type="button"
                class="plain"
                title="Highlight this node on the ring"
                aria-pressed={props.highlighted === id}
                onClick={() => props.onHighlight(props.highlighted === id ? 0 : id)}
              >
                <NodeName id={id} />
              </button>{' '}
              {!isUp && <Badge tone="bad">not up</Badge>}
            </td>
            {[[leaders, most] as const, [replicas, mostReplicas] as const].map(([value, max]) => (
              <td>
                <span class="gauge">
                  <b>{count(value)}</b>
                  <Meter share={value / max} color={isUp ? nodeColor(id) : 'var(--faint)'} />
                </span>
              </td>
            ))}
          </tr>
        ))}
      </Table>
    </Card>
  )
}
