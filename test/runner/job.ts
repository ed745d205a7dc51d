/** The messages between the test runner and its workers. */

export interface Job {
  /** A test file, relative to the project's root. */
  readonly file: string
  /** The limit of each test that sets none itself; 0 = unlimited. */
  readonly testTimeoutMs: number
  /** Whether the file needs a process in which no other file runs. */
  readonly isolated: boolean
  /** Whether its processes need all cores, so that only files at low priority run beside it. */
  readonly exclusive: boolean
  /** Whether the file waits only in simulated time, so that it passes however slowly it runs. */
  readonly simulated: boolean
  /** Whether it spends most of its time waiting in real time, and so leaves its core idle. */
  readonly mostlyWaits: boolean
}

export interface Result {
  passed: number
  /** The full titles of the skipped tests. */
  readonly skipped: string[]
  /** The title and error of each failure. */
  readonly failures: string[]
  /** Including the processes that the file has started. */
  cpuSeconds: number
}
