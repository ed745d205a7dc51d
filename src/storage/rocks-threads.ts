/**
 * Lowers the CPU priority of RocksDB's compaction threads, which the binding cannot do. On a node
 * that is short of cores, a compaction would otherwise take half of the event loop's time for
 * seconds. Flushes keep their priority, because writes wait for them.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { constants, getPriority, setPriority } from 'node:os'

const THREADS = '/proc/self/task'
const THREAD_NAME = 'rocksdb:low\n'
/** Linux gives such a thread about a tenth of the time of each thread that competes with it. */
const NICE_INCREMENT = 10

/** Call once a database is open. Only Linux has a priority for each thread. */
export function lowerCompactionPriority(): void {
  if (!existsSync(THREADS)) return
  const nice = Math.min(getPriority() + NICE_INCREMENT, constants.priority.PRIORITY_LOW)
  for (const thread of readdirSync(THREADS)) {
    try {
      if (readFileSync(`${THREADS}/${thread}/comm`, 'latin1') === THREAD_NAME)
        setPriority(Number(thread), nice)
    } catch {
      // The thread has ended, or a sandbox forbids the call. Compactions work at any priority.
    }
  }
}
