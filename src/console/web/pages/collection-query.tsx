/** A query by one index. Its filter and page are in the URL, so that it can be linked to. */
import type { VNode } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import type { CollectionRow, IndexRow } from '../../api/data.ts'
import { queryOf, useApi } from '../lib/api.ts'
import { linkTo } from '../lib/location.ts'
import { Card, Choice, Empty, Loaded, Pager } from '../parts/basics.tsx'
import { progressOf, Rows } from './key-list.tsx'

type Filter = Readonly<Record<string, string | undefined>>

interface QueryProps {
  readonly collection: CollectionRow
  readonly index: IndexRow
  readonly query: URLSearchParams
}

/** The cursor of the page that led to each cursor; undefined = the first page. */
const previousCursors = new Map<string, string | undefined>()

export function QueryCard({ collection, index, query }: QueryProps): VNode {
  const { keyspace } = collection
  const target = { keyspace, collection: collection.name, index: index.name }
  const { cursor, ...asked }: Filter = Object.fromEntries(query)
  const [revision, setRevision] = useState(0)
  const starred = index.fields.findIndex((field) => field.split('/').includes('*'))
  const lacksValue = starred >= 0 && asked[`equals${starred}`] === undefined
  const reply = useApi(
    'query',
    { ...asked, cursor },
    { revision, subject: queryOf(asked), isOnce: true, isPaused: lacksValue },
  )
  const run = (filter: Filter): void => {
    if (queryOf({ ...target, ...filter }) === query.toString()) setRevision(revision + 1)
    else location.assign(linkTo('collections', { ...target, ...filter }))
  }
  const next = reply.data?.cursor ?? null
  if (next !== null && !reply.isLoading) previousCursors.set(next, cursor)
  const link = (to: string | undefined): string => linkTo('collections', { ...asked, cursor: to })
  const links = {
    First: cursor === undefined ? null : link(undefined),
    Previous:
      cursor !== undefined && previousCursors.has(cursor)
        ? link(previousCursors.get(cursor))
        : null,
    Next: next === null ? null : link(next),
  }
  return (
    <Card
      title={`${collection.name} by ${index.name}`}
      aside={progressOf(reply)}
      openedBy={queryOf(target)}
    >
      <FilterForm fields={index.fields} asked={asked} onRun={run} />
      {lacksValue ? (
        <Empty>
          Enter a value for <code>{index.fields[starred]}</code>.
        </Empty>
      ) : (
        <Loaded reply={reply}>
          {({ rows }) =>
            rows.length === 0 ? (
              <Empty>No document matches.</Empty>
            ) : (
              <Rows
                key={rows[0]!.key}
                label="Documents"
                keyspace={collection.keyspace}
                prefix={collection.prefix}
                fields={index.fields}
                rows={rows}
              />
            )
          }
        </Loaded>
      )}
      {(cursor !== undefined || next !== null) && (
        <Pager label="Pages of documents" links={links} isLoading={reply.isLoading} />
      )}
    </Card>
  )
}

/** A field takes a value once those before it have one. The first without a value takes a range. */
function FilterForm(props: {
  readonly fields: readonly string[]
  readonly asked: Filter
  readonly onRun: (filter: Filter) => void
}): VNode {
  const { fields, asked, onRun } = props
  const [typed, setTyped] = useState(asked)
  useLayoutEffect(() => setTyped(asked), [queryOf(asked)])
  const open = fields.findIndex((_, at) => !typed[`equals${at}`])
  const shown = [
    ...fields
      .slice(0, open < 0 ? undefined : open + 1)
      .map((field, at) => [`equals${at}`, `${field} is`] as const),
    ...(open < 0
      ? []
      : ([
          ['gte', 'or from'],
          ['lte', 'to'],
        ] as const)),
  ]
  const submit = (event: Event): void => {
    event.preventDefault()
    const names = [...shown.map(([name]) => name), 'reverse']
    onRun(Object.fromEntries(names.map((name) => [name, typed[name] || undefined])))
  }
  return (
    <form class="filter" onSubmit={submit}>
      {shown.map(([name, label]) => (
        <label key={name}>
          {label}
          <input
            value={typed[name] ?? ''}
            onInput={(event) => setTyped({ ...typed, [name]: event.currentTarget.value })}
          />
        </label>
      ))}
      <Choice
        label="Order"
        options={[
          ['', 'Ascending'],
          ['1', 'Descending'],
        ]}
        value={typed['reverse'] ? '1' : ''}
        onChange={(reverse) => setTyped({ ...typed, reverse })}
      />
      <button class="button">Run</button>
      <small class="muted">
        A time is ISO 8601, now, or like -1h. Without a type, a value is JSON, or else a string.
        null also selects a missing field.
      </small>
    </form>
  )
}
