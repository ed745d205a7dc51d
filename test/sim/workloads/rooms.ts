/**
 * Workload: phantoms [SER], modeled as hotel rooms with a fixed number of beds. A guest scans the
 * room's partition and moves in if a bed is free. If an insert into the scanned range went
 * undetected at commit, the room would be overbooked. A reception counter on another shard is
 * updated by blind increments, so a moving guest reads nothing but the scanned range.
 */
import assert from 'node:assert/strict'
import type { Transaction } from '../../../src/client/api/transactions/transaction.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const ROOMS = 2
const BEDS = 3
const NAMES = 50
const WORKERS = 4
const PAUSE_MS = 80

interface Seen {
  readonly guests: readonly string[]
  /** The reception counter, if it was read. */
  readonly count: bigint | undefined
}

export class Rooms implements Workload {
  readonly name = 'rooms'
  private readonly world: World
  private lastGuest = 0

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const workers = await startWorkers(this.world, WORKERS, 600)
    await Promise.all(workers.map((worker) => worker.loop(PAUSE_MS, () => this.step(worker))))
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    for (let room = 0; room < ROOMS; room++) {
      const inspect = async (transaction: Transaction): Promise<Seen> => ({
        guests: await guestsOf(transaction, room),
        count: await countOf(transaction, room),
      })
      this.check(
        room,
        await retryUntilOk(this.world, () => client.transact(inspect, { timeoutMs: 5_000 })),
      )
    }
  }

  private async step(worker: Worker): Promise<void> {
    const room = worker.random.integer(0, ROOMS - 1)
    const pick = worker.random.float()
    const timeoutMs = worker.timeoutMs()
    const what = pick < 0.55 ? 'move in' : pick < 0.85 ? 'move out' : 'look around'
    const ended = await worker.ask(`${what}: room ${room}`, timeoutMs, () =>
      worker.client.transact(
        async (transaction) => {
          const guests = await guestsOf(transaction, room)
          if (what === 'look around') return { guests, count: await countOf(transaction, room) }
          if (what === 'move in' && guests.length < BEDS) {
            transaction.put(this.newGuest(room, guests), 'sleeps')
            transaction.increment(receptionOf(room))
          }
          const [first] = guests
          if (what === 'move out' && first !== undefined) {
            transaction.delete(first)
            transaction.increment(receptionOf(room), -1n)
          }
          return { guests, count: undefined }
        },
        { timeoutMs },
      ),
    )
    if (ended.type !== 'ok') return
    this.check(room, ended.response)
  }

  /** Guest names are reused, because a scan passes the tombstone of every past guest. */
  private newGuest(room: number, guests: readonly string[]): string {
    for (;;) {
      const name = `{room-${room}}:guest-${++this.lastGuest % NAMES}`
      if (!guests.includes(name)) return name
    }
  }

  private check(room: number, { guests, count }: Seen): void {
    assert(guests.length <= BEDS, `room ${room} has ${guests.length} guests: ${guests.join()}`)
    if (count === undefined) return
    assert.equal(BigInt(guests.length), count, `room ${room}: the reception counts ${count}`)
  }
}

async function guestsOf(transaction: Transaction, room: number): Promise<string[]> {
  const rows = await transaction.scan({ partitionOf: `{room-${room}}`, prefix: `{room-${room}}:` })
  return rows.map(({ key }) => key)
}

async function countOf(transaction: Transaction, room: number): Promise<bigint> {
  return (await transaction.getInt(receptionOf(room))) ?? 0n
}

function receptionOf(room: number): string {
  return `reception-${room}`
}
