/**
 * The checkpoint of `kvctl load`, stored next to the input file until the load completes. It also
 * records puts with an unknown outcome, because a put from an earlier run must not take effect
 * after a later line for the same key.
 */
import { readFileSync, rmSync, statSync } from 'node:fs'
import { z } from 'zod'
import { timestamp } from '../base/ids.ts'
import { replaceFile } from '../base/replace-file.ts'
import type { UnresolvedOperation } from '../client/wire/errors.ts'

export interface LoadState {
  /** All lines up to and including this one are stored. */
  readonly line: number
  /** Whether earlier lines were rejected, in which case the load must not report success. */
  readonly hadBadLines?: boolean
  /** Puts that may still be applied. */
  readonly unresolved: readonly UnresolvedOperation[]
  /**
   * If the load was killed, the wall time in milliseconds until which its puts may be in flight;
   * else 0.
   */
  readonly untilMs: number
}

const NOTHING: LoadState = { line: 0, unresolved: [], untilMs: 0 }

const count = z.number().int().min(0)
const operation = z
  .object({
    client: z.string(),
    sequence: count,
    expiry: count,
    keys: z.array(z.object({ keyspace: z.string(), key: z.base64() })),
  })
  .transform(({ client, sequence, expiry, keys }): UnresolvedOperation => {
    const named = keys.map(({ keyspace, key }) => ({ keyspace, key: Buffer.from(key, 'base64') }))
    return { id: { client, sequence, expiry: timestamp(expiry) }, keys: named }
  })
const checkpointSchema = z.object({
  size: count,
  modifiedMs: z.number(),
  target: z.string().default(''),
  keyspaces: z.array(z.tuple([z.string(), count])).default([]),
  line: count,
  hadBadLines: z.boolean().default(false),
  unresolved: z.array(operation).default([]),
  untilMs: count.default(0),
})

type KeyspaceIdOf = (name: string) => number | undefined

export class LoadCheckpoint {
  private readonly path: string
  private readonly target: string
  private readonly size: number
  private readonly modifiedMs: number
  private readonly idOf: KeyspaceIdOf | undefined
  /** The keyspaces that have received rows, each with the id that it had at its first row. */
  private keyspaces = new Map<string, number>()

  /** @param target identifies the destination, since one file may be loaded into several */
  constructor(file: string, target: string, idOf?: KeyspaceIdOf) {
    const { size, mtimeMs } = statSync(file)
    this.path = `${file}.load-progress`
    this.target = target
    this.size = size
    this.modifiedMs = mtimeMs
    this.idOf = idOf
  }

  /** Call before each put. The load resumes only while this name means the same keyspace. */
  writesTo(name: string): void {
    const id = this.keyspaces.get(name) ?? this.idOf?.(name)
    if (id !== undefined) this.keyspaces.set(name, id)
  }

  /**
   * Returns line 0 unless the file and target are unchanged. Unresolved puts are always returned.
   */
  read(): LoadState {
    let found
    try {
      found = checkpointSchema.parse(JSON.parse(readFileSync(this.path, 'utf8')))
    } catch {
      return NOTHING
    }
    const { size, modifiedMs, target, line, hadBadLines, unresolved, untilMs } = found
    const isSame =
      size === this.size &&
      modifiedMs === this.modifiedMs &&
      target === this.target &&
      found.keyspaces.every(([name, id]) => this.idOf?.(name) === id)
    if (isSame) this.keyspaces = new Map(found.keyspaces)
    return {
      line: isSame ? line : 0,
      ...(isSame && hadBadLines && { hadBadLines }),
      unresolved,
      untilMs,
    }
  }

  save({ line, hadBadLines, unresolved, untilMs }: LoadState): void {
    const { size, modifiedMs, target } = this
    const operations = unresolved.map(({ id, keys }) => ({
      ...id,
      keys: keys.map(({ keyspace, key }) => ({
        keyspace,
        key: Buffer.from(key).toString('base64'),
      })),
    }))
    const kept = { size, modifiedMs, target, line, hadBadLines, unresolved: operations, untilMs }
    replaceFile(this.path, JSON.stringify({ ...kept, keyspaces: [...this.keyspaces] }))
  }

  drop(): void {
    rmSync(this.path, { force: true })
  }
}
