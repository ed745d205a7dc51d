/** The workloads of `capacity` and `scale-check`. */
import type { Random } from '../../src/base/random.ts'
import { pairPicker } from '../../src/cli/kvbench/keys.ts'
import type { RingKvClient } from '../../src/client/index.ts'

export const WORKLOADS = ['puts', 'random transfers', 'transfers in one tag'] as const
export type Workload = (typeof WORKLOADS)[number]
export type Operations = Readonly<Record<Workload, () => Promise<unknown>>>

/** The accounts grow with the callers, so that transfers conflict equally often at every size. */
export const ACCOUNTS_PER_NODE = 10_000
/** Few, so that the tags divide the accounts evenly among the shards. */
const ACCOUNTS_PER_TAG = 10
const PUT_KEYS_PER_NODE = 2_000
const VALUE = 'x'.repeat(256)
/** An operation can take seconds on nodes that share a core. */
export const TIMEOUT_MS = 120_000

export function accountKey(account: number): string {
  return `{${Math.floor(account / ACCOUNTS_PER_TAG)}}:account:${account}`
}

export function operationsOf(
  kv: Pick<RingKvClient, 'put' | 'transact'>,
  nodes: number,
  random: Random,
): Operations {
  const accounts = ACCOUNTS_PER_NODE * nodes
  const anyPair = pairPicker(accounts, 0, random)
  const pairOfTag = pairPicker(ACCOUNTS_PER_TAG, 0, random)
  const options = { timeoutMs: TIMEOUT_MS }
  const transfer = (pair: readonly number[]): Promise<void> => {
    const [from, to] = pair.map(accountKey) as [string, string]
    return kv.transact(async (tx) => {
      const [source = 0n, target = 0n] = await Promise.all([tx.getInt(from), tx.getInt(to)])
      tx.put(from, source - 1n)
      tx.put(to, target + 1n)
    }, options)
  }
  return {
    puts: () => kv.put(`key${random.integer(1, PUT_KEYS_PER_NODE * nodes)}`, VALUE),
    'random transfers': () => transfer(anyPair()),
    'transfers in one tag': () => {
      const first = ACCOUNTS_PER_TAG * random.integer(0, accounts / ACCOUNTS_PER_TAG - 1)
      return transfer(pairOfTag().map((at) => first + at))
    },
  }
}
