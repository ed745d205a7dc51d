/** What a node does when it is short of file descriptors: it logs, raises an alarm, and retries. */
import type { Clock, Scheduler } from '../../base/clock.ts'
import { withDescriptorRetry } from '../../storage/descriptor-retry.ts'
import { errorCodeOf, type FileSystem } from '../../storage/file-system.ts'
import type { ProcessAlarm } from '../common/context/environment.ts'
import type { NodeLog } from '../../base/node-log.ts'
import type { OpenFilesPlan } from './open-files.ts'

/** The file descriptors of this process. */
export interface FileDescriptors {
  readonly plan: OpenFilesPlan
  readonly shortage: DescriptorShortage
}

/** An alarm lasts this long after its last cause. Each cause is logged once in this time. */
export const ALARM_MS = 60_000

export class DescriptorShortage {
  /** Connections that were rejected or evicted, since the start. */
  rejectedConnections = 0
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly log: NodeLog
  /** Keyed by the text of the alarm. Times are monotonic milliseconds. */
  private readonly causes = new Map<string, { lastMs: number; loggedMs: number }>()

  constructor(clock: Pick<Clock, 'monotonicMs'>, log: NodeLog) {
    this.clock = clock
    this.log = log
  }

  connectionRejected(kind: 'client' | 'HTTP', limit: number): void {
    this.rejectedConnections++
    this.raise(
      `its limit on open files allows only ${limit} ${kind} connections, and more were attempted`,
    )
  }

  /** A system call has failed with this error code. */
  callFailed(code: string): void {
    this.raise(`it cannot open files or accept connections (${code})`)
  }

  alarms(): readonly ProcessAlarm[] {
    const nowMs = this.clock.monotonicMs()
    const recent = [...this.causes].filter(([, { lastMs }]) => nowMs - lastMs < ALARM_MS)
    return recent.map(([text]) => ({ kind: 'open-files', text }))
  }

  /** Wraps the file system so that a call that needs a descriptor retries until one is free. */
  retrying(files: FileSystem, scheduler: Scheduler): FileSystem {
    const retried = <Result>(call: () => Promise<Result>): Promise<Result> =>
      withDescriptorRetry(call, scheduler, (error) => this.callFailed(errorCodeOf(error)))
    return {
      ...files,
      open: (...all) => retried(() => files.open(...all)),
      list: (directory) => retried(() => files.list(directory)),
      // These codes come from opening the directory, so no failed fsync is repeated.
      syncDirectory: (path) => retried(() => files.syncDirectory(path)),
    }
  }

  private raise(text: string): void {
    const nowMs = this.clock.monotonicMs()
    const cause = this.causes.getOrInsertComputed(text, () => ({
      lastMs: nowMs,
      loggedMs: -Infinity,
    }))
    cause.lastMs = nowMs
    if (nowMs - cause.loggedMs < ALARM_MS) return
    cause.loggedMs = nowMs
    this.log('warn', `this node is short of file descriptors: ${text}`)
  }
}
