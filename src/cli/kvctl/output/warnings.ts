/** Prints the SDK's warnings, with flags in place of the options that they name. */
import { printableLines } from '../../../base/printable.ts'

const FLAGS = [
  [/^RingKV: /, ''],
  ['"start" and "limit"', '--start and --limit'],
  ["scanPage, or order: 'key'", '--order key, or --after'],
  ['"limit" selects', '--limit selects'],
  ["order: 'key';", '--order key;'],
  ["order: 'ring'", '--order ring'],
  ['Omit "partitionOf"', 'Omit --partition-of'],
] as const

export function printWarning(text: string): void {
  process.stderr.write(`warning: ${printableLines(text)}\n`)
}

export function printWarnings(): void {
  // Node.js has no listener if it runs with --no-warnings.
  const [standard] = process.listeners('warning')
  if (standard === undefined) return
  process.off('warning', standard)
  process.on('warning', (warning: NodeJS.ErrnoException) => {
    if (warning.code?.startsWith('RINGKV_') !== true) {
      standard(warning)
      return
    }
    const text = FLAGS.reduce((all, [option, flag]) => all.replace(option, flag), warning.message)
    printWarning(text)
  })
}
