/** The Conflicts page: the keys with recent conflicts, and the conflicts of one key. */
import type { VNode } from 'preact'
import type { ConflictedKey, KeyRef } from '../../api/data.ts'
import { useApi } from '../lib/api.ts'
import { counted, time } from '../lib/format.ts'
import { linkTo } from '../lib/location.ts'
import { SLOW, type PageProps } from '../lib/page.ts'
import { Badge, Card, Empty, Loaded } from '../parts/basics.tsx'
import { ConflictView, OUTCOMES } from './conflict-view.tsx'

export function ConflictsPage({ query, setup, identity }: PageProps): VNode {
  const recent = useApi('conflictedKeys', {}, { ...SLOW, isPaused: !identity.mayObserve })
  const keys = recent.data ?? []
  const named = query.get('key')
  const chosen = named ? { keyspace: query.get('keyspace') ?? 'default', key: named } : keys[0]
  const current = chosen && { keyspace: chosen.keyspace, key: chosen.key }
  const isCurrent = ({ keyspace, key }: KeyRef) =>
    keyspace === current?.keyspace && key === current.key
  return (
    <div class="conflicts-page">
      <div class="stack">
        {keys.length > 0 && <RecentKeys keys={keys} isCurrent={isCurrent} />}
        <LookUp />
      </div>
      {current ? (
        <KeyConflicts
          target={current}
          at={query.get('at')}
          revision={keys.find(isCurrent)?.at ?? 0}
        />
      ) : (
        <div class="card">
          {identity.mayObserve ? (
            <Loaded reply={recent}>
              {() => (
                <Empty
                  icon="conflicts"
                  title="No recent conflicts"
                  command={setup.commands.conflict}
                >
                  A write conflicts if the key has changed since the writer read it. To see one, let
                  two writers change the same version of a key:
                </Empty>
              )}
            </Loaded>
          ) : (
            <Empty icon="conflicts" title="Look up a key">
              The list of all recent conflicts needs the permission <code>observe</code>. You can
              look up any key that you may read.
            </Empty>
          )}
        </div>
      )}
    </div>
  )
}

function RecentKeys(props: {
  readonly keys: readonly ConflictedKey[]
  readonly isCurrent: (key: KeyRef) => boolean
}): VNode {
  return (
    <Card title="Recent conflicts">
      <nav class="picker" aria-label="Keys with recent conflicts">
        {props.keys.map(({ keyspace, key, at, count }) => (
          <a
            href={linkTo('conflicts', { keyspace, key })}
            aria-current={props.isCurrent({ keyspace, key })}
          >
            <code>{key}</code>
            <small>
              {keyspace} · {counted(count, 'conflict')} · {time(at)}
            </small>
          </a>
        ))}
      </nav>
    </Card>
  )
}

function LookUp(): VNode {
  const submit = (event: Event): void => {
    event.preventDefault()
    const form = new FormData(event.currentTarget as HTMLFormElement)
    const [keyspace, key] = [form.get('keyspace') as string, form.get('key') as string]
    location.assign(linkTo('conflicts', { keyspace: keyspace || 'default', key }))
  }
  return (
    <Card title="Look up a key">
      <form class="search column" onSubmit={submit}>
        <input name="key" aria-label="Key" placeholder="Key" required />
        <input name="keyspace" aria-label="Keyspace" placeholder="Keyspace (default)" />
        <button class="button">Show its conflicts</button>
      </form>
    </Card>
  )
}

function KeyConflicts(props: {
  readonly target: KeyRef
  readonly at: string | null
  readonly revision: number
}): VNode {
  const { target, revision } = props
  const reply = useApi('conflicts', { ...target }, { revision })
  const at = props.at ?? reply.data?.[0]?.at
  return (
    <div class="stack">
      {at === undefined ? (
        <Card title={<code>{target.key}</code>}>
          <Loaded reply={reply}>
            {() => <Empty>No conflicts are recorded for this key.</Empty>}
          </Loaded>
        </Card>
      ) : (
        <ConflictView target={target} at={at} />
      )}
      {reply.data && reply.data.length > 1 && (
        <Card title="Latest conflicts of this key">
          <nav class="picker rows" aria-label="Conflicts of this key">
            {reply.data.map((row) => (
              <a
                href={linkTo('conflicts', { ...target, at: row.at })}
                aria-current={String(row.at) === String(at)}
              >
                {time(row.at)}{' '}
                <Badge tone={OUTCOMES[row.outcome].tone}>{OUTCOMES[row.outcome].name}</Badge>
                <small>{row.author && `write by ${row.author}`}</small>
              </a>
            ))}
          </nav>
        </Card>
      )}
    </div>
  )
}
