/** What the backup tests share. */
import assert from 'node:assert/strict'
import { setMaxListeners } from 'node:events'
import { BackupError, type BackupErrorKind } from '../../src/backup/errors.ts'
import { Catalog } from '../../src/backup/repository/catalog.ts'
import type { EncryptionKey } from '../../src/backup/repository/encryption-key.ts'
import { Repository } from '../../src/backup/repository/repository.ts'
import { verify, type Verification } from '../../src/backup/repository/verify.ts'
import type { Runtime } from '../../src/backup/runtime.ts'
import type { Store } from '../../src/backup/store/store.ts'
import { systemClock } from '../../src/base/clock.ts'
import type { RingKvClient } from '../../src/client/index.ts'

/** A runtime that does not wait, and records how long it was asked to. */
export function hastyRuntime(waits: number[] = []): Runtime {
  const after = (delayMs: number, run: () => void) => {
    waits.push(delayMs)
    const immediate = setImmediate(run)
    return { cancel: () => clearImmediate(immediate) }
  }
  const { signal } = new AbortController()
  setMaxListeners(0, signal)
  return { clock: systemClock, scheduler: { after }, signal, notify: () => undefined }
}

export function assertError(error: unknown, kind: BackupErrorKind, text: RegExp): true {
  assert.ok(
    error instanceof BackupError,
    `not a BackupError: ${(error as Error | undefined)?.stack}`,
  )
  assert.equal(error.kind, kind, error.message)
  assert.match(error.message, text)
  return true
}

export function failsWith(
  work: Promise<unknown>,
  kind: BackupErrorKind,
  text: RegExp,
): Promise<void> {
  return assert.rejects(work, (error) => assertError(error, kind, text))
}

export async function catalogOf(store: Store, key?: EncryptionKey): Promise<Catalog> {
  return Catalog.load(await Repository.open(store, key))
}

export async function verified(store: Store, key?: EncryptionKey): Promise<Verification> {
  return verify(await Repository.open(store, key), hastyRuntime(), { step: '', rows: 0 })
}

export interface Stored {
  readonly value: unknown
  readonly timestamp: number
  readonly author: string
  readonly expiry: number
}

/** Every key of a keyspace. Byte strings become text, so that their types do not matter. */
export async function contentsOf(
  client: RingKvClient,
  keyspace: string,
): Promise<Map<string, Stored>> {
  const contents = new Map<string, Stored>()
  for await (const { key, value, timestamp, author, expiry } of client.scan({ keyspace })) {
    const shown =
      value instanceof Uint8Array ? `bytes:${Buffer.from(value).toString('hex')}` : value
    contents.set(key, { value: shown, timestamp, author, expiry })
  }
  return contents
}
