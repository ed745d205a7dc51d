/** The Data page: keyspaces, their keys by prefix, and hot keys. Keys are read only on request. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { KeyspaceRow } from '../../api/data.ts'
import { useApi } from '../lib/api.ts'
import { bytes, counted, duration, rate } from '../lib/format.ts'
import { linkTo } from '../lib/location.ts'
import { SLOW, type PageProps } from '../lib/page.ts'
import { Card, Empty, KeyName, Loaded, Table } from '../parts/basics.tsx'
import { Icon } from '../parts/icon.tsx'
import { KeyCard } from './key-card.tsx'
import { Keys, type KeysProps } from './key-list.tsx'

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
            <Browser
              {...{ keyspace, prefix, readable, identity }}
              position={{
                after: query.get('after') ?? undefined,
                before: query.get('before') ?? undefined,
              }}
              selected={key}
              example={setup.commands.put}
            />
          </>
        )
      }
    </Loaded>
  )
}

/** The list and the open key, which are read again together so that they agree. */
function Browser({ identity, ...props }: KeysProps & Pick<PageProps, 'identity'>): VNode {
  const { keyspace, prefix, position, selected } = props
  const [listings, setListings] = useState(0)
  const [clicks, setClicks] = useState(0)
  // A change of health may end a failure, or a search that took too long.
  const revision = `${listings} ${identity.summary?.health}`
  const reply = useApi(
    'key',
    { keyspace, key: selected ?? '' },
    { revision: `${revision} ${clicks}`, isPaused: selected === null },
  )
  const close = (): void => {
    document.querySelector<HTMLElement>('.keys .selected a')?.focus()
    location.assign(linkTo('data', { keyspace, prefix, ...position }))
  }
  return (
    <div class="halves">
      <Keys
        {...props}
        revision={revision}
        opened={reply.data}
        onList={() => setListings(listings + 1)}
        onOpen={() => setClicks(clicks + 1)}
      />
      <div class="stack">
        {selected !== null && (
          <KeyCard {...{ keyspace, reply, clicks }} name={selected} onClose={close} />
        )}
        {identity.mayObserve && <HotKeys />}
      </div>
    </div>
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
  const missing = reply.data?.missingNodes ?? 0
  return (
    <Card title="Hot keys" aside="Per second, sampled, in all keyspaces">
      <Loaded reply={reply}>
        {({ keys }) =>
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
                        <KeyName name={key.key} />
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
      {missing > 0 && <p class="note">Without {counted(missing, 'node')} that did not report.</p>}
    </Card>
  )
}
