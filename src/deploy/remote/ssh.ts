/**
 * Reaches hosts with the system's ssh, so that all of `ssh_config` applies: keys, agents,
 * jump hosts and ports. All calls to a host share one multiplexed connection.
 *
 * A script and its variables are sent on standard input, so that nothing appears on a command line,
 * where other users of the host could read it.
 */
import { randomUUID } from 'node:crypto'
import { createReadStream, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import type { Host } from '../topology/topology.ts'
import { Delimited } from './delimited.ts'
import { runProcess, type ProcessResult } from './process.ts'
import { hostScript, type Script } from './script.ts'

/** A call to a host failed. The message contains the error output of the host or of ssh. */
export class RemoteError extends Error {
  override readonly name = 'RemoteError'
}

/** ssh itself failed, so the host may be down. */
export class UnreachableError extends RemoteError {}

/** The transport that plans use to reach hosts. */
export interface Remote {
  /** Runs a script as root and returns what it prints. Throws `RemoteError` if it fails. */
  run(host: Host, script: Script): Promise<string>
  /** Copies a local file to a new file on the host, and returns its remote path. */
  send(host: Host, file: string): Promise<string>
}

/** Runs a shell as root, using non-interactive sudo if necessary. Works with any login shell. */
const AS_ROOT = `sh -c 'if [ "$(id -u)" = 0 ]; then exec sh -s; else exec sudo -n sh -s; fi'`

/** The exit code for ssh's own failures. Scripts use lower codes. */
const SSH_FAILED = 255

/**
 * A temporary directory that can hold the control sockets. The path of a socket has at most 103
 * bytes on macOS, of which its subdirectory and ssh's names take 69. ssh would also interpret
 * spaces and `%`.
 */
const FITS_SOCKETS = /^[\w./-]{1,34}$/

export class Ssh implements Remote {
  private readonly folder = mkdtempSync(
    join(FITS_SOCKETS.test(tmpdir()) ? tmpdir() : '/tmp', 'rkd-'),
  )
  private readonly options: readonly string[]
  private readonly used = new Set<string>()
  /**
   * Whether calls are shielded from Ctrl-C, which the terminal sends to its whole process group, so
   * that a call in flight can finish.
   */
  isShielded = false

  /** @param configFile replaces the user's `ssh_config` */
  constructor(configFile?: string) {
    this.options = [
      ...(configFile === undefined ? [] : ['-F', configFile]),
      ...['-o', 'BatchMode=yes', '-o', 'ConnectTimeout=10'],
      // Detect a host that dies during a call within 20 seconds.
      ...['-o', 'ServerAliveInterval=5', '-o', 'ServerAliveCountMax=3'],
      ...['-o', 'ControlMaster=auto', '-o', 'ControlPersist=60'],
      ...['-o', `ControlPath=${this.folder}/%C`],
    ]
  }

  async run(host: Host, script: Script): Promise<string> {
    const delimited = new Delimited()
    const whole = await this.call(host, AS_ROOT, delimited.wrap(hostScript(script)))
    const result = delimited.unwrap(whole)
    if (result.code !== 0) {
      const isSudo = !delimited.isComplete(whole) && result.stderr.includes('sudo')
      throw failure(
        host,
        result,
        isSudo ? '; log in as root, or allow sudo without a password' : '',
      )
    }
    if (delimited.isComplete(whole)) return result.stdout
    throw new RemoteError(
      `the login shell of ${host.ssh} did not run the command; its startup files must not exit or read input`,
    )
  }

  /** Uses `cat`, because scp and sftp fail if the login shell prints anything. */
  async send(host: Host, file: string): Promise<string> {
    const path = `/var/tmp/ringkv.${randomUUID()}`
    const write = `sh -c 'umask 077; set -C; cat >${path} || { rm -f ${path}; exit 1; }'`
    const result = await this.call(host, write, createReadStream(file))
    if (result.code !== 0) throw failure(host, result, '; is there free space in /var/tmp?')
    return path
  }

  /** Closes the connections. */
  async close(): Promise<void> {
    const ends = [...this.used].map((name) =>
      runProcess(['ssh', ...this.options, '-O', 'exit', '--', name]),
    )
    await Promise.allSettled(ends)
    rmSync(this.folder, { recursive: true, force: true })
  }

  private call(host: Host, command: string, input: string | Readable): Promise<ProcessResult> {
    this.used.add(host.ssh)
    return runProcess(
      ['ssh', '-T', ...this.options, '--', host.ssh, command],
      input,
      this.isShielded,
    )
  }
}

/** @param advice what to append if the command has failed, rather than ssh */
function failure(host: Host, { code, stdout, stderr }: ProcessResult, advice: string): RemoteError {
  // ssh ends its own lines with CR LF.
  const text = (stderr.trim() || stdout.trim()).replaceAll('\r\n', '\n')
  const exitCode = code ?? SSH_FAILED
  const problem = text || `exit code ${exitCode}`
  if (exitCode !== SSH_FAILED) return new RemoteError(`${problem}${advice}`)
  return new UnreachableError(`${problem} (does "ssh ${host.ssh} true" work without a prompt?)`)
}
