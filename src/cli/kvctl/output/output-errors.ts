/** What a program does when it cannot write its output. */
import { EXIT_FAILED } from '../../../base/exit.ts'

/**
 * What the output is to a command:
 * - `report`: it describes the work, which must be completed without it.
 * - `stream`: it is the only work, and may be endless.
 * - `delivery`: it is the only copy of data that the command has removed.
 */
type OutputRole = 'report' | 'stream' | 'delivery'

let role: OutputRole = 'report'

/** Applies to the whole process, which has one standard output and runs one command. */
export function setOutputRole(chosen: OutputRole): void {
  role = chosen
}

/**
 * Keeps a failed write from ending a change halfway. A closed pipe (`| head`) is a failure only for
 * a delivery. Any other error, such as a full disk, always is.
 */
export function handleOutputErrors(): void {
  let hasFailed = false
  process.stderr.on('error', () => undefined)
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (!hasFailed && (error.code !== 'EPIPE' || role === 'delivery')) {
      hasFailed = true
      const loss = role === 'delivery' ? '; popped elements stay removed' : ''
      process.stderr.write(`error: cannot write the output: ${error.message}${loss}\n`)
      process.once('exit', (code) => (process.exitCode = code || EXIT_FAILED))
    }
    if (role === 'stream') process.exit()
  })
}
