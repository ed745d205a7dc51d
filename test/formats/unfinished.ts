/**
 * From format 14 on, a fixture ends in the middle of its work: rebalancing is paused, node 3 waits
 * to be replaced with node 4, and a transaction is prepared on its shards but not committed.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type * as Sdk from '../../src/client/index.ts'
import { TABLE } from '../../src/shard/rows/keys.ts'
import { isRecordPart } from '../../src/shard/rows/rows.ts'
import { openRocksEngine } from '../../src/storage/rocks-engine.ts'
import { killAll, type Child } from '../e2e/harness/child.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import type { Kvctl } from './contents.ts'
import { NODES } from './fixture.ts'

const REPLACED = 3
export const SUCCESSOR = 4
/** The keyspace of the prepared transaction. The manifest does not list its rows. */
export const LEDGER = 'ledger'
/** The texts of the documents. The first is above the size from which a record has parts. */
const TEXTS = ['p'.repeat(300_000), ...Array.from({ length: 7 }, (_, at) => `text ${at}`)]
const KEYS = TEXTS.map((_, at) => `page:${at}`)
/** Lets a gateway send its prepares. It is below the election timeout. */
const SENDING_MS = 400

interface ListedTask {
  readonly id: number
  readonly state: string
  readonly waiting: readonly { readonly code: string }[]
}

/** Call before the successor joins. */
export async function startPausedReplacement(kvctl: Kvctl, address: string): Promise<void> {
  await kvctl('rebalance', '--pause')
  await kvctl('node', 'replace', String(REPLACED), '--with', address)
}

export async function assertPausedReplacement(kvctl: Kvctl): Promise<void> {
  const json = async <Shape>(...args: string[]) =>
    JSON.parse(await kvctl(...args, '-o', 'json')) as Shape
  assert.equal((await json<{ rebalancePaused: boolean }>('status')).rebalancePaused, true)
  await eventually('the scheduler holds back the replacement', async () => {
    const { waiting } = await runningTask(kvctl)
    return waiting.length > 0 && waiting.every(({ code }) => code === 'PAUSED')
  })
  const nodes = await json<{ id: number; intent: string; replicas: number }[]>('node', 'list')
  assert.equal(nodes.find(({ id }) => id === REPLACED)?.intent, 'draining')
  assert.equal(nodes.find(({ id }) => id === SUCCESSOR)?.replicas, 0)
}

/** Ends the pause. Only the stored successor says where the replicas go. */
export async function assertReplacementEnds(kvctl: Kvctl): Promise<void> {
  const { id } = await runningTask(kvctl)
  await kvctl('rebalance', '--resume')
  await kvctl('task', 'wait', String(id))
  assert.match(
    await kvctl('node', 'replace', String(REPLACED), '--with', String(SUCCESSOR)),
    new RegExp(`already been replaced with node ${SUCCESSOR}`),
  )
}

async function runningTask(kvctl: Kvctl): Promise<ListedTask> {
  const tasks = JSON.parse(await kvctl('task', 'list', '-o', 'json')) as ListedTask[]
  const running = tasks.filter(({ state }) => state === 'running')
  assert.equal(running.length, 1)
  return running[0]!
}

export async function writeLedger(kv: Sdk.RingKvClient, kvctl: Kvctl): Promise<void> {
  await kvctl('keyspace', 'create', LEDGER)
  for (const [at, key] of KEYS.entries())
    await kv.put(key, { text: TEXTS[at]!, edits: 0 }, { keyspace: LEDGER })
}

/**
 * Edits every document of the ledger twice. The gateway of the second transaction sends its
 * prepares to frozen nodes, and never sees their votes. End the nodes at once, since they recover
 * the transaction after 2.5 s.
 * @param api the address of the gateway's HTTP API
 * @param metrics the HTTP addresses of the other nodes
 */
export async function abandonTransaction(
  gateway: Child,
  api: string,
  others: readonly Child[],
  metrics: readonly string[],
): Promise<void> {
  const patch = [{ op: 'increment', path: '/edits', value: 1 }]
  const then = KEYS.map((key) => ({ op: 'patch', key, patch, omitValue: true }))
  const edit = () =>
    fetch(`http://${api}/v1/keyspaces/${LEDGER}/txn`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ then }),
    })
  const prepared = () => Promise.all(metrics.map(preparedOn))
  // The first also opens the gateway's connections.
  const first = await edit()
  assert.equal(first.status, 200, await first.text())
  await eventually('it is committed', async () => (await prepared()).every((n) => n === 0))

  for (const node of others) node.signal('SIGSTOP')
  const second = assert.rejects(edit())
  await setTimeout(SENDING_MS)
  gateway.signal('SIGSTOP')
  for (const node of others) node.signal('SIGCONT')
  await eventually('it is prepared', async () => (await prepared()).every((n) => n > 1))
  await setTimeout(SENDING_MS)
  await killAll([gateway])
  await second
}

async function preparedOn(address: string): Promise<number> {
  const text = await (await fetch(`http://${address}/metrics`)).text()
  return Number(/^ringkv_txn_prepared\S* (\d+)$/m.exec(text)![1])
}

/**
 * For nodes that were stopped; those that were killed have the prepares only in their logs. Opening
 * an engine changes its files.
 */
export async function assertStoredParts(directory: string): Promise<void> {
  for (const node of NODES) {
    const path = join(directory, `node-${node}`, 'kv')
    const engine = await openRocksEngine({ path, createIfMissing: false })
    const rows = await engine
      .iterate({ gte: Buffer.of(TABLE.prepared), lt: Buffer.of(TABLE.prepared + 1) })
      .finally(() => engine.close())
    const parts = rows.filter(({ value }) => isRecordPart(value))
    assert.ok(rows.length - parts.length > 1, `node ${node} has several prepare records`)
    assert.ok(
      parts.some(({ value }) => value.includes(TEXTS[0]!)),
      `node ${node} has the large document in a part`,
    )
  }
}

/** Every shard has voted yes, so recovery must commit all edits, at one timestamp. */
export async function assertLedger(kv: Sdk.RingKvClient): Promise<void> {
  const entries = await kv.getMany(KEYS, { keyspace: LEDGER })
  assert.deepEqual(
    entries.map((entry) => entry?.value),
    TEXTS.map((text) => ({ text, edits: 2 })),
  )
  assert.equal(new Set(entries.map((entry) => entry?.timestamp)).size, 1)
}
