/** What the `interfaces` benchmark requires of each store. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { LoadableSystem } from '../compare/system.ts'
import type { Data, Entry } from './data.ts'

export type Operation = 'get' | 'put'

export interface Timed {
  readonly seconds: number
  /** Verifies the effect, which must not count as the servers' work. */
  readonly check?: () => Promise<void>
}

/** Does a fixed amount of work. Throws if a result is wrong. */
export type Turn = () => Promise<Timed>

export interface Store {
  readonly system: LoadableSystem
  /** How long after a write the servers still work on it, in milliseconds. */
  readonly writeDelayMs: number
  readonly load: (data: Data) => Promise<void>
  /** The leader's gRPC address and HTTP port. */
  readonly leader: () => Promise<{ readonly address: string; readonly httpPort: number }>
  readonly grpc: Record<
    Operation,
    { readonly path: string; readonly request: (entry: Entry) => Uint8Array }
  >
  readonly http: Record<Operation, (entry: Entry) => string> & {
    /** A value as it appears in a response. */
    readonly encoded: (value: string) => string
  }
  /** The directory of the Python client. Without one, calls.py uses etcd's JSON gateway. */
  readonly pythonPath?: string
  /** Each runs the store's command-line tool once. */
  readonly commands: {
    readonly get: (address: string, key: string) => Promise<string>
    readonly count: (address: string, prefix: string) => Promise<number>
  }
  readonly kvctl?: (...args: string[]) => Promise<string>
}

/** Runs a program, and returns its output. Throws if it fails. */
export async function outputOf(file: string, args: readonly string[], input = ''): Promise<string> {
  const running = promisify(execFile)(file, args, { maxBuffer: Infinity })
  // A program that ends before it has read its input is reported by its exit code.
  running.child.stdin!.on('error', () => undefined).end(input)
  return (await running).stdout
}
