/** A query by one index. Its filter is in the URL, so that it can be linked to. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { CollectionRow, IndexRow } from '../../api/data.ts'
import { queryOf, useApi } from '../lib/api.ts'
import { count } from '../lib/format.ts'
import { linkTo } from '../lib/location.ts'
import { Card, Choice, Empty, Loaded } from '../parts/basics.tsx'
import { Rows } from './key-list.tsx'

type Filter = Readonly<Record<string, string | undefined>>

interface QueryProps {
  readonly collection: CollectionRow
  readonly index: IndexRow
  readonly query: URLSearchParams
}

export function QueryCard({ collection, index, query }: QueryProps): VNode {
  const { keyspace } = collection
  const target = { keyspace, collection: collection.name, index: index.name }
  const asked: Filter = Object.fromEntries(query)
  // The cursors of the pages after the first, up to the current one.
  const [cursors, setCursors] = useState<readonly string[]>([])
  const [revision, setRevision] = useState(0)
  const starred = index.fields.findIndex((field) => field.split('/').includes('*'))
  const lacksValue = starred >= 0 && asked[`equals${starred}`] === undefined
  const parameters = { ...asked, cursor: cursors.at(-1) }
  const reply = useApi('query', parameters, { revision, isOnce: true, isPaused: lacksValue })
  const run = (filter: Filter): void => {
    setCursors([])
    if (queryOf({ ...target, ...filter }) === query.toString()) setRevision(revision + 1)
    else location.assign(linkTo('collections', { ...target, ...filter }))
  }
  return (
    <Card
      title={`${collection.name} by ${index.name}`}
      aside={reply.data && `${count(reply.data.rows.length)} shown`}
    >
      <FilterForm fields={index.fields} asked={asked} onRun={run} />
      {lacksValue ? (
        <Empty>
          Enter a value for <code>{index.fields[starred]}</code>.
        </Empty>
      ) : (
        <Loaded reply={reply}>
          {({ rows, cursor }) => (
            <>
              {rows.length === 0 ? (
                <Empty>No document matches.</Empty>
              ) : (
                <Rows
                  label="Documents"
                  keyspace={collection.keyspace}
                  prefix={collection.prefix}
                  fields={index.fields}
                  rows={rows}
                />
              )}
              {(cursors.length > 0 || cursor !== null) && (
                <nav class="pager" aria-label="Pages of documents">
                  <button
                    type="button"
                    class="button"
                    disabled={cursors.length === 0}
                    onClick={() => setCursors(cursors.slice(0, -1))}
                  >
                    Previous
                  </button>
                  <button
                    type="button"
                    class="button"
                    disabled={cursor === null}
                    onClick={() => setCursors([...cursors, cursor!])}
                  >
                    Next
                  </button>
                </nav>
              )}
            </>
          )}
        </Loaded>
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
