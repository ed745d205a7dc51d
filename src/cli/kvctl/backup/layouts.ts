/** How the contents of a repository are printed. */
import { describeInterval, type Interval } from '../../../backup/repository/intervals.ts'
import {
  filesOf,
  storedBytesOf,
  totalsOf,
  type Manifest,
} from '../../../backup/repository/manifest.ts'
import { isSnapshot } from '../../../backup/repository/paths.ts'
import type { Problem } from '../../../backup/repository/verify.ts'
import { printable } from '../../../base/printable.ts'
import { counted } from '../../../syntax/counted.ts'
import type { Output } from '../output/output.ts'
import { formatTimestamp } from '../../../syntax/times.ts'
import { formatBytes, formatSeconds } from '../../../syntax/units.ts'

export function intervalData({ from, to }: Interval): { from: string; to: string } {
  return { from: formatTimestamp(from), to: formatTimestamp(to) }
}

export function sizesOf(manifests: readonly Manifest[]): {
  rows: number
  bytes: number
  files: number
} {
  const files = manifests.flatMap(filesOf)
  return { rows: totalsOf(files).rows, bytes: storedBytesOf(files), files: files.length }
}

export function manifestData(manifest: Manifest): object {
  const sizes = sizesOf([manifest])
  if (!isSnapshot(manifest)) return { kind: 'segment', ...intervalData(manifest), ...sizes }
  const keyspaces = manifest.keyspaces[0]!.list.map(({ id, name }) => {
    const totals = manifest.copies.find(({ keyspace }) => keyspace === id)?.totals
    return { name, rows: totals?.rows, checksum: totals?.checksum }
  })
  return { kind: 'snapshot', at: formatTimestamp(manifest.to), ...sizes, keyspaces }
}

export function describeManifest(manifest: Manifest): string {
  const { rows, bytes } = sizesOf([manifest])
  const what = isSnapshot(manifest) ? 'snapshot at' : 'changes from'
  return `${what} ${describeInterval(manifest)}: ${counted(rows, 'row')}, ${formatBytes(bytes)}`
}

export function printIntervals(output: Output, intervals: readonly Interval[]): void {
  if (intervals.length === 0) output.line('restorable  nothing')
  for (const [index, interval] of intervals.entries()) {
    const previous = intervals[index - 1]
    if (previous !== undefined) {
      const gap = `gap         ${formatSeconds((interval.from - previous.to) / 1e6)}`
      output.line(output.paint('yellow', gap))
    }
    output.line(`restorable  ${describeInterval(interval)}`)
  }
}

export function problemData({ path, message, lost }: Problem): object {
  return { path: path || null, message, lost: lost.map(intervalData) }
}

export function printProblems(output: Output, problems: readonly Problem[]): void {
  for (const { message, lost } of problems) {
    output.line(output.paint('red', printable(message)))
    for (const interval of lost) output.line(`  not restorable: ${describeInterval(interval)}`)
    if (lost.length === 0) output.line('  other files cover the same moments')
  }
}
