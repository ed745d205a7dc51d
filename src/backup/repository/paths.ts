/** The names of a repository's files. See docs/internals/repository.md "Layout". */
import { randomBytes } from 'node:crypto'

export const DESCRIPTOR_PATH = 'repository.json'
export const LOCKS = 'locks/'
export const MANIFEST = 'manifest'
export const DATA_FILE = /^[0-9a-f]{24}\.rows$/

/** A snapshot, with `from` equal to `to`, or a segment with the changes in `(from, to]`. */
export interface Span {
  readonly from: number
  readonly to: number
}

export function isSnapshot({ from, to }: Span): boolean {
  return from === to
}

/** Pads a number so that names sort numerically. */
export function padded(number: number): string {
  return String(number).padStart(16, '0')
}

export function directoryOf(span: Span): string {
  return isSnapshot(span)
    ? `snapshots/${padded(span.to)}/`
    : `changes/${padded(span.from)}-${padded(span.to)}/`
}

/** The inverse of `directoryOf`, for a file in that directory; undefined for any other path. */
export function parsePath(path: string): { span: Span; name: string } | undefined {
  const match = /^(?:snapshots\/|changes\/(\d{16})-)(\d{16})\/([^/]+)$/.exec(path)
  if (match === null) return undefined
  const span = { from: Number(match[1] ?? match[2]), to: Number(match[2]) }
  const name = match[3]!
  return span.from <= span.to && directoryOf(span) + name === path ? { span, name } : undefined
}

/** Names are random, so that a writer that has lost the lock never collides with its successor. */
export function newDataFileName(): string {
  return `${randomBytes(12).toString('hex')}.rows`
}
