/** Connects a backup or restore to its process: signals, progress, files and the cluster. */
import { setMaxListeners } from 'node:events'
import { hostname } from 'node:os'
import { setFlagsFromString } from 'node:v8'
import { disableFastApiCalls } from '../../../base/fast-api-calls.ts'
import { withRetries } from '../../../backup/cluster.ts'
import { BackupError, type BackupErrorKind } from '../../../backup/errors.ts'
import { EncryptionKey } from '../../../backup/repository/encryption-key.ts'
import type { Contender } from '../../../backup/repository/lock.ts'
import { pidNamespace } from '../../../backup/repository/pid-namespace.ts'
import { Repository } from '../../../backup/repository/repository.ts'
import type { Progress, Runtime } from '../../../backup/runtime.ts'
import { openStore } from '../../../backup/store/open-store.ts'
import type { Store } from '../../../backup/store/store.ts'
import { systemClock, systemScheduler } from '../../../base/clock.ts'
import { printable, printableLines } from '../../../base/printable.ts'
import { AdminClient } from '../../../client/api/admin/admin-client.ts'
import { BackupClient } from '../../../client/api/admin/backup-client.ts'
import { readPrivate } from '../../../security/private-file.ts'
import * as exit from '../../../base/exit.ts'
import type { CliSession, Environment } from '../common/session.ts'
import { ProgressLine, renderProgress } from '../output/progress.ts'
import type { RepositoryFlags } from './flags.ts'

/** Interval between progress messages where there is no terminal, in milliseconds. */
const REPORT_MS = 30_000
/**
 * The heap growth between two full collections, in percent. V8 counts new buffers against it, and
 * the heap of a job is so small that by default every few blocks cause a full collection.
 */
const HEAP_GROWTH_PERCENT = 300

const EXIT_CODES: Partial<Record<BackupErrorKind, number>> = {
  invalid: exit.EXIT_USAGE,
  'no-repository': exit.EXIT_NOT_FOUND,
  'not-found': exit.EXIT_NOT_FOUND,
  locked: exit.EXIT_CONFLICT,
  blocked: exit.EXIT_CONFLICT,
  unavailable: exit.EXIT_UNAVAILABLE,
  interrupted: exit.EXIT_INTERRUPTED,
}

export class Job {
  readonly session: CliSession
  readonly runtime: Runtime
  readonly progress: Progress = { step: '', rows: 0 }
  readonly stop: () => void
  private readonly variables: Environment['variables']
  private line: ProgressLine | undefined
  private backupClient: BackupClient | undefined

  private constructor(session: CliSession, { variables }: Environment) {
    const controller = new AbortController()
    // Every worker that waits listens to the signal.
    setMaxListeners(0, controller.signal)
    this.session = session
    this.variables = variables
    this.stop = () => controller.abort()
    this.runtime = {
      clock: systemClock,
      scheduler: systemScheduler,
      signal: controller.signal,
      notify: (message) => {
        if (this.line === undefined) process.stderr.write(`${printableLines(message)}\n`)
        else this.line.printAbove(message)
      },
    }
  }

  /** The first SIGINT or SIGTERM stops `work` at its next step; a second ends the process. */
  static async run(
    session: CliSession,
    environment: Environment,
    work: (job: Job) => Promise<void>,
  ): Promise<void> {
    setFlagsFromString(`--heap-growing-percent=${HEAP_GROWTH_PERCENT}`)
    disableFastApiCalls()
    const job = new Job(session, environment)
    process.once('SIGINT', job.stop).once('SIGTERM', job.stop)
    try {
      await work(job)
    } catch (error) {
      if (!(error instanceof BackupError)) throw error
      const advice = error.kind === 'interrupted' ? '; run the same command to continue' : ''
      throw new exit.CliError(EXIT_CODES[error.kind] ?? exit.EXIT_FAILED, error.message + advice)
    } finally {
      process.off('SIGINT', job.stop).off('SIGTERM', job.stop)
      job.backupClient?.close()
    }
  }

  /** Spreads its bulk calls over the endpoints, each of which fails over to the others. */
  get client(): BackupClient {
    const { endpoints, adminOptions } = this.session
    const callers = () =>
      endpoints.map((_, first) => {
        return new AdminClient(
          [...endpoints.slice(first), ...endpoints.slice(0, first)],
          adminOptions,
        )
      })
    return (this.backupClient ??= new BackupClient(withRetries(callers(), this.runtime)))
  }

  /** Asked first, because a denied call would appear in the audit log. */
  async mayObserve(): Promise<boolean> {
    const { user, roles, rights } = await this.session.admin().call('WhoAmI')
    return user === '' || roles.includes('root') || rights.some(({ name }) => name === 'observe')
  }

  store(location: string): Promise<Store> {
    return openStore(location, this.variables, this.runtime)
  }

  key({ keyFile }: RepositoryFlags): EncryptionKey | undefined {
    const path = keyFile ?? (this.variables['RINGKV_BACKUP_KEY_FILE'] || undefined)
    if (path === '') throw exit.usageError('--key-file is empty')
    return path === undefined ? undefined : new EncryptionKey(readPrivate(path, 'the key file'))
  }

  async open(location: string, flags: RepositoryFlags): Promise<Repository> {
    return Repository.open(await this.store(location), this.key(flags))
  }

  /** Shows `progress` on standard error while `work` runs. */
  async showingProgress<Result>(work: () => Promise<Result>): Promise<Result> {
    const { progress } = this
    const text = (elapsedMs: number): string => {
      const { step, rows, expectedRows } = progress
      const fraction = expectedRows ? rows / expectedRows : undefined
      return step === ''
        ? ''
        : `${printable(step)}  ${renderProgress({ rows, fraction }, elapsedMs)}`
    }
    const line = (this.line = new ProgressLine(process.stderr, text))
    const reporter = process.stderr.isTTY
      ? undefined
      : setInterval(() => line.printAbove(text(line.elapsedMs)), REPORT_MS)
    try {
      return await work()
    } finally {
      clearInterval(reporter)
      line.end()
      this.line = undefined
    }
  }
}

export function contenderOf(command: string): Contender {
  return { host: hostname(), pid: process.pid, pidNamespace: pidNamespace(), command, isRunning }
}

function isRunning(pid: number): boolean {
  try {
    // Signal 0 only checks that the process exists.
    return process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH'
  }
}
