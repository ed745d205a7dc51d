/**
 * A format fixture: the data directories of a three-node cluster that an earlier release wrote,
 * and what that release read from them. make-fixture.ts writes one for each format version.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const NODES = [1, 2, 3]
export const INITIAL_SHARDS = 2

/** How the nodes ended. Each ending has a directory of its own in the archive. */
export const ENDINGS = ['stopped', 'killed'] as const
export type Ending = (typeof ENDINGS)[number]

/** What an application of that release had saved. Bytes are in base64. */
export interface SavedByClient {
  /** The context of `counter`, before later increments. */
  readonly context: string
  /** The token of a watch on the prefix `watched:`, after its first event. */
  readonly watchToken: string
  readonly offlineSession: string
}

export interface Manifest {
  readonly commit: string
  readonly clusterId: string
  /** The output of `kvd --version`. */
  readonly version: string
  /** When the nodes ended, in milliseconds since 1970. */
  readonly endedAtMs: number
  readonly saved: SavedByClient
  /** The result of `readContents`. */
  readonly contents: unknown
}

/** @param format a format version, with a suffix if it is not the first fixture of that version */
export function fixtureFile(format: number | string): string {
  return fileURLToPath(new URL(`fixtures/format-${format}.tar.gz`, import.meta.url))
}

/** Unpacks one ending as `directory`/node-N. */
export function unpackFixture(
  format: number | string,
  ending: Ending,
  directory: string,
): Manifest {
  const options = ['--no-same-owner', '--strip-components=1', '-C', directory]
  execFileSync('tar', ['-xzf', fixtureFile(format), ...options, ending])
  return JSON.parse(readFileSync(join(directory, 'manifest.json'), 'utf8')) as Manifest
}

/** Flags that every release accepts. `addresses` are those of all nodes, in order of id. */
export function nodeFlags(
  node: number,
  clusterId: string,
  addresses: readonly string[],
  directory: string,
): string[] {
  return [
    ...['--node-id', String(node), '--cluster-id', clusterId],
    ...['--members', addresses.map((address, index) => `${index + 1}=${address}`).join(',')],
    ...['--listen', addresses[node - 1]!, '--data', join(directory, `node-${node}`)],
    ...['--initial-shards', String(INITIAL_SHARDS), '--log-file-size', '1MiB', '--insecure'],
  ]
}

/** The flags of a node that has joined later. `addresses` are those of the initial nodes. */
export function joinerFlags(
  node: number,
  address: string,
  addresses: readonly string[],
  directory: string,
): string[] {
  return [
    ...['--join', addresses.join(','), '--listen', address],
    ...['--data', join(directory, `node-${node}`), '--log-file-size', '1MiB', '--insecure'],
  ]
}

/** The environment of a node whose clock is ahead by `shiftMs`. */
export function shiftedClock(shiftMs: number): Record<string, string> {
  const module = new URL('shifted-clock.mjs', import.meta.url).href
  return { NODE_OPTIONS: `--import=${module}`, CLOCK_SHIFT_MS: `${shiftMs}` }
}
