/**
 * Describes the encoded elements of one long list as a delta against those of another. The result
 * is replicated state, so it depends only on the bytes and never on how they are cut into chunks,
 * and changing it requires a new evaluation version.
 *
 * An edit at one place is found from the common prefix and suffix, which skip shared chunks. What
 * lies between them is matched greedily, in about linear time.
 */
import type { Chunks } from './list-chunks.ts'

/** Emits `literal`, skips `skip` bytes of the base, then copies `copy` bytes from it. */
export interface DeltaStep {
  /** A Latin-1 string. */
  readonly literal: string
  readonly skip: number
  readonly copy: number
}

/**
 * Limits of an *anchor*, a part of the base that is searched for in the target. It should span
 * whole elements, because elements often differ in only a few bytes.
 */
const ANCHOR_BYTES_MIN = 64
const ANCHOR_BYTES_MAX = 1024
/** How far the search for an anchor looks ahead. This bounds the work for unrelated lists. */
const WINDOW_BYTES_MAX = 1 << 17
const HASH_FACTOR = 0x01000193
/** Number of bytes that one native comparison covers. */
const BLOCK_BYTES = 512

/** The steps that produce `target` from `base`. */
export function diffChunks(target: Chunks, base: Chunks): DeltaStep[] {
  const shorter = Math.min(target.bytes, base.bytes)
  const prefix = commonBytes(target, base, shorter, false)
  const suffix = commonBytes(target, base, shorter - prefix, true)
  const wanted = target.text(prefix, target.bytes - suffix)
  const middleBytes = base.bytes - suffix - prefix
  const steps: DeltaStep[] = [{ literal: '', skip: 0, copy: prefix }]
  const rest =
    wanted === ''
      ? { from: 0, baseFrom: 0 }
      : addMatches(steps, wanted, base.text(prefix, prefix + middleBytes))
  steps.push({ literal: wanted.slice(rest.from), skip: middleBytes - rest.baseFrom, copy: suffix })
  return steps.filter(({ literal, skip, copy }) => literal.length + skip + copy > 0)
}

/** A position in the target and one in the base. */
interface Offsets {
  readonly from: number
  readonly baseFrom: number
}

/** Adds a step for each run that both texts contain, and returns where the last run ends. */
function addMatches(steps: DeltaStep[], target: string, base: string): Offsets {
  const size = Math.min(Math.max(base.length >> 4, ANCHOR_BYTES_MIN), ANCHOR_BYTES_MAX)
  for (let done: Offsets = { from: 0, baseFrom: 0 }; ;) {
    const anchor = findAnchor(target, base, done, size)
    if (anchor === undefined) return done
    const { from, baseFrom } = anchor
    const behind = Math.min(from - done.from, baseFrom - done.baseFrom)
    const ahead = Math.min(target.length - from, base.length - baseFrom)
    const before = equalBytes(
      target,
      target.length - from,
      base,
      base.length - baseFrom,
      behind,
      true,
    )
    const after = equalBytes(target, from, base, baseFrom, ahead, false)
    const literal = target.slice(done.from, from - before)
    steps.push({ literal, skip: baseFrom - before - done.baseFrom, copy: before + after })
    done = { from: from + after, baseFrom: baseFrom + after }
  }
}

/**
 * Finds `size` bytes of the base in the target. Each attempt looks twice as far into both, so the
 * work is proportional to the distance that the result advances.
 */
function findAnchor(
  target: string,
  base: string,
  start: Offsets,
  size: number,
): Offsets | undefined {
  // Stopping halfway in the base lets the last attempts find a run that is later in the target.
  const skipMax = Math.min(base.length - start.baseFrom - size, WINDOW_BYTES_MAX) >> 1
  if (skipMax < 0) return undefined
  for (let window = size; window <= WINDOW_BYTES_MAX; window *= 2) {
    const baseFrom = start.baseFrom + Math.min(window - size, skipMax)
    const end = Math.min(start.from + window + size, target.length)
    const found = search(target.slice(start.from, end), base.slice(baseFrom, baseFrom + size))
    if (found >= 0) return { from: start.from + found, baseFrom }
    if (end === target.length && window - size >= skipMax) break
  }
  return undefined
}

/**
 * Rabin–Karp, because `indexOf` is quadratic on repetitive text. A hash collision ends the search
 * like a failure, with -1.
 */
function search(text: string, wanted: string): number {
  let wantedHash = 0
  let leavingFactor = 1
  for (let i = 0; i < wanted.length; i++) {
    wantedHash = (Math.imul(wantedHash, HASH_FACTOR) + wanted.charCodeAt(i)) | 0
    leavingFactor = Math.imul(leavingFactor, HASH_FACTOR)
  }
  let hash = 0
  for (let i = 0; i < text.length; i++) {
    const start = i + 1 - wanted.length
    const leaving = start > 0 ? Math.imul(text.charCodeAt(start - 1), leavingFactor) : 0
    hash = (Math.imul(hash, HASH_FACTOR) + text.charCodeAt(i) - leaving) | 0
    if (start >= 0 && hash === wantedHash) return text.startsWith(wanted, start) ? start : -1
  }
  return -1
}

/** The length of the common prefix or, if `backward`, suffix, up to `most`. */
function commonBytes(a: Chunks, b: Chunks, most: number, backward: boolean): number {
  const run = a.sharedRun(b, backward)
  const [first, second] = [new Cursor(a, backward, run), new Cursor(b, backward, run)]
  let common = run === 0 ? 0 : Math.min(most, a.bytes - first.bytesAhead())
  while (common < most) {
    const span = Math.min(first.left, second.left, most - common)
    const isShared = first.chunk === second.chunk && first.offset === second.offset
    const equal = isShared
      ? span
      : equalBytes(first.chunk.text, first.offset, second.chunk.text, second.offset, span, backward)
    common += equal
    if (equal < span) break
    first.advance(span)
    second.advance(span)
  }
  return common
}

/** A position in a sequence of chunks, counted from its start or, if `backward`, its end. */
class Cursor {
  /** Bytes of the current chunk that have been passed. */
  offset = 0
  private index: number
  private readonly items: Chunks['items']
  private readonly backward: boolean

  constructor({ items }: Chunks, backward: boolean, index: number) {
    this.items = items
    this.index = index
    this.backward = backward
  }

  get chunk(): Chunks['items'][number] {
    return this.items[this.backward ? this.items.length - 1 - this.index : this.index]!
  }

  get left(): number {
    return this.chunk.text.length - this.offset
  }

  bytesAhead(): number {
    const { items, index } = this
    const ahead = this.backward ? items.slice(0, items.length - index) : items.slice(index)
    return ahead.reduce((bytes, { text }) => bytes + text.length, -this.offset)
  }

  advance(bytes: number): void {
    this.offset += bytes
    if (this.left > 0) return
    this.index++
    this.offset = 0
  }
}

/**
 * The number of equal bytes at two offsets, up to `most`. If `backward`, the offsets count from the
 * ends of the texts.
 */
function equalBytes(
  a: string,
  aFrom: number,
  b: string,
  bFrom: number,
  most: number,
  backward: boolean,
): number {
  const part = (text: string, from: number, size: number): string =>
    backward
      ? text.slice(text.length - from - size, text.length - from)
      : text.slice(from, from + size)
  let equal = 0
  // Compare whole blocks, then bisect the first one that differs.
  for (let block = BLOCK_BYTES; block > 0 && equal < most;) {
    const size = Math.min(block, most - equal)
    if (part(a, aFrom + equal, size) === part(b, bFrom + equal, size)) equal += size
    else block = size >> 1
  }
  return equal
}
