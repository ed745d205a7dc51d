/** Decodes watch requests. */
import { endOfPrefix, timestamp, TOKEN_END, type Key, type KeyspaceId } from '../../../base/ids.ts'
import { partitionOf, tokenOf } from '../../../model/token.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { PROGRESS_INTERVAL_MS_MAX } from '../../common/calls/watch-protocol.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  boundOf,
  bytesOf,
  keyOf,
  keyspaceOf,
  optionalKeyOf,
  type RequestContext,
} from '../../../net/wire/request-context.ts'
import { readToken, type ResumeToken } from '../../../net/wire/watch-token.ts'
import { withoutMark, type ResolvedRange } from '../../../net/wire/watch-token-mark.ts'

export type { ResolvedRange }

export interface Watch {
  readonly keyspace: KeyspaceId
  readonly start: Key
  /** Exclusive; empty = unbounded. */
  readonly end: Key
  /**
   * Whether a key belongs to the watched partition; another partition may have the same token.
   * Undefined = the watch is not limited to a partition.
   */
  readonly isOfPartition?: ((key: Key) => boolean) | undefined
  /** How often idle shards advance their resolved timestamp; undefined = the default. */
  readonly progressMs?: number | undefined
  /**
   * Where to resume, in ring order and without gaps: the whole ring, or the position of a single
   * key or partition.
   */
  readonly from: readonly ResolvedRange[]
}

/** The shortest progress interval of a watch, in milliseconds. */
const PROGRESS_INTERVAL_MS_MIN = 1_000

/**
 * @param cluster the fingerprint that a marked token must have; undefined = any
 * @throws RingKvError KEYSPACE_UNKNOWN, KEY_INVALID, INVALID_ARGUMENT, WRONG_CLUSTER
 */
export function decodeWatch(
  context: RequestContext,
  request: wire.WatchRequest.$Properties,
  cluster?: number,
): Watch {
  // Decoded first, so that a token from another cluster is reported ahead of any other error.
  const resume = decodeResumeToken(bytesOf(request.token), cluster)
  const keyspace = keyspaceOf(context, request.keyspace)
  const key = optionalKeyOf(context, request.key)
  const prefix = boundOf(context, request.prefix)
  const start = boundOf(context, request.start)
  const end = boundOf(context, request.end)
  const chosen = [key !== '', prefix !== '', start !== '' || end !== '']
  if (chosen.filter(Boolean).length > 1) {
    throw invalid('a watch takes only one of key, prefix, or start and end')
  }
  const member = optionalKeyOf(context, request.partitionOf)
  if (key !== '' && member !== '') throw invalid('a watch takes a key or a partition, not both')
  const { id, partition: rule } = keyspace
  const common = { keyspace: id, ...progressOf(request) }
  if (resume?.keyspace !== undefined && resume.keyspace !== id) {
    throw new RingKvError(
      'KEYSPACE_UNKNOWN',
      'the watched keyspace was dropped and recreated, or replaced: start a new watch',
    )
  }
  if (key !== '') {
    const token = tokenOf(id, keyOf(context, request.key), rule)
    const from = rangesOf(request, resume, token, token + 1)
    return { ...common, start: key, end: `${key}\x00` as Key, from }
  }
  const bounds = prefix === '' ? { start, end } : { start: prefix, end: endOfPrefix(prefix) }
  if (member === '') return { ...common, ...bounds, from: rangesOf(request, resume, 0, TOKEN_END) }
  const token = tokenOf(id, member, rule)
  const partition = partitionOf(member, rule)
  const isOfPartition = (other: Key): boolean => partitionOf(other, rule) === partition
  return { ...common, ...bounds, isOfPartition, from: rangesOf(request, resume, token, token + 1) }
}

function progressOf(request: wire.WatchRequest.$Properties): Pick<Watch, 'progressMs'> {
  const progressMs = request.progressIntervalMs ?? 0
  if (progressMs === 0) return {}
  if (progressMs < PROGRESS_INTERVAL_MS_MIN || progressMs > PROGRESS_INTERVAL_MS_MAX) {
    throw invalid(
      `the progress interval must be from ${PROGRESS_INTERVAL_MS_MIN} to ${PROGRESS_INTERVAL_MS_MAX} ms, not ${progressMs}`,
    )
  }
  return { progressMs }
}

function rangesOf(
  request: wire.WatchRequest.$Properties,
  resume: ResumeToken | undefined,
  start: number,
  end: number,
): readonly ResolvedRange[] {
  if (resume === undefined) return [{ start, end, resolved: timestamp(request.from ?? 0) }]
  const ranges = resume.ranges
    .filter((range) => range.start < end && range.end > start)
    .map(({ resolved, ...range }) => ({
      start: Math.max(range.start, start),
      end: Math.min(range.end, end),
      resolved,
    }))
  if (ranges[0]?.start !== start || ranges.at(-1)?.end !== end) {
    throw invalid('the token belongs to a watch that did not cover these keys')
  }
  return ranges
}

/** @throws RingKvError INVALID_ARGUMENT, WRONG_CLUSTER */
function decodeResumeToken(bytes: Uint8Array, cluster?: number): ResumeToken | undefined {
  if (bytes.length === 0) return undefined
  const token = readToken(bytes)
  const { ranges, cluster: issuer } = withoutMark(token.ranges)
  if (issuer !== undefined && cluster !== undefined && issuer !== cluster) {
    throw new RingKvError(
      'WRONG_CLUSTER',
      'the watch token belongs to another cluster: check the addresses, or watch from now on and scan for the current values',
    )
  }
  return { ...token, ranges }
}
