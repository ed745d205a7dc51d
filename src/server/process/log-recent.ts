/** The latest log lines, kept in memory for `kvctl debug bundle`. */

export const LINES_MAX = 1000
/** Total length of the lines, in UTF-16 code units. */
export const LENGTH_MAX = 512 * 1024

export class RecentLog {
  private readonly kept: string[] = []
  private length = 0

  /** Oldest first. */
  get lines(): readonly string[] {
    return [...this.kept]
  }

  add(line: string): void {
    this.kept.push(line)
    this.length += line.length
    while (this.kept.length > LINES_MAX || this.length > LENGTH_MAX) {
      this.length -= this.kept.shift()!.length
    }
  }
}
