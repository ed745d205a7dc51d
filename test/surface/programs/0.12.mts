/** Release 0.12: partitions, and queries in transactions. */
import type * as sdk from 'ringkv-client'

interface Order {
  state: 'open' | 'paid'
  total: number
}
const indexes = { byState: ['/state', { path: '/total', type: 'number' }] } as const

declare const kv: sdk.RingKvClient
declare const owner: string
declare const untyped: any
const orders = await kv.collection<Order, typeof indexes>('orders')
const mine: sdk.PartitionOption = { partition: owner }

await kv.query('orders', 'byState', mine)
await kv.count({ prefix: 'order:', partition: { tag: 7 } })
orders.watch({ ...mine, initial: true })
orders.watchQuery('byState', { ...mine, equals: ['open'] })

function pageOf<T extends object>(
  collection: sdk.Collection<T>,
  index: string,
  tx?: sdk.Transaction,
) {
  return collection.query(index, { tx, partition: 'ada' })
}

await kv.transact(async (tx) => {
  const shared = { tx, partition: 'ada' }
  ;(await orders.query('byState', { ...shared, equals: ['open'], gte: 1 })).rows[0]?.value.total
  ;((await orders.count('byState', shared)) + (await orders.count(shared))).toFixed()
  ;(await orders.list({ ...shared, tx: untyped })).rows[0]?.id
  await pageOf(await kv.collection<Order>('orders'), 'byState', tx)
  // @ts-expect-error -- a total is a number
  await orders.count('byState', { ...shared, equals: ['open'], gte: 'a' })
})
