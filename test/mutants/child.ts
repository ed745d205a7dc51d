/**
 * Runs child processes with a time limit. Each leads its own process group, so that killing it also
 * kills its descendants.
 */
import { spawn, type ChildProcess } from 'node:child_process'

export interface Ended {
  /** The exit code, `stopped` if `enough` became true, or `hangs` if the time limit was reached. */
  readonly how: number | 'stopped' | 'hangs'
  /** Standard output and error together. */
  readonly output: string
}

const running = new Set<ChildProcess>()

/** Runs Node.js with `args` until it exits, `enough` is true of its output, or time runs out. */
export function runNode(
  directory: string,
  args: readonly string[],
  limitMs: number,
  enough: (output: string) => boolean = () => false,
): Promise<Ended> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, args, {
      cwd: directory,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    running.add(child)
    let output = ''
    let how: 'stopped' | 'hangs' | undefined
    const stop = (why: 'stopped' | 'hangs'): void => {
      how ??= why
      kill(child)
    }
    const timer = setTimeout(() => stop('hangs'), limitMs)
    const take = (chunk: Buffer): void => {
      output += chunk.toString()
      if (enough(output)) stop('stopped')
    }
    child.stdout.on('data', take)
    child.stderr.on('data', take)
    child.on('error', reject)
    child.on('close', (code) => {
      clearTimeout(timer)
      running.delete(child)
      resolve({ how: how ?? code ?? 1, output })
    })
  })
}

export function killAll(): void {
  for (const child of running) kill(child)
}

function kill({ pid }: ChildProcess): void {
  if (pid === undefined) return
  try {
    process.kill(-pid, 'SIGKILL')
  } catch {
    // It has already exited.
  }
}
