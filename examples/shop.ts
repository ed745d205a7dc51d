/**
 * A small shop: profiles with a unique email address, a cart that two devices edit, a checkout that
 * enqueues a job, and orders in pages.
 *
 *   npm start                                    # in one terminal
 *   npx tsx examples/shop.ts 127.0.0.1:7401      # in another
 */
import { randomUUID } from 'node:crypto'
import { isConflict, orderedKey, RingKv, WorkQueue, type RingKvClient } from 'ringkv-client'

interface Profile {
  name: string
  email: string
}

interface Product {
  cents: number
  stock: number
}

/** Quantities by product. */
interface Cart {
  items: Record<string, number>
}

/** A device's copy of a cart, and the version that it is based on. */
interface OpenCart {
  cart: Cart
  context: Uint8Array
}

interface Order extends Cart {
  cents: number
  status: 'placed' | 'confirmed'
}

/** An error to show to the customer. */
class Refused extends Error {}

// The tag keeps the keys of a customer in one partition, so a page of orders reads one shard.
const profileKey = (customer: string) => orderedKey({ tag: customer }, 'profile')
const cartKey = (customer: string) => orderedKey({ tag: customer }, 'cart')
const ordersPrefix = (customer: string) => orderedKey({ tag: customer }, 'order')
const emailKey = (email: string) => orderedKey('email', email.toLowerCase())
const productKey = (product: string) => orderedKey('product', product)

class Shop {
  private readonly kv: RingKvClient
  private readonly confirmations: WorkQueue<{ customer: string; orderKey: string }>

  constructor(kv: RingKvClient) {
    this.kv = kv
    this.confirmations = new WorkQueue(kv, 'confirmations')
  }

  async addProduct(name: string, product: Product): Promise<void> {
    await this.kv.put(productKey(name), product)
  }

  /** Creates or changes a profile. An index key, written with it, keeps the address unique. */
  saveProfile(customer: string, profile: Profile): Promise<void> {
    return this.kv.transact(async (tx) => {
      const owner = await tx.getString(emailKey(profile.email))
      if (owner !== undefined && owner !== customer) throw new Refused(`${profile.email} is taken`)
      const old = await tx.getJson<Profile>(profileKey(customer))
      if (old !== undefined) tx.delete(emailKey(old.email))
      tx.put(emailKey(profile.email), customer)
      tx.put(profileKey(customer), profile)
    })
  }

  async openCart(customer: string): Promise<OpenCart> {
    const { value: cart = { items: {} }, context } = await this.kv.read<Cart>(cartKey(customer))
    return { cart, context }
  }

  /** Merges a device's edits with those that others have saved since. Added quantities add up. */
  async saveCart(customer: string, { cart, context }: OpenCart): Promise<Cart> {
    const merge = { '/items/*': 'counter' } as const
    try {
      const { value: merged } = await this.kv.put(cartKey(customer), cart, { context, merge })
      return merged ?? cart
    } catch (error) {
      throw isConflict(error) ? new Refused('another device has changed the same item') : error
    }
  }

  /** Takes the stock, empties the cart, and stores the order and its job: all or nothing. */
  checkOut(customer: string): Promise<Order> {
    const orderKey = ordersPrefix(customer) + orderedKey(new Date(), randomUUID())
    return this.kv.transact(async (tx) => {
      const items = (await tx.getJson<Cart>(cartKey(customer)))?.items ?? {}
      if (Object.keys(items).length === 0) throw new Refused('the cart is empty')
      const order: Order = { items, cents: 0, status: 'placed' }
      for (const [name, quantity] of Object.entries(items)) {
        const product = await tx.getJson<Product>(productKey(name))
        if (product === undefined || product.stock < quantity) throw new Refused(`no ${name} left`)
        tx.put(productKey(name), { ...product, stock: product.stock - quantity })
        order.cents += quantity * product.cents
      }
      tx.put(cartKey(customer), { items: {} })
      tx.put(orderKey, order)
      await this.confirmations.enqueue({ customer, orderKey }, { tx })
      return order
    })
  }

  /** One page of orders, newest first. The cursor can go into a URL. */
  async orders(customer: string, cursor?: string): Promise<{ orders: Order[]; next?: string }> {
    const range = { prefix: ordersPrefix(customer), reverse: true }
    const page = await this.kv.scanPage<Order>({ ...range, limit: 2, cursor })
    const orders = page.rows.map(({ value }) => value)
    return page.cursor === undefined ? { orders } : { orders, next: page.cursor }
  }

  /** Confirms orders until `signal` is aborted. A mail can be sent twice if a worker dies. */
  confirmOrders(sendMail: (to: string) => void, signal: AbortSignal): Promise<void> {
    return this.confirmations.process(
      async (job) => {
        const { customer, orderKey } = job.payload
        sendMail((await this.kv.getJson<Profile>(profileKey(customer)))!.email)
        await this.kv.transact(async (tx) => {
          tx.mergePatch(orderKey, { status: 'confirmed' })
          await job.ack(tx)
        })
      },
      { signal },
    )
  }
}

function showRefusal(error: unknown): void {
  if (!(error instanceof Refused)) throw error
  console.log('refused:', error.message)
}

async function goShopping(shop: Shop): Promise<void> {
  await shop.addProduct('ink', { cents: 450, stock: 10 })
  await shop.addProduct('lamp', { cents: 2900, stock: 1 })

  await shop.saveProfile('ada', { name: 'Ada', email: 'ada@example.com' })
  await shop.saveProfile('bob', { name: 'Bob', email: 'Ada@example.com' }).catch(showRefusal)

  const [phone, laptop] = [await shop.openCart('ada'), await shop.openCart('ada')]
  phone.cart.items = { ink: 2 }
  laptop.cart.items = { ink: 1, lamp: 1 }
  await shop.saveCart('ada', phone)
  console.log('cart:', (await shop.saveCart('ada', laptop)).items)
  console.log('paid:', (await shop.checkOut('ada')).cents)

  const baskets: Cart['items'][] = [{ ink: 1, lamp: 1 }, { ink: 1 }, { ink: 2 }]
  for (const items of baskets) {
    await shop.saveCart('ada', { ...(await shop.openCart('ada')), cart: { items } })
    await shop.checkOut('ada').then(({ cents }) => console.log('paid:', cents), showRefusal)
  }

  const worker = new AbortController()
  let mails = 0
  await shop.confirmOrders((to) => {
    console.log('mail to', to)
    if (++mails === 3) worker.abort()
  }, worker.signal)

  let cursor: string | undefined
  do {
    const { orders, next } = await shop.orders('ada', cursor)
    console.log('page:', orders.map(({ cents, status }) => `${cents} ${status}`).join(', '))
    cursor = next
  } while (cursor !== undefined)
}

const kv = await RingKv.connect(process.argv.slice(2))
try {
  await goShopping(new Shop(kv))
} finally {
  await kv.close()
}
