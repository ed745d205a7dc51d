/**
 * Workload: queries and counts equal a filtered and sorted model [SER]. Writers change the same few
 * documents in every way that the SDK offers. The model of a page is the point reads of all keys at
 * the page's timestamp, which involve no index, so the outcomes of the writes need not be known.
 *
 * An operator drops and redefines indexes, deletes and reverts prefixes, and restores the keyspace
 * under another name. The keyspace retains little history, so deleted keys are collected.
 */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import { timestamp } from '../../../src/base/ids.ts'
import { BackupClient } from '../../../src/client/api/admin/backup-client.ts'
import type { Client } from '../../../src/client/api/client.ts'
import type { KeyedEntry } from '../../../src/client/index.ts'
import { documentText } from '../../../src/client/wire/documents.ts'
import type { PlacementCommand } from '../../../src/placement/commands/command.ts'
import { DEFAULT_KEYSPACE_SPEC } from '../../../src/placement/state/keyspaces.ts'
import { planRevert } from '../../../src/revert/revert-plan.ts'
import { RevertWriter } from '../../../src/revert/revert-writer.ts'
import {
  compareMatches,
  defineCommand,
  dropCommand,
  isAccepted,
  modelQuery,
  type Match,
  type ModelQuery,
} from '../../cluster/rig/query-model.ts'
import { exportAll, rigTransport } from '../../cluster/rig/rig-backup.ts'
import { choose } from '../faults.ts'
import type { World } from '../world.ts'
import { INDEXES, IssueValues, type IndexName } from './issue-values.ts'
import { retryUntilOk, shown, startWorkers, type Worker, type Workload } from './workload.ts'

const keyspace = 'collections'
const RETENTION_MS = 3_000
const ISSUES = {
  keyspace,
  name: 'issues',
  prefix: 'issue:',
  merge: { '/votes': 'counter', '/rank': 'lww', '/owner': 'lww' },
}
const INDEX_NAMES = Object.keys(INDEXES) as IndexName[]
/** The index `changing` has one of these at a time. A gateway may still know the other. */
const CHANGING = [['/votes'], ['/rank', '/owner']]
const KEYS = Array.from({ length: 30 }, (_, at) => `issue:${String(at).padStart(2, '0')}`)
/** Next to the collection's prefix, and written like its keys. */
const NEIGHBORS = ['issue', 'issue;']
const WRITES = ['put', 'put', 'merge', 'patch', 'offline', 'transaction', 'delete'] as const
const TIMEOUT_MS = 5_000

type Row = Pick<KeyedEntry, 'key' | 'value' | 'timestamp'>

/** The last row of the previous page, and that page's timestamp. */
interface Previous {
  readonly last: Match<Row>
  readonly readAt: number
}

export class Collections implements Workload {
  readonly name = 'collections'
  private readonly world: World
  private values!: IssueValues
  private readonly backups: BackupClient
  /** The keyspaces that were restored with the collection. */
  private readonly restored: string[] = []
  private restores = 0

  constructor(world: World) {
    this.world = world
    this.backups = new BackupClient([rigTransport(() => choose(world.random, world.cluster.all))])
  }

  async run(): Promise<void> {
    this.values = await IssueValues.draw(this.world.random.integer(0, 2 ** 30))
    const [operator, ...workers] = await startWorkers(this.world, 6, 6100)
    await this.createKeyspace()
    await Promise.all([
      operator!.loop(500, () => this.operate(operator!)),
      ...workers.slice(0, 3).map((worker) => worker.loop(80, () => this.write(worker))),
      ...workers.slice(3).map((worker) => worker.loop(120, () => this.read(worker))),
    ])
  }

  async verify(): Promise<void> {
    const { world } = this
    const client = await world.newClient()
    await this.createKeyspace(() => true)
    await this.propose(defineCommand(ISSUES, INDEXES), () => true)
    for (const name of [keyspace, ...this.restored.slice(-2)]) {
      for (const [index, fields] of Object.entries(INDEXES)) {
        const query = index === 'byLabel' ? { equals: ['bug'] } : {}
        const options = { ...query, keyspace: name, timeoutMs: TIMEOUT_MS }
        const [page, stored] = await retryUntilOk(world, async () => {
          const found = await client.query(ISSUES.name, index, options)
          return [found, await rowsAt(client, name, found.readAt)] as const
        })
        const expected = modelQuery(stored, fields, query).map(({ row }) => textOf(row))
        assert.deepEqual(page.rows.map(textOf), expected, `${index} of ${name} in the end`)
      }
    }
  }

  private async write(worker: Worker): Promise<void> {
    const { random } = worker
    const how = choose(random, WRITES)
    const key = choose(random, [...KEYS, ...NEIGHBORS])
    const options = { keyspace, timeoutMs: worker.timeoutMs() }
    const writes = {
      put: (kv: Client) => {
        const value = random.float() < 0.1 ? 'no document' : this.values.document(random)
        const ttl = random.float() < 0.25 ? { ttlMs: choose(random, [100, 700, 3_000]) } : {}
        return kv.put(key, value, { ...options, ...ttl })
      },
      merge: async (kv: Client) => {
        const { value, context } = await kv.read(key, options)
        await this.world.pause(random.integer(0, 300))
        const edited = {
          ...(typeof value === 'object' ? (value as object) : {}),
          ...this.values.change(random),
        }
        return kv.put(key, edited, { ...options, context })
      },
      patch: (kv: Client) => kv.mergePatch(key, this.values.change(random), options),
      offline: async (kv: Client) => {
        const session = kv.offlineSession({
          wallMicros: () => this.world.cluster.time.nowMs * 1000,
          random,
        })
        await session.fetch(kv, [key], options)
        session.mergePatch(key, this.values.change(random), { keyspace })
        await this.world.pause(random.integer(0, 300))
        return session.commit(kv, { timeoutMs: options.timeoutMs })
      },
      transaction: (kv: Client) => {
        const keys = new Set([key, choose(random, KEYS), choose(random, KEYS)])
        const put = (each: string) =>
          ({ op: 'put', keyspace, key: each, value: this.values.document(random) }) as const
        return kv.transactOnce({ then: [...keys].map(put) }, { timeoutMs: options.timeoutMs })
      },
      delete: (kv: Client) => kv.delete(key, options),
    }
    const ended = await worker.ask(`${how} ${key}`, 3 * options.timeoutMs, async () => {
      const result = await writes[how](worker.client)
      return 'timestamp' in result ? result.timestamp : 0
    })
    // The next process of a client that crashes has not seen the write.
    const { client } = worker
    if (ended.type !== 'ok' || random.float() < 0.7) return
    const readAt = await this.query(worker, keyspace)
    if (readAt !== undefined && worker.client === client)
      assert(readAt >= ended.response, `a query misses its client's ${how} of ${key}`)
  }

  private async read(worker: Worker): Promise<void> {
    const { random } = worker
    const name = random.float() < 0.15 ? (this.restored.at(-1) ?? keyspace) : keyspace
    await (random.float() < 0.7 ? this.query(worker, name) : this.count(worker, name))
  }

  /** Checks the first pages of a query. Returns the timestamp of the last. */
  private async query(worker: Worker, name: string): Promise<number | undefined> {
    const { random } = worker
    const index = choose(random, [...INDEX_NAMES, 'changing'] as const)
    const filter = index === 'changing' ? {} : this.values.filter(random, index)
    const query = { ...filter, reverse: random.float() < 0.5 }
    const what = `query ${index} of ${name} ${shown(query)}`
    let cursor: string | undefined
    let previous: Previous | undefined
    for (let pages = 1; ; pages++) {
      const limit = choose(random, [1, 3, 7, 100])
      const options = { ...query, keyspace: name, limit, cursor, timeoutMs: worker.timeoutMs() }
      const ended = await worker.ask(what, options.timeoutMs * 2 + TIMEOUT_MS, async () => {
        const { rows, ...page } = await worker.client.query(ISSUES.name, index, options)
        const stored = await rowsAt(worker.client, name, page.readAt)
        return { ...page, found: rows.map(textOf), stored }
      })
      if (ended.type !== 'ok') {
        assert.notEqual(ended.error.code, 'INVALID_ARGUMENT', `${what}: ${ended.error.message}`)
        return undefined
      }
      const { found, stored, readAt } = ended.response
      ;({ cursor } = ended.response)
      const models = (index === 'changing' ? CHANGING : [INDEXES[index]]).map((fields) => {
        const matches = following(modelQuery(stored, fields, query), query, previous, found[0])
        return { matches, texts: matches.slice(0, limit).map(({ row }) => textOf(row)) }
      })
      const { matches, texts } =
        models.find((each) => shown(each.texts) === shown(found)) ?? models[0]!
      assert.deepEqual(found, texts, `page ${pages} of ${what} at ${readAt}`)
      if (cursor === undefined) assert(matches.length <= limit, `${what} ends early at ${readAt}`)
      if (cursor === undefined || index === 'changing' || pages === 4) return readAt
      previous = { last: matches[limit - 1]!, readAt }
    }
  }

  /** The SDK's `count` does not return the timestamp. */
  private async count(worker: Worker, name: string): Promise<void> {
    const { random } = worker
    const index = choose(random, [...INDEX_NAMES, undefined])
    const query = index === undefined ? {} : this.values.filter(random, index)
    const { equals = [], ...bounds } = query
    const limit = choose(random, [0, 0, 1, 5])
    const jsonOf = (value: unknown): string => documentText(value, String)
    const texts = Object.entries(bounds).map(([bound, value]) => [bound, jsonOf(value)] as const)
    const filter = { ...Object.fromEntries(texts), equals: equals.map(jsonOf) }
    const selection = index
      ? { collection: ISSUES.name, index, filter }
      : { prefix: Buffer.from(ISSUES.prefix) }
    const request = { count: { keyspace: name, ...selection, limit } }
    const what = `count ${index ?? 'keys'} of ${name} ${shown(query)}`
    const ended = await worker.ask(what, 2 * TIMEOUT_MS, async () => {
      const { client } = worker
      const deadlineMs = client.core.deadline({ timeoutMs: TIMEOUT_MS })
      const [count, readAt] = await client.core.invoke(
        { kind: 'read', request },
        deadlineMs,
        undefined,
        (response) => [response.count!.count!, response.count!.readAt!] as const,
      )
      return { count, readAt, stored: await rowsAt(client, name, readAt) }
    })
    if (ended.type !== 'ok') return
    const { count, readAt, stored } = ended.response
    const { length } = index ? modelQuery(stored, INDEXES[index], query) : stored
    assert.equal(count, Math.min(length, limit || Infinity), `${what} at ${readAt}`)
  }

  private async operate(worker: Worker): Promise<void> {
    const { random } = worker
    const actions = {
      change: async () => {
        await this.proposeOnce(dropCommand(ISSUES, 'changing'))
        await this.proposeOnce(defineCommand(ISSUES, { changing: choose(random, CHANGING) }))
      },
      rebuild: async () => {
        await this.proposeOnce(
          dropCommand(ISSUES, choose(random, [undefined, 'mine', 'byLabel', 'time'])),
        )
        await this.world.pause(choose(random, [0, 300]))
        await this.propose(defineCommand(ISSUES, INDEXES))
      },
      deletePrefix: () =>
        worker.ask('delete a prefix', TIMEOUT_MS * KEYS.length, () =>
          worker.client.deletePrefix(`issue:${random.integer(0, 2)}`, {
            keyspace,
            timeoutMs: TIMEOUT_MS,
          }),
        ),
      revert: () => worker.ask('revert', Infinity, () => this.revert(worker.client)),
      restore: () => this.restore().catch(ignoreTyped),
    }
    const names = ['change', 'change', 'rebuild', 'deletePrefix', 'revert', 'restore'] as const
    await actions[choose(random, names)]()
  }

  private async revert(kv: Client): Promise<void> {
    const known = this.knownKeyspace()
    if (known === undefined) return
    const { readAt } = await kv.scanPage({ keyspace, limit: 1 })
    const prefix = Buffer.from(ISSUES.prefix)
    const to = Math.max(readAt - 1_000_000, known.createdAt)
    const scope = { keyspace: known, prefix, to, plannedAt: readAt }
    await new RevertWriter(kv, scope).apply(
      () => planRevert(kv, scope),
      () => undefined,
    )
  }

  /** The rows arrive as imported blocks, and not through the commands of writes. */
  private async restore(): Promise<void> {
    const { backups } = this
    const source = this.knownKeyspace()
    if (source === undefined) return
    const name = `collections-${++this.restores}`
    const { at } = await backups.metadata({})
    const rows = await exportAll(backups, { keyspace: source.id, at, maxBytes: 1 << 20 })
    const spec = { ...DEFAULT_KEYSPACE_SPEC, label: name, asOf: at }
    const { keyspace: id } = await backups.beginImport({ ...spec, lastSourceId: source.id })
    if (rows.length > 0) await backups.importRows(id, Buffer.concat(rows))
    const { finishedAt } = await backups.finishImport(id)
    await backups.call('PublishImports', { keyspaces: [{ keyspace: id, name, finishedAt }] })
    if (await this.proposeOnce(defineCommand({ ...ISSUES, keyspace: name }, INDEXES)))
      this.restored.push(name)
  }

  private knownKeyspace() {
    return this.world.cluster.running[0]?.node.cluster.view.keyspaceNamed(keyspace)
  }

  private async createKeyspace(goesOn = () => this.world.active): Promise<void> {
    const isMissing = (): boolean => goesOn() && this.knownKeyspace() === undefined
    const changes = { transactionLifetimeMs: RETENTION_MS }
    // Another workload may have a shorter retention, which the lifetime must not exceed.
    const isTooLong = (): boolean => {
      const settings = this.world.cluster.running[0]?.node.cluster.view.settings
      return settings === undefined || settings.transactionLifetimeMs > RETENTION_MS
    }
    await this.propose({ kind: 'set-settings', changes }, () => isMissing() && isTooLong())
    const spec = { ...DEFAULT_KEYSPACE_SPEC, name: keyspace, retentionMs: RETENTION_MS }
    await this.propose({ kind: 'create-keyspace', at: timestamp(0), ...spec }, isMissing)
    await this.propose(defineCommand(ISSUES, INDEXES), goesOn)
  }

  private async propose(command: PlacementCommand, goesOn = () => this.world.active) {
    while (goesOn() && !(await this.proposeOnce(command))) await this.world.pause(200)
  }

  private proposeOnce(command: PlacementCommand): Promise<boolean> {
    return isAccepted(choose(this.world.random, this.world.cluster.all), command)
  }
}

/**
 * The matches that follow the previous page. Its cursor may lie beyond its last row, so documents
 * that have moved into that gap since may be skipped.
 * @param first the first row that the page has
 */
function following(
  matches: Match<Row>[],
  query: ModelQuery,
  previous: Previous | undefined,
  first: string | undefined,
): Match<Row>[] {
  if (previous === undefined) return matches
  const rest = matches.filter((match) => compareMatches(match, previous.last, query) > 0)
  const start = rest.findIndex(
    ({ row }) => row.timestamp <= previous.readAt || textOf(row) === first,
  )
  return start < 0 ? [] : rest.slice(start)
}

async function rowsAt(kv: Client, name: string, at: number): Promise<Row[]> {
  const entries = await kv.getMany(KEYS, { keyspace: name, at, timeoutMs: TIMEOUT_MS })
  return KEYS.flatMap((key, place) => {
    const entry = entries[place]
    return entry ? { key, value: entry.value, timestamp: entry.timestamp } : []
  })
}

function textOf({ key, timestamp: version }: Row): string {
  return `${key}@${version}`
}

function ignoreTyped(error: unknown): void {
  if (!(error instanceof RingKvError)) throw error
}
