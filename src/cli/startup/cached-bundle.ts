/**
 * Runs a CommonJS bundle from a cache of its compiled code. V8 compiles a function at its first
 * call, and the cache of Node.js holds only what is compiled before the program runs. This one is
 * written then too, and once more when the program has run the code that most of its runs need.
 *
 * A cache file is a hash of the build and of the rest, a byte that says whether the code is warm,
 * and the code. V8 itself checks only its version, its flags, and the lengths of source and code.
 * Damaged code would crash it at every start.
 */
import { createHash } from 'node:crypto'
import { readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { Script } from 'node:vm'

/** The characters of a path that fit into a file name, beside a version and a process id. */
const NAME_LENGTH = 200
const HASH_BYTES = 32

export class CachedBundle {
  private readonly path: string
  private readonly build: string
  private readonly cacheFile: string | undefined
  private readonly script: Script
  private isWarm = false

  /**
   * @param path a file in ASCII
   * @param directory one to which only this user can write; undefined runs without a cache
   */
  constructor(path: string, directory: string | undefined) {
    const { ino, size, ctimeMs } = statSync(path)
    this.path = path
    this.build = `${process.execPath} ${path} ${ino} ${size} ${ctimeMs}\n`
    const name = process.version + path.replace(/\W/g, '-').slice(-NAME_LENGTH)
    this.cacheFile = directory === undefined ? undefined : join(directory, name)
    const cached = this.read()
    const body = readFileSync(path, 'latin1')
    const source = `(function (module, exports, require, __filename, __dirname) {${body}\n})`
    this.script = new Script(source, { filename: path, cachedData: cached?.subarray(1) })
    if (cached === undefined || this.script.cachedDataRejected === true) this.write()
    else this.isWarm = cached[0] === 1
  }

  /** Returns the exports of the bundle. */
  run(): unknown {
    const module = { exports: {} }
    const body = this.script.runInThisContext() as (...scope: unknown[]) => void
    body(module, module.exports, createRequire(this.path), this.path, dirname(this.path))
    return module.exports
  }

  /** Caches the functions that have run so far, unless an earlier call or run has done so. */
  markWarm(): void {
    if (this.isWarm) return
    this.isWarm = true
    this.write()
  }

  /** What follows the hash; undefined if the cache is missing, damaged or of another build. */
  private read(): Buffer | undefined {
    if (this.cacheFile === undefined) return undefined
    try {
      const stored = readFileSync(this.cacheFile)
      const rest = stored.subarray(HASH_BYTES)
      return this.hashOf(rest).equals(stored.subarray(0, HASH_BYTES)) ? rest : undefined
    } catch {
      return undefined
    }
  }

  /** Replaces the file atomically: another process may be reading it. */
  private write(): void {
    if (this.cacheFile === undefined) return
    const rest = Buffer.concat([Buffer.of(Number(this.isWarm)), this.script.createCachedData()])
    const temporary = `${this.cacheFile}.${process.pid}`
    try {
      try {
        writeFileSync(temporary, Buffer.concat([this.hashOf(rest), rest]))
        renameSync(temporary, this.cacheFile)
      } finally {
        rmSync(temporary, { force: true })
      }
    } catch {
      // For example, the disk is full. The program works without a cache.
    }
  }

  private hashOf(rest: Buffer): Buffer {
    return createHash('sha256').update(this.build).update(rest).digest()
  }
}
