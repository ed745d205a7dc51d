/** Puts and transfers whose acknowledgments are recorded, to check later that none was lost. */
import type { Random } from '../../../src/base/random.ts'
import type { Client } from '../../../src/client/api/client.ts'

/** Outlasts every outage, so that all outcomes are known. */
const OPTIONS = { timeoutMs: 30_000 }
/** So many that transfers seldom conflict. */
const ACCOUNTS = 1_000_000
const READS_AT_ONCE = 2_000

export class Ledger {
  /** The number of acknowledged puts and transfers. */
  acknowledged = 0
  private readonly client: Client
  private readonly random: Random
  /** The value that each written key must have. */
  private readonly expected = new Map<string, number>()
  private puts = 0

  constructor(client: Client, random: Random) {
    this.client = client
    this.random = random
  }

  /** @param key by default a new one; no other put of it may be in flight */
  async put(key = `put:${this.puts}`): Promise<void> {
    const value = ++this.puts
    await this.client.put(key, value, OPTIONS)
    this.expected.set(key, value)
    this.acknowledged++
  }

  async get(): Promise<void> {
    await this.client.get(`put:${this.random.integer(0, this.puts)}`, OPTIONS)
  }

  async transfer(): Promise<void> {
    const first = this.random.integer(0, ACCOUNTS - 1)
    const second = (first + this.random.integer(1, ACCOUNTS - 1)) % ACCOUNTS
    const [from, to] = [`account:${first}`, `account:${second}`]
    const amount = this.random.integer(1, 100)
    await this.client.transact(async (tx) => {
      const [source, target] = await Promise.all([tx.get(from), tx.get(to)])
      tx.put(from, Number(source?.value ?? 0) - amount)
      tx.put(to, Number(target?.value ?? 0) + amount)
    }, OPTIONS)
    this.expected.set(from, (this.expected.get(from) ?? 0) - amount)
    this.expected.set(to, (this.expected.get(to) ?? 0) + amount)
    this.acknowledged++
  }

  /** Reads every written key, and returns those with another value. No write may be in flight. */
  async wrongKeys(): Promise<string[]> {
    const wrong: string[] = []
    const entries = this.expected.entries()
    const reader = async (): Promise<void> => {
      for (const [key, expected] of entries) {
        const entry = await this.client.get(key, OPTIONS)
        if (Number(entry?.value) !== expected) wrong.push(key)
      }
    }
    await Promise.all(Array.from({ length: READS_AT_ONCE }, reader))
    return wrong
  }
}
