/** The keys of a keyspace that have a prefix, a page at a time. */
import type { VNode } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import type { KeyDetail, KeyList, KeyRow } from '../../api/data.ts'
import { useApi, type Fetched } from '../lib/api.ts'
import { count, time } from '../lib/format.ts'
import { linkTo } from '../lib/location.ts'
import { Card, Empty, KeyName, Loaded, Pager, Table } from '../parts/basics.tsx'
import { Preview } from '../parts/value.tsx'

const PAGE_ROWS = 100

/** The key that the page follows or precedes. The first page has neither. */
interface Position {
  readonly after?: string | undefined
  readonly before?: string | undefined
}

export interface KeysProps {
  readonly keyspace: string
  readonly prefix: string
  readonly position: Position
  /** Undefined if the keyspace is not listed. */
  readonly readable: readonly string[] | undefined
  readonly selected: string | null
  readonly example: string
}

interface ListProps extends KeysProps {
  /** A change of this value lists again. */
  readonly revision: string
  /** The selected key, as it was last read. */
  readonly opened: KeyDetail | undefined
  readonly onList: () => void
  readonly onOpen: () => void
}

export function Keys(props: ListProps): VNode {
  const { keyspace, prefix, position, selected, opened, readable = [''] } = props
  const subject = `${keyspace} ${prefix}`
  const [typed, setTyped] = useState(prefix)
  const [corrections, setCorrections] = useState(0)
  const isDenied = readable.length === 0
  const isFirst = !position.after && !position.before
  const revision = `${props.revision} ${corrections}`
  const reply = useApi(
    'keys',
    { keyspace, prefix, limit: PAGE_ROWS, ...position },
    { revision, subject, isPaused: isDenied, isOnce: prefix !== '' },
  )
  useLayoutEffect(() => setTyped(prefix), [subject])
  // The row of the open key must not show an older value than its card.
  useLayoutEffect(() => {
    const row = reply.data?.rows.find(({ key }) => key === selected)
    if (row && opened && row.timestamp !== opened.current?.timestamp)
      setCorrections(corrections + 1)
  }, [opened])
  const search = (event: Event): void => {
    event.preventDefault()
    if (typed === prefix && isFirst) props.onList()
    else location.assign(linkTo('data', { keyspace, prefix: typed }))
  }
  // A deleted or expired key is in no list, but may have a history.
  const open = (): void => {
    if (typed === '') return
    props.onOpen()
    location.assign(linkTo('data', { keyspace, prefix, ...position, key: typed }))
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
    <Card title="Keys" aside={progressOf(reply)}>
      <form class="search" onSubmit={search}>
        <input
          aria-label="Key or prefix"
          placeholder="Key or prefix, such as user:"
          value={typed}
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
        <button class="button">List</button>
        <button
          type="button"
          class="button"
          title="Open the key with exactly this name, even if it was deleted or has expired"
          aria-disabled={typed === ''}
          onClick={open}
        >
          Open
        </button>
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
        {(list) => (
          <>
            {list.rows.length > 0 && (
              <Rows key={list.rows[0]!.key} label="Keys" rows={list.rows} {...props} />
            )}
            {list.rows.length === 0 &&
              !list.isTimedOut &&
              (isFirst ? <NoKeys {...props} /> : <Empty>There are no keys on this page.</Empty>)}
            {list.isTimedOut && (
              <p class="note alarming">
                The search took too long and was stopped, so keys may be missing. Use kvctl scan for
                a complete list.
              </p>
            )}
            {(!isFirst || list.hasMore) && (
              <Pages list={list} isLoading={reply.isLoading} {...props} />
            )}
          </>
        )}
      </Loaded>
    </Card>
  )
}

export function progressOf(reply: Fetched<Pick<KeyList, 'rows'>>): string | undefined {
  return reply.isLoading ? 'Loading…' : reply.data && `${count(reply.data.rows.length)} shown`
}

interface RowsProps extends Partial<ListProps> {
  readonly label: string
  /** The headings of the rows' `cells`. */
  readonly fields?: readonly string[]
  readonly rows: readonly KeyRow[]
}

export function Rows(props: RowsProps): VNode {
  const { label, keyspace, prefix, position, selected, rows, fields = [] } = props
  return (
    <Table label={label} headings={['Key', ...fields, 'Value', '>Written']} class="keys">
      {rows.map(({ key, value, timestamp, cells }) => (
        <tr key={key} class={key === selected ? 'selected' : ''}>
          <td class="fill">
            <a href={linkTo('data', { keyspace, prefix, ...position, key })} onClick={props.onOpen}>
              <KeyName name={key} />
            </a>
          </td>
          {fields.map((_, at) => (
            <td>
              <code>{cells?.[at]}</code>
            </td>
          ))}
          <td class="fill">
            <Preview value={value} />
          </td>
          <td class="number muted">{time(timestamp)}</td>
        </tr>
      ))}
    </Table>
  )
}

function Pages(
  props: KeysProps & { readonly list: KeyList; readonly isLoading: boolean | undefined },
): VNode {
  const { keyspace, prefix, list, isLoading } = props
  const { rows, hasEarlier, hasMore } = list
  const isEmpty = rows.length === 0
  const link = (position: Position): string => linkTo('data', { keyspace, prefix, ...position })
  const links = {
    First: hasEarlier || isEmpty ? link({}) : null,
    Previous: hasEarlier && !isEmpty ? link({ before: rows[0]?.key }) : null,
    Next: hasMore && !isEmpty ? link({ after: rows.at(-1)?.key }) : null,
  }
  return <Pager label="Pages of keys" links={links} isLoading={isLoading} />
}

function NoKeys({ keyspace, prefix, example }: KeysProps): VNode {
  if (prefix !== '') {
    return (
      <Empty>
        No key starts with this prefix. For the history of a deleted or expired key, enter its name
        and press <b>Open</b>.
      </Empty>
    )
  }
  const option = keyspace === 'default' ? '' : ` --keyspace ${keyspace}`
  return (
    <Empty icon="data" title="No keys yet" command={example + option}>
      Write the first one in a terminal:
    </Empty>
  )
}
