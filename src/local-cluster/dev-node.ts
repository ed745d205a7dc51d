/** One node of a local cluster: a `kvd` child process, its flags and its exit status. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { closeSync, existsSync, fstatSync, openSync, readFileSync, readSync } from 'node:fs'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import type { Stream } from 'node:stream'
import { FATAL_EXIT_CODES } from '../base/errors.ts'
import type { CredentialFiles } from '../security/credentials.ts'

export interface NodePlan {
  /** The number in its directory name. The node id, which placement assigns, may differ. */
  readonly id: number
  /** The gRPC address. */
  readonly listen: string
  /** The HTTP address for metrics and health checks. */
  readonly http: string
  /** The address of the HTTP API; undefined = it is off. */
  readonly api?: string
  readonly data: string
  readonly logFile: string
  /** Path of the audit log. */
  readonly auditFile: string
  /** The kvd flags with which the node bootstraps or joins its cluster. */
  readonly membership: readonly string[]
  /** TLS files; undefined if the cluster is insecure. */
  readonly tls: CredentialFiles | undefined
}

/** The exit status of a child process. */
export interface NodeExit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

/** What a node's process inherits. */
export interface Inherited {
  /** Environment variables. Default: those of this process. */
  readonly variables?: NodeJS.ProcessEnv
  /** Streams that stay open until the node has exited. Default: none. */
  readonly streams?: readonly Stream[]
}

/**
 * A node preallocates two log files, and RocksDB preallocates 1.1 write buffers for its own log. At
 * the default sizes, an empty node would take 185 MiB.
 */
const DEFAULT_VARIABLES = { RINGKV_LOG_FILE_SIZE: '2MiB', RINGKV_WRITE_BUFFER: '8MiB' }
const STDERR_KEPT = 4000
const LOG_TAIL_BYTES = 8192
const LOG_TAIL_LINES = 8

function nodeFlags(plan: NodePlan): string[] {
  return [
    ...['--listen', plan.listen],
    ...['--http', plan.http],
    ...(plan.api === undefined ? [] : ['--api', plan.api]),
    ...['--data', plan.data],
    ...['--log-file', plan.logFile],
    ...['--audit-file', plan.auditFile],
    ...plan.membership,
    ...tlsFlags(plan.tls),
  ]
}

function tlsFlags(tls: CredentialFiles | undefined): string[] {
  if (tls === undefined) return ['--insecure']
  return ['--tls-ca', tls.ca, '--tls-cert', tls.certificate, '--tls-key', tls.key]
}

export class DevNode {
  readonly plan: NodePlan
  private readonly onExit: (node: DevNode, exit: NodeExit) => void
  private child: ChildProcess | undefined
  private stderr = ''
  private exited: Promise<void> = Promise.resolve()

  constructor(plan: NodePlan, onExit: (node: DevNode, exit: NodeExit) => void) {
    this.plan = plan
    this.onExit = onExit
  }

  get running(): boolean {
    return this.child !== undefined
  }

  /** Whether its data directory is initialized as a cluster member. */
  get isMember(): boolean {
    return this.idInDirectory !== undefined
  }

  /** The node id, once it has one. */
  get id(): number {
    return this.idInDirectory ?? this.plan.id
  }

  private get idInDirectory(): number | undefined {
    const file = join(this.plan.data, 'node.json')
    const found = existsSync(file) && /"nodeId": (\d+)/.exec(readFileSync(file, 'utf8'))
    return found ? Number(found[1]) : undefined
  }

  get pid(): number | undefined {
    return this.child?.pid
  }

  /**
   * Whether this process has locked the data directory. Another one may be serving at its address.
   */
  get hasData(): boolean {
    const file = join(this.plan.data, 'LOCK')
    return existsSync(file) && Number(readFileSync(file, 'utf8')) === this.pid
  }

  /** What kvd says against the node's settings; undefined if it accepts them. */
  settingsProblem([program, ...leading]: readonly string[]): string | undefined {
    const { status, stderr } = spawnSync(
      program!,
      [...leading, ...nodeFlags(this.plan), '--check'],
      {
        env: { ...DEFAULT_VARIABLES, ...process.env },
        encoding: 'utf8',
      },
    )
    return status === FATAL_EXIT_CODES['bad-configuration'] ? stderr.trimEnd() : undefined
  }

  start([program, ...leading]: readonly string[], inherited: Inherited = {}): void {
    const { variables = process.env, streams = [] } = inherited
    this.stderr = ''
    const child = spawn(program!, [...leading, ...nodeFlags(this.plan)], {
      // The IPC channel lets the node detect the death of this process.
      stdio: ['ignore', 'ignore', 'pipe', 'ipc', ...streams],
      env: { ...DEFAULT_VARIABLES, ...variables },
    })
    this.child = child
    child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      this.stderr = (this.stderr + text).slice(-STDERR_KEPT)
    })
    this.exited = new Promise((resolve) => {
      const ended = (exit: NodeExit): void => {
        if (this.child !== child) return
        this.child = undefined
        resolve()
        this.onExit(this, exit)
      }
      child.on('error', (error) => {
        this.stderr += error.message
        ended({ code: null, signal: null })
      })
      // `close` fires after all output has been read.
      child.on('close', (code, signal) => ended({ code, signal }))
    })
  }

  /** Sends SIGTERM and resolves when the process has exited. Kills it after `graceMs`. */
  async stop(graceMs: number): Promise<void> {
    const { child } = this
    if (child === undefined) return
    child.kill('SIGTERM')
    const timer = setTimeout(() => child.kill('SIGKILL'), graceMs)
    await this.exited
    clearTimeout(timer)
  }

  /** Sets whether the running node keeps this process alive, as it does after `start`. */
  keepParentAlive(keeps: boolean): void {
    const { child } = this
    if (child === undefined) return
    for (const handle of [child, child.channel, child.stderr as Socket | null]) {
      if (keeps) handle?.ref()
      else handle?.unref()
    }
  }

  kill(): void {
    this.child?.kill('SIGKILL')
  }

  /** The last lines of its standard error or, if that is empty, of its log. */
  lastOutput(): string[] {
    const text = this.stderr.trim() === '' ? tailOf(this.plan.logFile) : this.stderr
    return text.trimEnd().split('\n').slice(-LOG_TAIL_LINES)
  }
}

/** For example `exit code 71 (address-in-use)` or `killed by SIGKILL`. */
export function describeExit({ code, signal }: NodeExit): string {
  if (signal !== null) return `killed by ${signal}`
  if (code === null) return 'could not be started'
  const kind = Object.entries(FATAL_EXIT_CODES).find(([, exitCode]) => exitCode === code)?.[0]
  return `exit code ${code}${kind === undefined ? '' : ` (${kind})`}`
}

function tailOf(path: string): string {
  if (!existsSync(path)) return ''
  const file = openSync(path, 'r')
  try {
    const { size } = fstatSync(file)
    const length = Math.min(size, LOG_TAIL_BYTES)
    const buffer = Buffer.alloc(length)
    readSync(file, buffer, 0, length, size - length)
    return buffer.toString('utf8')
  } finally {
    closeSync(file)
  }
}
