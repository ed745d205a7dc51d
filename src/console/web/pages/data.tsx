/** The Data page: keyspaces, their keys by prefix, and hot keys. Keys are read only on request. */
import type { VNode } from 'preact'
import type { KeyspaceRow } from '../../api/data.ts'
import { useApi } from '../lib/api.ts'
import { bytes, counted, duration, rate } from '../lib/format.ts'
import { linkTo } from '../lib/location.ts'
import { SLOW, type PageProps } from '../lib/page.ts'
import { Card, Empty, Loaded, Table } from '../parts/basics.tsx'
import { Icon } from '../parts/icon.tsx'
import { KeyCard } from './key-card.tsx'
import { Keys } from './key-list.tsx'

export function DataPage({ query, setup, identity }: PageProps): VNode {
  const reply = useApi('keyspaces', {}, SLOW)
  const keyspaces = reply.data ?? []
  const keyspace =
    query.get('keyspace') ??
    (keyspaces.find(({ readable }) => readable.length > 0) ?? keyspaces[0])?.name
  const readable = keyspaces.find(({ name }) => name === keyspace)?.readable
  const prefix = query.get('prefix') ?? readable?.[0] ?? ''
  const key = query.get('key')
  return (
    <Loaded reply={reply}>
      {() =>
        keyspace === undefined ? (
          <Empty icon="lock" title="Not permitted">
            The user {identity.user} may not read any keys.
          </Empty>
        ) : (
          <>
            <Keyspaces keyspaces={keyspaces} current={keyspace} />
            <div class="halves">
              <Keys
                key={`${keyspace} ${prefix}`}
                {...{ keyspace, prefix, readable }}
                position={{
                  after: query.get('after') ?? undefined,
                  before: query.get('before') ?? undefined,
                }}
                selected={key}
                example={setup.commands.put}
              />
              <div class="stack">
                {key !== null && <KeyCard keyspace={keyspace} name={key} />}
                {identity.mayObserve && <HotKeys />}
              </div>
            </div>
          </>
        )
      }
    </Loaded>
  )
}

function Keyspaces(props: {
  readonly keyspaces: readonly KeyspaceRow[]
  readonly current: string
}): VNode {
  return (
    <nav class="keyspaces" aria-label="Keyspaces">
      {props.keyspaces.map(({ name, readable, usage }) => (
        <a
          class="card"
          href={linkTo('data', { keyspace: name })}
          aria-current={name === props.current}
        >
          <b>
            <Icon name={readable.length === 0 ? 'lock' : 'data'} /> {name}
          </b>
          {usage && (
            <>
              <span>
                {usage.keys === null
                  ? 'unknown usage'
                  : `${counted(usage.keys, 'key')} · ${bytes(usage.bytes)}`}
                {usage.quotaBytes > 0 && ` of ${bytes(usage.quotaBytes)}`}
              </span>
              <small>
                policy {usage.policy} · history {duration(usage.retentionMs / 1000)}
              </small>
            </>
          )}
        </a>
      ))}
    </nav>
  )
}

function HotKeys(): VNode {
  const reply = useApi('hotKeys', {}, SLOW)
  return (
    <Card title="Hot keys" aside="Per second, sampled, in all keyspaces">
      <Loaded reply={reply}>
        {(keys) =>
          keys.length === 0 ? (
            <Empty>No key has received many requests in the last 20 seconds.</Empty>
          ) : (
            <Table
              label="Hot keys"
              headings={['Key', '>Shard', '>Requests', '>Lock waits', '>Conflicts']}
            >
              {keys.map(({ key, shard, requests, lockWaits, conflicts }) => (
                <tr>
                  <td class="fill">
                    {key === null ? (
                      <span class="muted">hidden</span>
                    ) : (
                      <a href={linkTo('data', { ...key })}>
                        <code>{key.key}</code>
                      </a>
                    )}
                  </td>
                  <td class="number">
                    <a href={linkTo('ring', { shard })}>{shard}</a>
                  </td>
                  {[requests, lockWaits, conflicts].map((value) => (
                    <td class="number">{rate(value)}</td>
                  ))}
                </tr>
              ))}
            </Table>
          )
        }
      </Loaded>
    </Card>
  )
}
