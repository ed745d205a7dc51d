/** One key: its value, vector clock and history. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { FieldChanges, HistoryRow, KeyDetail, KeyRef, Version } from '../../api/data.ts'
import type { Reply } from '../../api/routes.ts'
import { useApi } from '../lib/api.ts'
import { bytes, exactTime, time, UNKNOWN } from '../lib/format.ts'
import { linkTo } from '../lib/location.ts'
import { Card, Command, Empty, Facts, Loaded, Table } from '../parts/basics.tsx'
import { IconButton } from '../parts/icon.tsx'
import { Clock, Preview, ValueText } from '../parts/value.tsx'

const CLOCK_ENTRIES_SHOWN = 3

export function KeyCard(props: {
  readonly keyspace: string
  readonly name: string
  readonly reply: Reply<KeyDetail>
  /** How often the user has chosen a key. */
  readonly clicks: number
  readonly onClose: () => void
}): VNode {
  const { keyspace, name, reply, clicks, onClose } = props
  const aside = (
    <>
      <a href={linkTo('conflicts', { keyspace, key: name })}>Conflicts of this key</a>
      <IconButton icon="close" label="Close the key" onClick={onClose} />
    </>
  )
  return (
    <Card
      title={<code>{name}</code>}
      aside={aside}
      class="key"
      openedBy={`${clicks} ${name}`}
      onEscape={onClose}
    >
      <Loaded reply={reply}>
        {(detail) => (
          <>
            <Current {...detail} />
            {detail.history.length > 0 && <History {...detail} of={{ keyspace, key: name }} />}
          </>
        )}
      </Loaded>
    </Card>
  )
}

function absenceOf(newest: Version | undefined): string {
  if (newest?.value.type === 'deleted') return `This key was deleted at ${time(newest.timestamp)}.`
  return newest?.expiry ? `The value expired at ${time(newest.expiry)}.` : 'This key has no value.'
}

function Current({ current, history, command }: KeyDetail): VNode {
  if (current === null) return <Empty>{absenceOf(history[0])}</Empty>
  const { value, author, timestamp, expiry } = current
  return (
    <>
      <ValueText value={value} />
      {value.isCut && (
        <div class="note">
          This is the beginning of the value. Select it in the history to read all of it, or print
          it:
          <Command text={command} />
        </div>
      )}
      <Facts
        facts={[
          ['Type', `${value.type}, ${bytes(value.bytes)}`],
          ['Written', time(timestamp)],
          ['Author', author || UNKNOWN],
          ['Expires', expiry === 0 ? 'never' : time(expiry)],
          ['Vector clock', <VersionClock {...current} />],
        ]}
      />
    </>
  )
}

function History({ history, isHistoryComplete, of }: KeyDetail & { readonly of: KeyRef }): VNode {
  return (
    <>
      <Table
        label="History"
        headings={['History', 'Author', 'Value and vector clock']}
        class="short history"
      >
        {history.map((row) => (
          <VersionRow key={row.timestamp} row={row} of={of} />
        ))}
      </Table>
      {!isHistoryComplete && <p class="note">Older versions exist; kvctl history lists them.</p>}
    </>
  )
}

/** The whole value is read on request, and shown in a row of its own. */
function VersionRow({ row, of }: { readonly row: HistoryRow; readonly of: KeyRef }): VNode {
  const { timestamp, readAt, author, expiry, value, changes } = row
  const [isOpen, setOpen] = useState(false)
  const whole = useApi('value', { ...of, timestamp, readAt }, { isOnce: true, isPaused: !isOpen })
  return (
    <>
      <tr>
        <td title={`Version ${timestamp}`}>{exactTime(timestamp)}</td>
        <td class="author">{author || UNKNOWN}</td>
        <td class="fill">
          {value.type === 'deleted' || (value.type === 'expired' && expiry <= timestamp) ? (
            <Preview value={value} />
          ) : (
            <button
              type="button"
              class="disclosure"
              title={isOpen ? 'Hide the value' : 'Show the whole value'}
              aria-expanded={isOpen}
              onClick={() => setOpen(!isOpen)}
            >
              <Preview value={value} />
            </button>
          )}
          {expiry !== 0 && <p class="muted">valid until {time(expiry)}</p>}
          {changes && <Changes {...changes} />}
          <VersionClock {...row} />
        </td>
      </tr>
      {isOpen && (
        <tr class="whole">
          <td colSpan={3}>
            <Loaded reply={whole}>{(shown) => <ValueText value={shown} />}</Loaded>
          </td>
        </tr>
      )}
    </>
  )
}

/** Shows the newest entries, and the others on request. */
function VersionClock({
  clock,
  clockDropped,
}: Pick<Version, 'clock' | 'clockDropped'>): VNode | null {
  if (clock === null) return null
  const older = clock.slice(CLOCK_ENTRIES_SHOWN)
  return (
    <div class="version-clock">
      <Clock clock={clock.slice(0, CLOCK_ENTRIES_SHOWN)} />
      {older.length > 0 && (
        <details>
          <summary>{older.length} more</summary>
          <Clock clock={older} />
        </details>
      )}
      {clockDropped > 0 && <small>pruned up to {exactTime(clockDropped)}</small>}
    </div>
  )
}

function Changes({ fields, hasMore }: FieldChanges): VNode {
  return (
    <ul class="changes" aria-label="Changed fields">
      {fields.map(({ path, before, after }) => (
        <li>
          <b>{path === '' ? 'the whole document' : path}</b> {before ?? <i>absent</i>} →{' '}
          {after ?? <i>absent</i>}
        </li>
      ))}
      {fields.length === 0 && <li>no field changed</li>}
      {hasMore && <li>and more fields</li>}
    </ul>
  )
}
