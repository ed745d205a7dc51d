/**
 * Measures, inside a node, the CPU time of the longest turn of its event loop. Unlike a delay that
 * a client sees, that does not grow when other processes take the CPU.
 */
import { readFileSync, writeFileSync, writeSync } from 'node:fs'
import { pathToFileURL } from 'node:url'

const INTERVAL_MS = 5
/** Shorter turns are not reported. */
const REPORTED_MS_MIN = 20
const REPORT = /^turn (\d+)$/gm

/** Writes a program that runs this `kvd.js` with the probe. */
export function writeProbedProgram(path: string, kvd: string): void {
  const lines = [
    `(await import(${JSON.stringify(import.meta.url)})).${reportTurns.name}()`,
    `await import(${JSON.stringify(pathToFileURL(kvd).href)})`,
  ]
  writeFileSync(path, lines.join(';\n'))
}

/** Prints the long turns from when the node listens: until then nobody waits for it. */
export function reportTurns(): void {
  const cpuMs = (): number =>
    Number(readFileSync('/proc/thread-self/schedstat', 'latin1').split(' ')[0]) / 1e6
  let before: number | undefined
  setInterval(() => {
    if (before === undefined && !process.getActiveResourcesInfo().includes('TCPServerWrap')) return
    const now = cpuMs()
    const used = now - (before ?? now)
    before = now
    if (used >= REPORTED_MS_MIN) writeSync(1, `turn ${Math.round(used)}\n`)
  }, INTERVAL_MS).unref()
}

/** The longest turn that a node's output reports, in milliseconds; 0 if there is none. */
export function longestTurnMs(output: string): number {
  return [...output.matchAll(REPORT)].reduce((most, [, ms]) => Math.max(most, Number(ms)), 0)
}
