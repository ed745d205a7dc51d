/** The Collections page: definitions, the build of their indexes, and a query by an index. */
import type { VNode } from 'preact'
import type { CollectionRow, IndexRow } from '../../api/data.ts'
import { useApi } from '../lib/api.ts'
import { linkTo } from '../lib/location.ts'
import { SLOW, type PageProps } from '../lib/page.ts'
import { Badge, Card, Empty, Loaded, Table } from '../parts/basics.tsx'
import { QueryCard } from './collection-query.tsx'

export function CollectionsPage({ query, setup, identity }: PageProps): VNode {
  const reply = useApi('collections', {}, SLOW)
  const collection = reply.data?.find(
    ({ keyspace, name }) => keyspace === query.get('keyspace') && name === query.get('collection'),
  )
  const index = collection?.indexes.find(({ name }) => name === query.get('index'))
  // The cluster leaves out what the user may not see, without an error.
  const restriction = !identity.mayObserve && (
    <>
      The user {identity.user} sees a collection only with a permission on its keys. To see all
      collections, it needs the permission <code>observe</code>.
    </>
  )
  return (
    <>
      <Card title="Collections" aside="Choose an index to query it">
        <Loaded reply={reply}>
          {(collections) =>
            collections.length === 0 && restriction ? (
              <Empty icon="lock" title="No collections that you may see">
                {restriction}
              </Empty>
            ) : collections.length === 0 ? (
              <Empty
                icon="collections"
                title="No collections yet"
                command={setup.commands.collection}
              >
                A collection is a key prefix with merge rules and indexes. To define one:
              </Empty>
            ) : (
              <Table
                label="Collections"
                headings={['Collection', 'Keyspace', 'Prefix', 'Merge rules', 'Indexes']}
                class="collections"
              >
                {collections.map((each) => (
                  <Row key={`${each.keyspace} ${each.name}`} collection={each} selected={index} />
                ))}
              </Table>
            )
          }
        </Loaded>
        {restriction && Boolean(reply.data?.length) && <p class="note">{restriction}</p>}
      </Card>
      {collection && index && <QueryCard collection={collection} index={index} query={query} />}
    </>
  )
}

function Row(props: {
  readonly collection: CollectionRow
  readonly selected: IndexRow | undefined
}): VNode {
  const { keyspace, name, prefix, merge, indexes } = props.collection
  return (
    <tr>
      <td>
        <b>{name}</b>
      </td>
      <td>{keyspace}</td>
      <td>
        <a href={linkTo('data', { keyspace, prefix })}>
          {prefix === '' ? 'all keys' : <code>{prefix}</code>}
        </a>
      </td>
      <td>
        {merge.map((rule) => (
          <p>
            <code>{rule}</code>
          </p>
        ))}
      </td>
      <td>
        {indexes.map((index) => (
          <p>
            <a
              href={linkTo('collections', { keyspace, collection: name, index: index.name })}
              aria-current={index === props.selected}
            >
              {index.name}
            </a>{' '}
            <code>{index.fields.join(', ')}</code>{' '}
            {index.progress === 1 ? (
              <Badge tone="good">Ready</Badge>
            ) : (
              <Badge tone="info">Building, {Math.floor(index.progress * 100)}%</Badge>
            )}
          </p>
        ))}
      </td>
    </tr>
  )
}
