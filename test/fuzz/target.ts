/** A fuzz target: a decoder and a generator of valid input for it. */
import * as fc from 'fast-check'
import { xoroshiro128plus } from 'pure-rand/generator/xoroshiro128plus'
import { BackupError } from '../../src/backup/errors.ts'
import { MalformedBytes } from '../../src/base/bytes.ts'
import { FatalError, RingKvError } from '../../src/base/errors.ts'
import type { Random } from '../../src/base/random.ts'
import { CliError } from '../../src/base/exit.ts'
import { TopologyError } from '../../src/deploy/topology/read.ts'
import { SnapshotDamaged } from '../../src/net/peer/snapshot-stream.ts'
import { MalformedMessage } from '../../src/net/peer/raft-codec.ts'

/** Any exported function; it is compared, never called. */
export type Decoder = (...args: never[]) => unknown

export interface Target {
  readonly name: string
  /** The exported decoders that this target exercises. */
  readonly covers: readonly Decoder[]
  /** Selects the mutations: to bytes only, or also to the structure of a JSON document. */
  readonly form: 'bytes' | 'json' | 'text'
  /** Returns valid or nearly valid input, different on each call. */
  readonly sample: (random: Random) => Uint8Array
  /** Recomputes the checksum after a mutation, so that the mutation reaches the decoder. */
  readonly fixChecksum?: (bytes: Buffer) => void
  readonly decode: (bytes: Buffer) => unknown
}

const TYPED_ERRORS = [
  ...[CliError, FatalError, MalformedBytes, MalformedMessage, RingKvError],
  ...[BackupError, SnapshotDamaged, TopologyError],
] as const

/** Whether the error reports invalid input. Any other error is a bug. */
export function isTyped(error: unknown): boolean {
  return TYPED_ERRORS.some((type) => error instanceof type)
}

const SAMPLES = 64
/** One in this many values is drawn from the boundaries of its range. */
const BIAS = 3

/** Samples from a fast-check arbitrary, generated once on first use. */
export function samplesOf<T>(
  arbitrary: fc.Arbitrary<T>,
  encode: (value: T) => Uint8Array,
): Target['sample'] {
  let samples: Uint8Array[] | undefined
  return (random) => {
    if (samples === undefined) {
      // `fc.sample` is asynchronous.
      const source = new fc.Random(xoroshiro128plus(random.integer(0, 2 ** 31 - 1)))
      samples = Array.from({ length: SAMPLES }, () =>
        Buffer.from(encode(arbitrary.generate(source, BIAS).value)),
      )
    }
    return oneOf(random, samples)
  }
}

export function oneOf<T>(random: Random, choices: readonly T[]): T {
  return choices[random.integer(0, choices.length - 1)]!
}
