/** The Data page: keyspaces, their keys by prefix, and hot keys. Keys are read only on request. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { KeyspaceRow } from '../../api/data.ts'
import { useApi } from '../lib/api.ts'
import { bytes, count, counted, duration, rate, time } from '../lib/format.ts'
import { linkTo } from '../lib/location.ts'
import { SLOW, type PageProps } from '../lib/page.ts'
import { Card, Empty, Loaded, Table } from '../parts/basics.tsx'
import { Icon } from '../parts/icon.tsx'
import { Preview } from '../parts/value.tsx'
import { KeyCard } from './key-card.tsx'

const LIMITS = { first: 100, all: 1000 }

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

function Keys(props: {
  readonly keyspace: string
  readonly prefix: string
  /** Undefined if the keyspace is not listed. */
  readonly readable: readonly string[] | undefined
  readonly selected: string | null
  readonly example: string
}): VNode {
  const { keyspace, prefix, readable = [''], selected } = props
  const [typed, setTyped] = useState(prefix)
  const [limit, setLimit] = useState(LIMITS.first)
  const [revision, setRevision] = useState(0)
  const isDenied = readable.length === 0
  const reply = useApi(
    'keys',
    { keyspace, prefix, limit },
    { revision, keepsPrevious: true, isPaused: isDenied, isOnce: prefix !== '' },
  )
  const search = (event: Event): void => {
    event.preventDefault()
    if (typed === prefix) setRevision(revision + 1)
    else location.assign(linkTo('data', { keyspace, prefix: typed }))
  }
  if (isDenied) {
    return (
      <Card title="Keys">
        <Empty icon="lock" title="Not permitted">
          You may not read the keys of this keyspace.
        </Empty>
      </Card>
    )
  }
  return (
    <Card title="Keys" aside={reply.data && `${count(reply.data.rows.length)} shown`}>
      <form class="search" onSubmit={search}>
        <input
          aria-label="Key prefix"
          placeholder="Key prefix, such as user:"
          value={typed}
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
        <button class="button">List</button>
      </form>
      {!readable.includes('') && (
        <p class="note">
          You may read the keys that start with{' '}
          {readable.map((each) => (
            <a class="prefix" href={linkTo('data', { keyspace, prefix: each })}>
              {each}
            </a>
          ))}
        </p>
      )}
      <Loaded reply={reply}>
        {({ rows, hasMore, isTimedOut }) => (
          <>
            {rows.length === 0 ? (
              !isTimedOut && <NoKeys {...props} />
            ) : (
              <Table label="Keys" headings={['Key', 'Value', '>Written']} class="keys">
                {rows.map(({ key, value, timestamp }) => (
                  <tr key={key} class={key === selected ? 'selected' : ''}>
                    <td class="fill">
                      <a href={linkTo('data', { keyspace, prefix, key })}>
                        <code>{key}</code>
                      </a>
                    </td>
                    <td class="fill">
                      <Preview value={value} />
                    </td>
                    <td class="number muted">{time(timestamp)}</td>
                  </tr>
                ))}
              </Table>
            )}
            {isTimedOut && (
              <p class="note alarming">
                The search took too long and was stopped, so keys may be missing. Use kvctl scan for
                a complete list.
              </p>
            )}
            {hasMore && (
              <p class="note">
                There are more keys. Keys are stored in hash order, so these are a sample; a longer
                prefix narrows it.{' '}
                {limit < LIMITS.all && (
                  <button type="button" class="plain link" onClick={() => setLimit(LIMITS.all)}>
                    Show up to {count(LIMITS.all)}
                  </button>
                )}
              </p>
            )}
          </>
        )}
      </Loaded>
    </Card>
  )
}

function NoKeys(props: {
  readonly keyspace: string
  readonly prefix: string
  readonly example: string
}): VNode {
  const { keyspace, prefix, example } = props
  if (prefix !== '') return <Empty>No key starts with this prefix.</Empty>
  const option = keyspace === 'default' ? '' : ` --keyspace ${keyspace}`
  return (
    <Empty icon="data" title="No keys yet" command={example + option}>
      Write the first one in a terminal:
    </Empty>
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
