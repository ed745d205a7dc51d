/** The latest slow requests that one node has received. */
import type { VNode } from 'preact'
import type { SlowRequest } from '../../api/node.ts'
import { useApi } from '../lib/api.ts'
import { latency, time, UNKNOWN } from '../lib/format.ts'
import { linkTo } from '../lib/location.ts'
import { SLOW } from '../lib/page.ts'
import { Card, Command, Empty, KeyName, Loaded, Table } from '../parts/basics.tsx'

const HEADINGS = ['Time', 'Request', 'Key', '>Shard', 'Result', '>Duration', 'Longest stages']

export function SlowRequests(props: { readonly node: string; readonly command: string }): VNode {
  const reply = useApi('slowRequests', { node: props.node }, SLOW)
  const aside = reply.data && reply.failure ? 'Last known state' : 'Newest first'
  return (
    <Card title="Slow requests" aside={aside} class="slow">
      <Loaded reply={reply} hidesCode>
        {(requests) =>
          requests.length === 0 ? (
            <Empty>No request to this node has exceeded its slowRequest setting.</Empty>
          ) : (
            <>
              <Table label="Slow requests" headings={HEADINGS} class="short">
                {requests.map((request) => (
                  <Row request={request} />
                ))}
              </Table>
              <div class="note">
                To see all stages:
                <Command text={props.command} />
              </div>
            </>
          )
        }
      </Loaded>
    </Card>
  )
}

function Row({ request }: { readonly request: SlowRequest }): VNode {
  const { at, kind, key, isKeyHidden, shard, code, totalMs, stages } = request
  return (
    <tr>
      <td>{time(at)}</td>
      <td>{kind}</td>
      <td class="fill">
        {key === null ? (
          <span class="muted">{isKeyHidden ? 'hidden' : UNKNOWN}</span>
        ) : (
          <a href={linkTo('data', { ...key })}>
            <KeyName name={key.key} />
          </a>
        )}
      </td>
      <td class="number">
        {shard === 0 ? UNKNOWN : <a href={linkTo('ring', { shard })}>{shard}</a>}
      </td>
      <td class={code === 'OK' ? '' : 'alarming'}>{code}</td>
      <td class="number">{latency(totalMs)}</td>
      <td>{stages.map(({ name, ms }) => `${name} ${latency(ms)}`).join(', ')}</td>
    </tr>
  )
}
