/** Prints warnings, including those of the SDK. */
import { printableLines } from '../../../base/printable.ts'

export function printWarning(text: string): void {
  process.stderr.write(`warning: ${printableLines(text)}\n`)
}

export function printWarnings(): void {
  // Node.js has no listener if it runs with --no-warnings.
  const [standard] = process.listeners('warning')
  if (standard === undefined) return
  process.off('warning', standard)
  process.on('warning', (warning: NodeJS.ErrnoException) => {
    if (warning.code?.startsWith('RINGKV_') !== true) standard(warning)
    else printWarning(warning.message.replace(/^RingKV: /, ''))
  })
}
