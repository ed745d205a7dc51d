/**
 * A kvctl process in simulated time. Each of its store operations and cluster calls takes time, so
 * it can be killed or paused between any two of them.
 */
import { setMaxListeners } from 'node:events'
import { withRetries } from '../../src/backup/cluster.ts'
import type { EncryptionKey } from '../../src/backup/repository/encryption-key.ts'
import type { Manifest } from '../../src/backup/repository/manifest.ts'
import { Repository } from '../../src/backup/repository/repository.ts'
import { planRestore } from '../../src/backup/restore/plan.ts'
import type { RestorePlan, Target } from '../../src/backup/restore/plan-types.ts'
import { restore, type RestoreOptions } from '../../src/backup/restore/restore.ts'
import type { RestoredKeyspace } from '../../src/backup/restore/restore.ts'
import type { Progress, Runtime } from '../../src/backup/runtime.ts'
import type { Store } from '../../src/backup/store/store.ts'
import { ContinuousBackup, type Schedule } from '../../src/backup/write/continuous.ts'
import { createIncrement, createSnapshot } from '../../src/backup/write/create.ts'
import { Writer, type WriterOptions } from '../../src/backup/write/writer.ts'
import { BackupClient, type AdminTransport } from '../../src/client/api/admin/backup-client.ts'
import { callAdmin } from '../cluster/rig/rig-admin.ts'
import type { RigCluster } from '../cluster/rig/rig-cluster.ts'
import { NodeTime } from '../cluster/rig/rig-time.ts'

const STORE_MS = 5
/** Small, so that a few hundred rows take several files. */
const FILE_BYTES = 8192

export class BackupProcess {
  readonly time: NodeTime
  readonly runtime: Runtime
  readonly client: BackupClient
  readonly notices: string[] = []
  readonly progress: Progress = { step: '', rows: 0 }
  readonly store: Store
  /** Called before each store operation and cluster call, as in `create snapshots/…/manifest`. */
  onStep: (step: string, request?: object) => void = () => undefined
  key: EncryptionKey | undefined
  /** The cluster's settings, if this process may read them. */
  settings: Record<string, number> | undefined
  private readonly controller = new AbortController()
  private readonly cluster: RigCluster
  private static count = 0

  constructor(cluster: RigCluster, store: Store) {
    this.cluster = cluster
    this.time = new NodeTime(cluster.time)
    const { signal } = this.controller
    setMaxListeners(0, signal)
    const notify = (message: string) => void this.notices.push(message)
    this.runtime = { clock: this.time, scheduler: this.time, signal, notify }
    const transport: AdminTransport = {
      call: async (name, request) => {
        await this.step(name, request)
        const { running } = cluster
        const node = running[cluster.random.integer(0, running.length - 1)]!
        return callAdmin(node, this.time, name, request)
      },
      close: () => undefined,
    }
    this.client = new BackupClient(withRetries([transport], this.runtime))
    const step = this.step.bind(this)
    this.store = {
      location: store.location,
      create: (path, content) => step(`create ${path}`).then(() => store.create(path, content)),
      read: (path) => step(`read ${path}`).then(() => store.read(path)),
      delete: (path) => step(`delete ${path}`).then(() => store.delete(path)),
      async *list(directory) {
        await step(`list ${directory}`)
        yield* store.list(directory)
      },
    }
  }

  /** SIGTERM. */
  readonly stop = (): void => this.controller.abort()

  create(options: Partial<WriterOptions> = {}): Promise<Manifest[]> {
    return Writer.with(this.writerOptions(options), createSnapshot)
  }

  increment(options: Partial<WriterOptions> = {}): Promise<Manifest[]> {
    return Writer.with(this.writerOptions({ mayCreate: false, ...options }), createIncrement)
  }

  /** Resolves to the error that ends it. */
  run(schedule: Partial<Schedule> = {}, options: Partial<WriterOptions> = {}): Promise<unknown> {
    const whole = {
      segmentEveryMs: 500,
      snapshotEveryMs: 86_400_000,
      keepMs: undefined,
      ...schedule,
    }
    return Writer.with(this.writerOptions(options), (writer) =>
      new ContinuousBackup(writer, whole, () => undefined).run(this.stop),
    ).catch((error: unknown) => error)
  }

  async plan(options: Partial<RestoreOptions> = {}): Promise<RestorePlan> {
    const repository = await Repository.open(this.store, this.key)
    return planRestore(repository, this.target, this.restoreOptions(options))
  }

  async restore(options: Partial<RestoreOptions> = {}): Promise<RestoredKeyspace[]> {
    const plan = await this.plan(options)
    const repository = await Repository.open(this.store, this.key)
    return restore(repository, this.target, plan, this.restoreOptions(options))
  }

  private get target(): Target {
    return {
      client: this.client,
      isDefaultEmpty: () => Promise.resolve(false),
      settings: () => Promise.resolve(this.settings),
      settingsObstacles: () => Promise.resolve([]),
      changeSettings: () => Promise.reject(new Error('the rig does not restore settings')),
    }
  }

  private restoreOptions(options: Partial<RestoreOptions>): RestoreOptions {
    return {
      at: undefined,
      keyspaces: undefined,
      into: undefined,
      replace: false,
      withUsers: false,
      withSettings: false,
      workers: 3,
      bytesPerSecond: 0,
      runtime: this.runtime,
      progress: this.progress,
      checkpointBytes: FILE_BYTES,
      ...options,
    }
  }

  private writerOptions(options: Partial<WriterOptions>): WriterOptions {
    const { store, key, client, runtime, progress } = this
    const host = `host-${++BackupProcess.count}`
    return {
      store,
      key,
      client,
      runtime,
      progress,
      mayCreate: true,
      keyspaces: undefined,
      contender: { host, pid: 7, command: 'kvctl backup', isRunning: () => true },
      workers: 2,
      bytesPerSecond: 0,
      readBackAll: false,
      maxAgeMs: 0,
      staleAfterMs: 0,
      fileBytes: FILE_BYTES,
      ...options,
    }
  }

  private step(name: string, request?: object): Promise<void> {
    this.onStep(name, request)
    const delayMs = this.cluster.random.integer(1, STORE_MS)
    return new Promise((resolve) => void this.time.after(delayMs, resolve))
  }
}
