/** A preview of the rebalance plan. Planning is expensive and audited, so it runs on request. */
import type { VNode } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import type { NodeRow, RebalancePlan } from '../../api/cluster.ts'
import { useApi } from '../lib/api.ts'
import { bytes, capitalized, count, duration, heldData } from '../lib/format.ts'
import { linkTo } from '../lib/location.ts'
import { Card, Command, Empty, Facts, Loaded, NodeName, Table } from '../parts/basics.tsx'

export function Rebalance(props: {
  readonly mayOperate: boolean
  readonly nodes: readonly NodeRow[]
}): VNode {
  const { mayOperate, nodes } = props
  const [request, setRequest] = useState(0)
  /** The last request that a change of the nodes has outdated. */
  const [outdated, setOutdated] = useState(0)
  useLayoutEffect(() => setOutdated(request), [JSON.stringify(nodes.map(placementOf))])
  const isCurrent = request > outdated
  const reply = useApi('rebalance', { request }, { isPaused: !isCurrent, isOnce: true })
  const button = (
    <button
      type="button"
      class="button"
      disabled={!mayOperate}
      onClick={() => setRequest(request + 1)}
    >
      Preview the plan
    </button>
  )
  return (
    <Card title="Rebalance" aside={button}>
      {isCurrent ? (
        <Loaded reply={reply}>{(plan) => <Plan {...plan} />}</Loaded>
      ) : (
        <p class="note">
          {outdated > 0 && 'The nodes have changed since the last preview. '}
          {mayOperate
            ? 'The preview lists the moves that would spread the replicas evenly. It changes nothing.'
            : 'A preview needs the permission operate.'}
        </p>
      )}
    </Card>
  )
}

/** What a plan depends on. Figures such as the load change all the time, and are left out. */
function placementOf({ id, state, isUp, zone, host, labels, replicas }: NodeRow): unknown[] {
  return [id, state, isUp, zone, host, labels, replicas]
}

function Plan({ nothing, moves, moveCount, warnings, command, ...plan }: RebalancePlan): VNode {
  if (moveCount === 0) {
    const text = [nothing, ...warnings].map(capitalized).join('. ')
    return <Empty icon={warnings.length > 0 ? 'warning' : 'good'}>{text}.</Empty>
  }
  return (
    <>
      <Facts
        facts={[
          [
            'Shards',
            `${count(plan.shardsBefore)} before, ${count(plan.shardsBefore + plan.splitCount)} after`,
          ],
          ['Moves', count(moveCount)],
          ['To copy', bytes(plan.bytes)],
          ['Estimated time', duration(plan.seconds)],
        ]}
      />
      {plan.splitCount > 0 && (
        <p class="note alarming">Splits are permanent, because shards never merge.</p>
      )}
      {warnings.map((warning) => (
        <p class="note alarming">{capitalized(warning)}</p>
      ))}
      {plan.nodes.length > 0 && (
        <Table label="Data of each node" headings={['Node', '>Before', '>After']} class="short">
          {plan.nodes.map(({ id, before, after }) => (
            <tr>
              <td>
                <NodeName id={id} />
              </td>
              <td class="number">{heldData(before)}</td>
              <td class="number">{heldData(after)}</td>
            </tr>
          ))}
        </Table>
      )}
      <Table label="Planned moves" headings={['Shard', 'From', 'To', '>Size']} class="short">
        {moves.map(({ shard, part, from, to, bytes: size }) => (
          <tr>
            <td>
              {shard === 0 ? (
                'Placement'
              ) : (
                <a href={linkTo('ring', { shard })}>
                  Shard {shard}
                  {part && `, part ${part.number} of ${part.of}`}
                </a>
              )}
            </td>
            <td>{from === 0 ? 'new replica' : <NodeName id={from} />}</td>
            <td>{to === 0 ? 'chosen later' : <NodeName id={to} />}</td>
            <td class="number">{bytes(size)}</td>
          </tr>
        ))}
      </Table>
      <div class="note">
        {moveCount > moves.length && `These are the first ${moves.length} moves. `}To apply the
        plan:
        <Command text={command} />
      </div>
    </>
  )
}
