/** A writer for standard output that detects short writes. */
import { fstatSync, writeFileSync } from 'node:fs'

const STDOUT = 1

/**
 * Returns a function that writes to standard output, and reports failures as its `error` event.
 * Where that is a file, `process.stdout` ignores a short write, so a full disk could cut off the
 * output without an error.
 */
export function standardOutput(): (content: string | Uint8Array) => void {
  if (!fstatSync(STDOUT).isFile()) return (content) => void process.stdout.write(content)
  return (content) => {
    try {
      writeFileSync(STDOUT, content)
    } catch (error) {
      process.stdout.emit('error', error)
    }
  }
}
