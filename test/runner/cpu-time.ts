import { existsSync, readFileSync } from 'node:fs'

const STAT = '/proc/self/stat'
/** The unit of the times in /proc, on every Linux. */
const TICKS_PER_SECOND = 100

/** Node.js has no call for the CPU time of child processes, so only Linux counts them. */
export const COUNTS_CHILDREN = existsSync(STAT)

/** The user and system time of this process, and of its descendants that have been waited for. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  const own = (user + system) / 1e6
  if (!COUNTS_CHILDREN) return own
  const stat = readFileSync(STAT, 'utf8')
  // The fields after the program's name, which may contain spaces.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const [childrenUser, childrenSystem] = fields.slice(13, 15).map(Number)
  return own + (childrenUser! + childrenSystem!) / TICKS_PER_SECOND
}
