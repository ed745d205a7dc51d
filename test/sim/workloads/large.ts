/**
 * Workload: uploads that keep a queue of large commands in front of one shard, and transactions
 * with large prepares in that shard and others. With a slow log, a prepare waits for longer than
 * its coordinator waits for votes. Nothing conflicts, so each transaction must still commit in its
 * first attempt unless a leader changes [AVAIL]. It must be stored whole or not at all [SER, DUR].
 */
import assert from 'node:assert/strict'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

/** The milliseconds that a slow log adds to each write. The uploads then wait about 4 s. */
export const SLOW_LOG_MS = 100
const UPLOADS = 20
/** Bounds the cost of a run in which uploads hardly wait. */
const UPLOAD_MS_MIN = 3_000
const UPLOAD = Buffer.alloc(270_000, 'u')
/** Makes a prepare a large command. */
const PAGE = 'p'.repeat(40_000)
const PAGES = 4
const WRITERS = 3
const PAUSE_MS = 200
const TIMEOUT_MS = 30_000

/** The first page is in the shard of the uploads. */
const pagesOf = (book: number): string[] =>
  Array.from({ length: PAGES }, (_, page) => `{large-${page}}book-${book}`)

export class Large implements Workload {
  readonly name = 'large'
  private readonly world: World
  private readonly outcomes: ('ok' | 'fail' | 'info')[] = []

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const [uploader, ...writers] = await startWorkers(this.world, 1 + WRITERS, 8700)
    const uploads = this.world.slowLogMs ? UPLOADS : 1
    this.slowDownLogs()
    await Promise.all([
      ...Array.from({ length: uploads }, (_, i) =>
        uploader!.loop(PAUSE_MS / uploads, () => this.upload(uploader!, i)),
      ),
      ...writers.map((writer) => writer.loop(PAUSE_MS, () => this.save(writer))),
    ])
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    for (const [book, outcome] of this.outcomes.entries()) {
      const read = () => client.transact((tx) => tx.getMany(pagesOf(book)), { timeoutMs: 5_000 })
      const stored = (await retryUntilOk(this.world, read)).filter((page) => page !== undefined)
      const allowed = { ok: [PAGES], fail: [0], info: [0, PAGES] }[outcome]
      assert(allowed.includes(stored.length), `book ${book} (${outcome}): ${stored.length} pages`)
    }
  }

  private slowDownLogs(): void {
    const { world } = this
    for (const node of world.cluster.all) {
      const usual = node.diskLatencyMs
      node.diskLatencyMs = (operation, path) => {
        const isSlow = world.active && operation === 'write' && path.includes('/raft/')
        return usual(operation, path) + (isSlow ? (world.slowLogMs ?? 0) : 0)
      }
    }
  }

  private async upload(worker: Worker, slot: number): Promise<void> {
    const uploaded = worker.ask(`upload ${slot}`, TIMEOUT_MS, () =>
      worker.client.put(`{large-0}upload-${slot}`, UPLOAD, { timeoutMs: TIMEOUT_MS }),
    )
    await Promise.all([uploaded, this.world.pause(UPLOAD_MS_MIN)])
  }

  private async save(worker: Worker): Promise<void> {
    const book = this.outcomes.push('info') - 1
    const terms = this.terms()
    let attempts = 0
    const ended = await worker.ask(`save book ${book}`, TIMEOUT_MS, () =>
      worker.client.transact(
        (tx) => {
          attempts++
          for (const key of pagesOf(book)) tx.put(key, PAGE)
        },
        { timeoutMs: TIMEOUT_MS },
      ),
    )
    if (this.world.slowLogMs && this.terms() === terms) {
      const result = ended.type === 'ok' ? 'committed' : ended.error.message
      assert(ended.type === 'ok' && attempts === 1, `book ${book}, attempt ${attempts}: ${result}`)
    }
    this.outcomes[book] = await worker.resolved(ended)
  }

  /** Changes with every election and split. */
  private terms(): string {
    return this.world.cluster.running
      .flatMap(({ node }) => [...node.store.replicas()].map(({ raft }) => raft.term))
      .join()
  }
}
