/** Adapts the examples of the manual to a test cluster, and their output to a comparison. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const PROJECT = join(import.meta.dirname, '..', '..')
const SDK = pathToFileURL(join(PROJECT, 'dist', 'client', 'index.js')).href
const TESTING = pathToFileURL(join(PROJECT, 'dist', 'local-cluster', 'testing.js')).href

/** Points the imports at this build, and the ports of `npm start` at those from `basePort` on. */
export function forCluster(text: string, basePort: number): string {
  return text
    .replace(/'ringkv(-client)?'/, `'${SDK}'`)
    .replace("'ringkv/testing'", `'${TESTING}'`)
    .replaceAll(/(?<=127\.0\.0\.1:)7[45]0\d/g, (port) => `${basePort + Number(port) - 7400}`)
}

/** Normalizes the parts of an output that differ between runs. */
export function shapeOf(text: string): string {
  return text
    .replaceAll(/\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?Z?/g, 'TIME')
    .replaceAll(/\b\d\d:\d\d:\d\d\.\d{6}\b/g, 'TIME')
    .replaceAll(/\b\d{12,}\b/g, 'VERSION')
    .replaceAll(/\b(?:[0-9a-f]{16}|[0-9a-f]{32})\b/g, 'ID')
    .replaceAll(/^(placement|growth) .*$/gm, '$1')
    .replaceAll(/(--context) [\w+/=-]+…?/g, '$1 CONTEXT')
    .replaceAll(/─+/g, '─')
    .replaceAll(/[^\S\n]+/g, ' ')
    .replaceAll(/ $/gm, '')
    .trim()
}
