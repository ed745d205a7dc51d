/** Runs a local program and collects its output. */
import { spawn } from 'node:child_process'
import { Readable } from 'node:stream'

export interface ProcessResult {
  /** Null if a signal ended it. */
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

/**
 * Rejects if the program cannot be started or `input` cannot be read.
 * @param ownSession whether to keep the terminal's Ctrl-C from it
 */
export function runProcess(
  [program, ...args]: readonly string[],
  input: string | Readable = '',
  ownSession = false,
): Promise<ProcessResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(program!, args, { stdio: 'pipe', detached: ownSession })
    const source = typeof input === 'string' ? Readable.from(input) : input
    let stdout = ''
    let stderr = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text))
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text))
    child.on('error', reject)
    child.on('close', (code) => {
      source.destroy()
      resolve({ code, stdout, stderr })
    })
    source.on('error', (error) => {
      child.kill()
      reject(error)
    })
    // Ignore EPIPE: a command that exits early reports the reason through its exit code.
    source.pipe(child.stdin.on('error', () => undefined))
  })
}
