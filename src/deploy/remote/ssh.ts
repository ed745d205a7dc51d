/**
 * Reaches hosts with the system's ssh and scp, so that all of `ssh_config` applies: keys, agents,
 * jump hosts and ports. All calls to a host share one multiplexed connection.
 *
 * A script and its variables are sent on standard input, so that nothing appears on a command line,
 * where other users of the host could read it.
 */
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Host } from '../topology/topology.ts'
import { hostScript, type Script } from './script.ts'

/** A call to a host failed. The message contains the error output of the host or of ssh. */
export class RemoteError extends Error {
  override readonly name = 'RemoteError'
}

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

export class Ssh implements Remote {
  private readonly folder = mkdtempSync(join(tmpdir(), 'rkd-'))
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

  run(host: Host, script: Script): Promise<string> {
    return this.call(
      host,
      ['ssh', '-T', ...this.options, '--', host.ssh, AS_ROOT],
      hostScript(script),
    )
  }

  async send(host: Host, file: string): Promise<string> {
    const make = ['ssh', '-T', ...this.options, '--', host.ssh, 'mktemp /var/tmp/ringkv.XXXXXXXX']
    const path = (await this.call(host, make)).trim()
    try {
      await this.call(host, ['scp', '-q', ...this.options, '--', file, `${host.ssh}:${path}`])
    } catch (error) {
      const remove = ['ssh', '-T', ...this.options, '--', host.ssh, `rm -f ${path}`]
      await this.call(host, remove).catch(() => undefined)
      const { message } = error as Error
      throw new RemoteError(`${message}; is there free space in /var/tmp?`, { cause: error })
    }
    return path
  }

  /** Closes the connections. */
  async close(): Promise<void> {
    const ends = [...this.used].map((name) =>
      execute(['ssh', ...this.options, '-O', 'exit', '--', name]),
    )
    await Promise.allSettled(ends)
    rmSync(this.folder, { recursive: true, force: true })
  }

  private async call(host: Host, command: readonly string[], input = ''): Promise<string> {
    this.used.add(host.ssh)
    const { code, stdout, stderr } = await execute(command, input, this.isShielded)
    if (code === 0) return stdout
    // ssh ends its own lines with CR LF.
    const text = (stderr.trim() || stdout.trim()).replaceAll('\r\n', '\n')
    const output = text || `exit code ${code}`
    const advice =
      code === SSH_FAILED ? ` (does "ssh ${host.ssh} true" work without a prompt?)` : ''
    throw new RemoteError(`${output}${advice}`)
  }
}

interface ProcessResult {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

function execute(
  [program, ...args]: readonly string[],
  input = '',
  ownSession = false,
): Promise<ProcessResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(program!, args, { stdio: 'pipe', detached: ownSession })
    let stdout = ''
    let stderr = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text))
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text))
    child.on('error', reject)
    child.on('close', (code) => resolve({ code: code ?? SSH_FAILED, stdout, stderr }))
    // Ignore EPIPE: a command that exits early reports the reason through its exit code.
    child.stdin.on('error', () => undefined).end(input)
  })
}
