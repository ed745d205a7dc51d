/**
 * `npm run compare -- COMMIT...` runs the same requests on earlier releases and on this checkout,
 * and prints the differences by kind. Each is either a fault or belongs in the release notes. A
 * commit may also be given as the directory of a built checkout.
 */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { addTo } from '../../src/base/maps.ts'
import { olderBuild } from '../e2e/harness/older-build.ts'
import { AREAS } from './areas.ts'
import type { Cases, Result } from './cases.ts'

const ROOT = resolve(import.meta.dirname, '../..')
/** In characters, for each side of a difference. */
const EXAMPLE_LENGTH_MAX = 200

function checkOut(commit: string): string {
  return olderBuild(commit)?.root ?? assert.fail(`the git history has no commit ${commit}`)
}

function linesOnlyIn(lines: readonly string[], others: readonly string[]): string {
  const text = lines.filter((it) => it !== '' && !others.includes(it)).join(', ')
  return text.length > EXAMPLE_LENGTH_MAX ? `${text.slice(0, EXAMPLE_LENGTH_MAX)}…` : text
}

/** Names the first result that differs, since later ones follow from it. */
function differenceOf(before: readonly Result[], after: readonly Result[]) {
  for (const [at, old] of before.entries()) {
    const now = after[at] ?? { outcome: 'nothing', stored: '' }
    const [was, is] = [old.stored.split('\n'), now.stored.split('\n')]
    const [lost, gained] = [linesOnlyIn(was, is), linesOnlyIn(is, was)]
    const data = lost || gained ? `: ${lost} → ${gained}` : ''
    if (old.outcome !== now.outcome) return { kind: `${old.outcome} → ${now.outcome}`, data }
    if (old.stored !== now.stored) return { kind: `${old.outcome}, but other data`, data }
  }
  return undefined
}

async function report(title: string, earlier: Cases, current: Map<string, readonly Result[]>) {
  const kinds = new Map<string, string[]>()
  let compared = 0
  for await (const [name, results] of earlier) {
    // A sequence can exist on one side only if a shorter one differs.
    if (!current.has(name)) continue
    compared++
    const found = differenceOf(results, current.get(name)!)
    if (found !== undefined) addTo(kinds, found.kind, name + found.data)
  }
  console.log(`${title}: ${compared} cases, ${kinds.size} kinds of difference`)
  for (const [kind, cases] of kinds) {
    console.log(`  ${kind} (${cases.length})`)
    const stride = Math.ceil(cases.length / Number(values.examples))
    for (let at = 0; at < cases.length; at += stride) console.log(`    ${cases[at]!}`)
  }
}

const { values, positionals } = parseArgs({
  options: {
    only: { type: 'string' },
    depth: { type: 'string', default: '4' },
    examples: { type: 'string', default: '4' },
  },
  allowPositionals: true,
})
const areas = Object.entries(AREAS).filter(([name]) => name === (values.only ?? name))
const areCounts = [values.depth, values.examples].every((it) => /^[1-9]\d*$/.test(it))
if (positionals.length === 0 || areas.length === 0 || !areCounts) {
  const options = `[--only ${Object.keys(AREAS).join('|')}] [--depth STEPS] [--examples COUNT]`
  console.error(`usage: npm run compare -- COMMIT... ${options}`)
  process.exit(2)
}
const roots = positionals.map((given) => (existsSync(given) ? resolve(given) : checkOut(given)))

for (const [area, run] of areas) {
  const current = new Map<string, readonly Result[]>()
  for await (const [name, results] of run(ROOT, Number(values.depth))) current.set(name, results)
  for (const [at, root] of roots.entries())
    await report(`${area}, since ${positionals[at]!}`, run(root, Number(values.depth)), current)
}
