/**
 * The audit log of `ringkv-deploy`: JSON lines next to the topology file that record each change,
 * its user and its result.
 */
import { appendFileSync } from 'node:fs'

export class Audit {
  private readonly file: string
  private readonly user: string

  /**
   * @param topology path of the topology file; the log of `cluster.yaml` is `cluster.yaml.audit`
   */
  constructor(topology: string, user: string) {
    this.file = `${topology}.audit`
    this.user = user
  }

  /** Appends synchronously, so that the log also covers interrupted commands. */
  record(entry: Readonly<Record<string, unknown>>): void {
    const line = { time: new Date().toISOString(), user: this.user, ...entry }
    appendFileSync(this.file, `${JSON.stringify(line)}\n`, { mode: 0o640 })
  }
}
