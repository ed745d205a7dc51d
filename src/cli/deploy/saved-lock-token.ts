/**
 * Saves the lock token of a command that could not release its lock on an unreachable host. That
 * host keeps the lock for a minute and would reject the next command, so the next command reuses
 * the token.
 */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'

export class SavedLockToken {
  private readonly path: string

  /**
   * @param topology path of the topology file; the token of `cluster.yaml` is in
   *   `cluster.yaml.lock`
   */
  constructor(topology: string) {
    this.path = `${topology}.lock`
  }

  /** Takes the saved token, at most once. Returns undefined if no token was saved. */
  take(): string | undefined {
    const own = `${this.path}.${process.pid}`
    try {
      // The rename is atomic, so only one of two concurrent commands gets the token.
      renameSync(this.path, own)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
      throw error
    }
    const token = readFileSync(own, 'utf8')
    rmSync(own)
    return token
  }

  save(token: string): void {
    writeFileSync(this.path, token, { mode: 0o640 })
  }
}
