/** One shard: its replicas, their lag, and its locks. */
import type { VNode } from 'preact'
import type { ShardDetail } from '../../api/cluster.ts'
import type { Reply } from '../../api/routes.ts'
import { bytes, count, counted, rate, time, token, UNKNOWN } from '../lib/format.ts'
import { Badge, Card, Facts, KeyName, Loaded, NodeName, Table } from '../parts/basics.tsx'
import { IconButton } from '../parts/icon.tsx'
import { STATE_TONES } from './colors.ts'

export function ShardCard(props: {
  readonly shard: string
  readonly reply: Reply<ShardDetail>
  readonly onClose: () => void
}): VNode {
  const state = props.reply.data?.arc.state
  const aside = (
    <>
      {state && <Badge tone={STATE_TONES[state]}>{state}</Badge>}
      <IconButton icon="close" label="Close the shard" onClick={props.onClose} />
    </>
  )
  return (
    <Card title={`Shard ${props.shard}`} aside={aside} class="shard">
      <Loaded reply={props.reply}>{(detail) => <Detail {...detail} />}</Loaded>
    </Card>
  )
}

function Detail({ arc, replicas, locks, lockHolders }: ShardDetail): VNode {
  const holders = lockHolders === 0 ? 'none' : counted(lockHolders ?? 0, 'transaction')
  return (
    <>
      {arc.state === 'unavailable' && (
        <p class="note alarming">
          This shard has no quorum. Its keys are unavailable until enough replicas return.
        </p>
      )}
      <Facts
        facts={[
          ['Size', bytes(arc.bytes)],
          ['Load', `${rate(arc.load)} req/s`],
          ['Locks', lockHolders === null ? UNKNOWN : holders],
          ['Tokens', <code>{`${token(arc.start)} – ${token(arc.end - 1)}`}</code>],
        ]}
      />
      <Table label="Replicas" headings={['Replica', 'Role', '>Applied', '>Lag']}>
        {replicas.map(({ node, role, applied, lag }) => (
          <tr key={node}>
            <td>
              <NodeName id={node} />
            </td>
            <td class={applied === null ? 'alarming' : ''}>{role}</td>
            <td class="number">{applied === null ? UNKNOWN : count(applied)}</td>
            <td class="number">{lag === null ? UNKNOWN : count(lag)}</td>
          </tr>
        ))}
      </Table>
      {locks.length > 0 && (
        <Table label="Locks" headings={['First locked key', '>Keys', '>Since']} class="short">
          {locks.map(({ transaction, key, keys, since }) => (
            <tr key={transaction} title={`Transaction ${transaction}`}>
              <td class="fill">
                {key === null ? <span class="muted">not shown</span> : <KeyName name={key} />}
              </td>
              <td class="number">{count(keys)}</td>
              <td class="number">{time(since)}</td>
            </tr>
          ))}
        </Table>
      )}
    </>
  )
}
