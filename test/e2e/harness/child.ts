/** A child process with captured output. No child outlives the test process. */
import { spawn, type ChildProcess } from 'node:child_process'
import { countProgramStart, eventually } from './eventually.ts'

export interface Exit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

export interface ChildOptions {
  readonly cwd?: string
  readonly environment?: Readonly<Record<string, string | undefined>>
  /**
   * Starts it in its own process group, as a shell does, so that signals also reach its children.
   */
  readonly ownGroup?: boolean
  /** The Node.js executable that runs the program. Default: the one that runs the tests. */
  readonly node?: string
  /** A wrapper command, with its arguments, that execs the program. */
  readonly wrapper?: readonly string[]
}

/** Benchmarks run without Mocha, and measure the programs with their defaults. */
const IS_TEST = 'describe' in globalThis
const ENVIRONMENT = {
  PATH: process.env['PATH'] ?? '',
  NO_COLOR: '1',
  // A node zero-fills its log files, which takes 128 MiB of writes at the default size.
  ...(IS_TEST ? { RINGKV_LOG_FILE_SIZE: '4MiB' } : {}),
}
const OUTPUT_CHARS_MAX = 1 << 26
const liveChildren = new Set<Child>()

// Kill all children however the tests end. SIGKILL also terminates a paused process.
process.on('exit', () => liveChildren.forEach((child) => child.signal('SIGKILL')))

export class Child {
  readonly exited: Promise<Exit>
  stdout = ''
  stderr = ''
  private readonly process: ChildProcess
  private readonly ownGroup: boolean
  private ended: Exit | undefined

  constructor(program: string, args: readonly string[], options: ChildOptions = {}) {
    const [command, ...rest] = [
      ...(options.wrapper ?? []),
      options.node ?? process.execPath,
      ...[program, ...args],
    ]
    countProgramStart()
    const child = spawn(command!, rest, {
      stdio: ['pipe', 'pipe', 'pipe'],
      env: { ...ENVIRONMENT, ...options.environment },
      detached: options.ownGroup === true,
      ...(options.cwd === undefined ? {} : { cwd: options.cwd }),
    })
    this.process = child
    this.ownGroup = options.ownGroup === true
    liveChildren.add(this)
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      this.stdout = (this.stdout + text).slice(-OUTPUT_CHARS_MAX)
    })
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.stderr = (this.stderr + text).slice(-OUTPUT_CHARS_MAX)
    })
    this.exited = new Promise((resolve, reject) => {
      child.on('error', reject)
      // `close`, unlike `exit`, fires after all output has been read.
      child.on('close', (code, signal) => {
        liveChildren.delete(this)
        this.ended = { code, signal }
        resolve(this.ended)
      })
    })
  }

  get pid(): number {
    return this.process.pid!
  }

  get running(): boolean {
    return this.ended === undefined
  }

  signal(signal: NodeJS.Signals): void {
    if (this.ownGroup) process.kill(-this.pid, signal)
    else this.process.kill(signal)
  }

  /** Writes to its standard input. */
  type(text: string): void {
    this.process.stdin!.write(text)
  }

  /** Writes `text` to its standard input, and closes it. */
  endInput(text = ''): void {
    this.process.stdin!.end(text)
  }

  /** Waits until its output contains `text`. Fails with the actual output if it exits first. */
  async waitForOutput(text: string, timeoutMs = 60_000): Promise<void> {
    const hasPrinted = (): boolean => (this.stdout + this.stderr).includes(text)
    await eventually(`the process prints "${text}"`, () => hasPrinted() || !this.running, timeoutMs)
    if (!hasPrinted())
      throw new Error(
        `ended with ${JSON.stringify(this.ended)} without printing "${text}": ${this.stdout}${this.stderr}`,
      )
  }

  /** Waits for it to exit. After the timeout, kills it and fails. */
  async exit(timeoutMs = 60_000): Promise<Exit> {
    let timer: NodeJS.Timeout | undefined
    const late = new Promise<never>((_resolve, reject) => {
      timer = setTimeout(() => {
        this.signal('SIGKILL')
        reject(new Error(`process ${this.pid} did not exit within ${timeoutMs} ms: ${this.stderr}`))
      }, timeoutMs)
    })
    try {
      return await Promise.race([this.exited, late])
    } finally {
      clearTimeout(timer)
    }
  }
}

/** Whether a process with this id exists. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}

/** Sends SIGKILL to the children, and resolves when all have exited. */
export async function killAll(children: readonly Child[]): Promise<void> {
  for (const child of children) child.signal('SIGKILL')
  await Promise.all(children.map(({ exited }) => exited))
}
