/**
 * The processes of a command of `kvctl lock`: the command and all that it starts, also after their
 * parents have exited. An orphan in a session of its own is a daemon, and is not one of them,
 * unless it was signaled before it became an orphan.
 *
 * They are found in `/proc`. Without it, only the command's process group is known, or for an
 * interactive command only its first process.
 */
import { spawn } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { constants } from 'node:os'

/** Kills `$0`, and the processes of the session `$1` whose environment has `$2`, if set. */
const WATCHDOG = `read -r line && exit
kill -s KILL -- "$0"
session=$1 entry=$2
for pass in 1 2; do for path in /proc/[0-9]*; do
  read -r stat < "$path/stat" || continue
  set -- \${stat##*) }
  [ "$4" = "$session" ] || continue
  [ -z "$entry" ] || grep -qzxF "$entry" "$path/environ" || continue
  kill -s KILL "\${path#/proc/}"
done; done`

interface Process {
  readonly pid: number
  readonly parent: number
  readonly group: number
  readonly session: number
  /** In clock ticks since boot. It tells two processes with one id apart. */
  readonly startedAt: number
  /** A bit for each signal that it ignores. */
  readonly ignored: bigint
  readonly hasExited: boolean
}

export class CommandProcesses {
  private readonly pid: number
  private readonly isInteractive: boolean
  private readonly entry: string
  /** Undefined = there is no `/proc`. */
  private readonly first: Process | undefined
  /** The start of each process that was signaled, by id. */
  private readonly signaled = new Map<number, number>()

  /**
   * @param isInteractive whether the command shares kvctl's session, or leads one of its own
   * @param entry a `NAME=value` that only the command's environment has
   */
  constructor(pid: number, isInteractive: boolean, entry: string) {
    this.pid = pid
    this.isInteractive = isInteractive
    this.entry = entry
    this.first = readProcess(pid)
  }

  /** The ids of those that have not exited. */
  running(): number[] {
    if (this.first === undefined) return kill(this.target, 0) ? [this.pid] : []
    // One pass misses a process whose parent starts it and exits meanwhile.
    const found = this.find()
    return (found.length > 0 ? found : this.find()).map(({ pid }) => pid)
  }

  send(signal: NodeJS.Signals): void {
    const found = this.find()
    for (const { pid, startedAt } of found) this.signaled.set(pid, startedAt)
    // A group gets the signal atomically, so that none of its members escapes by forking.
    const isGroup = !this.isInteractive && found.some(({ group }) => group === this.pid)
    if (isGroup || this.first === undefined) kill(this.target, signal)
    for (const { pid, group } of found) if (!isGroup || group !== this.pid) kill(pid, signal)
  }

  /** Sends SIGTERM to those that ignore `signal`, as a script's background jobs do with SIGINT. */
  terminateIgnoring(signal: NodeJS.Signals): void {
    const bit = 1n << BigInt(constants.signals[signal] - 1)
    for (const { pid, ignored } of this.find()) if ((ignored & bit) !== 0n) kill(pid, 'SIGTERM')
  }

  /**
   * Starts a shell that kills the processes when its input closes, as it does if kvctl is killed.
   * Returns the function that ends the shell without that effect.
   */
  startWatchdog(): () => void {
    const session = this.isInteractive ? [this.first?.session, this.entry] : [this.pid, '']
    const watchdog = spawn('/bin/sh', ['-c', WATCHDOG, ...[this.target, ...session].map(String)], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
    })
    watchdog.on('error', ({ message }) => {
      process.stderr.write(
        `warning: the command will go on if this process is killed: ${message}\n`,
      )
    })
    return () => void watchdog.kill('SIGKILL')
  }

  private get target(): number {
    return this.isInteractive ? this.pid : -this.pid
  }

  private find(): Process[] {
    const { first } = this
    if (first === undefined) return []
    const all = readdirSync('/proc').flatMap((name) => readProcess(Number(name)) ?? [])
    const inSession = new Set(all.flatMap((one) => (one.session === first.session ? one.pid : [])))
    const candidates = all.filter(({ startedAt }) => startedAt >= first.startedAt)
    const found = new Set(
      candidates.filter(({ pid, parent, group, session, startedAt }) => {
        if (this.signaled.get(pid) === startedAt) return true
        if (pid === first.pid && startedAt === first.startedAt) return true
        if (session !== first.session) return false
        // A terminal's session also has the other commands of the user's shell.
        const isOrphanOfJob = group === first.group && !inSession.has(parent)
        return !this.isInteractive || isOrphanOfJob || this.hasEntry(pid)
      }),
    )
    for (const { pid } of found) {
      for (const other of candidates) if (other.parent === pid) found.add(other)
    }
    return [...found].filter(({ hasExited }) => !hasExited)
  }

  private hasEntry(pid: number): boolean {
    return readProc(pid, 'environ')?.split('\0').includes(this.entry) === true
  }
}

function readProcess(pid: number): Process | undefined {
  const stat = Number.isInteger(pid) ? readProc(pid, 'stat') : undefined
  if (stat === undefined || stat === '') return undefined
  // The program's name, in parentheses, can contain anything. proc(5) numbers the next field 3.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const field = (number: number): number => Number(fields[number - 3])
  return {
    pid,
    parent: field(4),
    group: field(5),
    session: field(6),
    startedAt: field(22),
    ignored: BigInt(field(33) || 0),
    // A process whose first thread has exited looks like a zombie too.
    hasExited: (fields[0] === 'Z' || fields[0] === 'X') && field(20) <= 1,
  }
}

/** Undefined = the process is gone, or belongs to another user. */
function readProc(pid: number, file: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1')
  } catch {
    return undefined
  }
}

/** False if there is no such process, or it belongs to another user. */
function kill(target: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(target, signal)
  } catch {
    return false
  }
}
