/**
 * A MongoDB replica set of three members, as a store of issues. Writes wait for the journals of a
 * majority, and reads go to the primary with the read concern `majority`. Each member's cache has
 * the size of a RingKV node's whole `memory`.
 */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { eventually } from '../../../test/e2e/harness/eventually.ts'
import { freePorts } from '../../../test/e2e/harness/ports.ts'
import { startLoad } from '../../lib/load.ts'
import { issueOf, keyOf, PAGE, type Store, type Table } from './issues.ts'

/** The official driver is not a dependency of RingKV. These are the parts that are used. */
interface Driver {
  readonly MongoClient: new (url: string, options: object) => MongoClient
}

interface MongoClient {
  db(name: string): {
    command(command: object): Promise<{ readonly isWritablePrimary?: boolean }>
    collection(name: Table): Collection
  }
  close(): Promise<void>
}

interface Collection {
  createIndex(fields: object): Promise<unknown>
  deleteMany(filter: object): Promise<unknown>
  insertMany(documents: readonly object[]): Promise<unknown>
  replaceOne(filter: object, document: object, options: object): Promise<unknown>
  find(filter: object, options: object): { toArray(): Promise<unknown[]> }
}

interface MongoDbStore extends Store {
  /** Writes the first `count` issues. */
  load(count: number): Promise<void>
}

const DRIVER = 'mongodb'
const SET = 'bench'
const CACHE_GIB = '0.5'
const LOAD_BATCH = 1000
const CONNECTIONS_MAX = 64
const START_TIMEOUT_MS = 120_000
const ALREADY_INITIALIZED = 23

/** Undefined if `mongod` is not on the PATH, or Node.js does not find the driver. */
export async function startMongoDb(directory: string): Promise<MongoDbStore | undefined> {
  const { status, stdout } = spawnSync('mongod', ['--version'], { encoding: 'utf8' })
  const driver = status === 0 ? findDriver() : undefined
  if (driver === undefined) return undefined
  const ports = await freePorts(3)
  const members = ports.map((port, at) => startMember(join(directory, `member-${at}`), port))
  const kill = (): void => members.forEach((member) => member.kill('SIGKILL'))
  process.once('exit', kill)
  const hosts = ports.map((port) => `127.0.0.1:${port}`)
  await configure(driver, hosts)
  // Separate pools, so that a page never waits for a connection behind writes.
  const [writer, reader] = [0, 1].map(() => {
    const url = `mongodb://${hosts.join(',')}/?replicaSet=${SET}`
    const concerns = { w: 'majority', journal: true, readConcernLevel: 'majority' }
    return new driver.MongoClient(url, { ...concerns, maxPoolSize: CONNECTIONS_MAX })
  }) as [MongoClient, MongoClient]
  const tables = {
    issue: writer.db(SET).collection('issue'),
    plain: writer.db(SET).collection('plain'),
  }
  const issues = reader.db(SET).collection('issue')
  const page = async (filter: object, sort: object): Promise<number> =>
    (await issues.find(filter, { sort, limit: PAGE }).toArray()).length
  return {
    name: `MongoDB ${/db version v(\S+)/.exec(stdout)?.[1] ?? ''}`,
    load: (count) => load(tables.issue, count),
    put: (table, id, issue) =>
      tables[table].replaceOne({ _id: keyOf(table, id) }, issue, { upsert: true }),
    queryPage: (assignee, $lte) =>
      page({ assignee, state: 'open', createdAt: { $lte } }, { createdAt: -1 }),
    keyPage: (firstId) => page({ _id: { $gte: keyOf('issue', firstId) } }, { _id: 1 }),
    stop: async () => {
      await Promise.all([writer.close(), reader.close()])
      const signalled = members.filter((member) => member.kill('SIGTERM'))
      await Promise.all(signalled.map((member) => once(member, 'exit')))
      process.off('exit', kill)
    },
  }
}

function findDriver(): Driver | undefined {
  try {
    return createRequire(import.meta.url)(DRIVER) as Driver
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'MODULE_NOT_FOUND') return undefined
    throw error
  }
}

function startMember(path: string, port: number): ChildProcess {
  mkdirSync(path, { recursive: true })
  const flags = {
    replSet: SET,
    dbpath: path,
    logpath: join(path, 'mongod.log'),
    bind_ip: '127.0.0.1',
    port,
    wiredTigerCacheSizeGB: CACHE_GIB,
    setParameter: 'shutdownTimeoutMillisForSignaledShutdown=100',
  }
  const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
  return spawn('mongod', [...args, '--nounixsocket'], { stdio: 'ignore' })
}

/** Data from an earlier run has a configuration, but possibly with other ports. */
async function configure({ MongoClient }: Driver, hosts: readonly string[]): Promise<void> {
  const options = { directConnection: true, serverSelectionTimeoutMS: START_TIMEOUT_MS }
  const clients = hosts.map((host) => new MongoClient(`mongodb://${host}`, options))
  const ask = (command: object) => clients.map((client) => client.db('admin').command(command))
  const admin = clients[0]!.db('admin')
  await Promise.all(ask({ ping: 1 }))
  const config = { _id: SET, version: 1, members: hosts.map((host, _id) => ({ _id, host })) }
  await admin.command({ replSetInitiate: config }).catch((error: unknown) => {
    if ((error as { code?: number }).code !== ALREADY_INITIALIZED) throw error
    return admin.command({ replSetReconfig: config, force: true })
  })
  const hasPrimary = async (): Promise<boolean> =>
    (await Promise.all(ask({ hello: 1 }))).some(({ isWritablePrimary }) => isWritablePrimary)
  await eventually('MongoDB has a primary', hasPrimary, START_TIMEOUT_MS)
  await Promise.all(clients.map((client) => client.close()))
}

async function load(issues: Collection, count: number): Promise<void> {
  await issues.deleteMany({})
  await issues.createIndex({ assignee: 1, state: 1, createdAt: 1 })
  await issues.createIndex({ labels: 1, createdAt: 1 })
  const insert = (batch: number): Promise<unknown> => {
    const first = batch * LOAD_BATCH
    const ids = Array.from({ length: Math.min(LOAD_BATCH, count - first) }, (_, at) => first + at)
    return issues.insertMany(ids.map((id) => ({ _id: keyOf('issue', id), ...issueOf(id) })))
  }
  await startLoad(insert, { inFlight: 2, count: Math.ceil(count / LOAD_BATCH) }).finished()
}
