/** The Conflicts page: the keys with recent conflicts, and the conflicts of one key. */
import type { VNode } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { ConflictedKeys, KeyRef } from '../../api/data.ts'
import { useApi } from '../lib/api.ts'
import { counted, time } from '../lib/format.ts'
import { linkTo } from '../lib/location.ts'
import { SLOW, type PageProps } from '../lib/page.ts'
import { Badge, Card, Empty, KeyName, Loaded } from '../parts/basics.tsx'
import { ConflictView, OUTCOMES } from './conflict-view.tsx'

export function ConflictsPage({ query, setup, identity }: PageProps): VNode {
  const recent = useApi('conflictedKeys', {}, { ...SLOW, isPaused: !identity.mayObserve })
  const { keys = [], hasMore = false, missingShards = 0 } = recent.data ?? {}
  // A conflict that the page has chosen by itself must not take the focus.
  const [choices, setChoices] = useState(0)
  const onChoose = (): void => setChoices(choices + 1)
  const named = query.get('key')
  const chosen = named ? { keyspace: query.get('keyspace') ?? 'default', key: named } : keys[0]
  const current = chosen && { keyspace: chosen.keyspace, key: chosen.key }
  const isCurrent = ({ keyspace, key }: KeyRef) =>
    keyspace === current?.keyspace && key === current.key
  return (
    <div class="conflicts-page">
      <div class="stack">
        {(keys.length > 0 || missingShards > 0) && (
          <RecentKeys {...{ keys, hasMore, missingShards, isCurrent, onChoose }} />
        )}
        <LookUp onChoose={onChoose} />
      </div>
      {current ? (
        <KeyConflicts
          target={current}
          at={named ? query.get('at') : null}
          latest={keys.find(isCurrent)?.at ?? 0}
          {...{ choices, onChoose }}
        />
      ) : (
        <div class="card">
          {identity.mayObserve ? (
            <Loaded reply={recent}>
              {() =>
                missingShards > 0 ? (
                  <Empty icon="warning" title="Not available">
                    The shards that responded have no recent conflicts.
                  </Empty>
                ) : (
                  <Empty
                    icon="conflicts"
                    title="No recent conflicts"
                    command={setup.commands.conflict}
                  >
                    A write conflicts if the key has changed since the writer read it. To see one,
                    let two writers change the same version of a key:
                  </Empty>
                )
              }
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

function RecentKeys(
  props: ConflictedKeys & {
    readonly onChoose: () => void
    readonly isCurrent: (key: KeyRef) => boolean
  },
): VNode {
  return (
    <Card title="Recent conflicts">
      {props.missingShards > 0 && (
        <p class="note alarming">
          Keys may be missing: no leader responded for {counted(props.missingShards, 'shard')}.
        </p>
      )}
      <nav class="picker" aria-label="Keys with recent conflicts">
        {props.keys.map(({ keyspace, key, at, count }) => (
          <a
            key={`${keyspace} ${key}`}
            href={linkTo('conflicts', { keyspace, key })}
            onClick={props.onChoose}
            aria-current={props.isCurrent({ keyspace, key })}
          >
            <KeyName name={key} />
            <small>
              {keyspace} · {counted(count, 'conflict')} · {time(at)}
            </small>
          </a>
        ))}
      </nav>
      {props.hasMore && <p class="note">Other keys have older conflicts.</p>}
    </Card>
  )
}

function LookUp({ onChoose }: { readonly onChoose: () => void }): VNode {
  const submit = (event: Event): void => {
    event.preventDefault()
    const form = new FormData(event.currentTarget as HTMLFormElement)
    const [keyspace, key] = [form.get('keyspace') as string, form.get('key') as string]
    onChoose()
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

/** Puts the key's newest conflict into the address, so that a later one does not replace it. */
function Newest(props: {
  readonly target: KeyRef
  readonly revision: string
  readonly openedBy: string | undefined
}): VNode {
  const { target, revision, openedBy } = props
  const reply = useApi('conflicts', { ...target }, { revision })
  const at = reply.data?.[0]?.at
  const { hash } = location
  useEffect(() => {
    if (at === undefined || location.hash !== hash) return
    location.replace(linkTo('conflicts', { ...target, at }))
  }, [at, hash])
  return (
    <Card title={<code>{target.key}</code>} openedBy={openedBy}>
      <Loaded reply={at === undefined ? reply : {}}>
        {() => <Empty>No conflicts are recorded for this key.</Empty>}
      </Loaded>
    </Card>
  )
}

function KeyConflicts(props: {
  readonly target: KeyRef
  readonly at: string | null
  /** The time of the key's latest conflict; 0 = unknown. */
  readonly latest: number
  /** How often the user has chosen a conflict. */
  readonly choices: number
  readonly onChoose: () => void
}): VNode {
  const { target, at, latest, choices } = props
  const revision = `${latest} ${choices}`
  const reply = useApi('conflicts', { ...target }, { revision, isPaused: at === null })
  const openedBy = choices === 0 ? undefined : `${choices} ${at}`
  return (
    <div class="stack">
      {at === null ? (
        <Newest {...{ target, revision, openedBy }} />
      ) : (
        <ConflictView {...{ target, at, openedBy }} />
      )}
      {reply.data && reply.data.length > 1 && (
        <Card title="Latest conflicts of this key">
          <nav class="picker rows" aria-label="Conflicts of this key">
            {reply.data.map((row) => (
              <a
                key={row.at}
                href={linkTo('conflicts', { ...target, at: row.at })}
                onClick={props.onChoose}
                aria-current={String(row.at) === at}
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
