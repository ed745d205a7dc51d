import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { runCase, textOf } from './run.ts'
import type { Decoder } from './target.ts'
import { TARGETS } from './targets/index.ts'

const SOURCE = fileURLToPath(new URL('../../src', import.meta.url))
const DECODER = /^export (?:async )?function (decode\w+)/gm
const CASES = 60

describe('fuzzing', () => {
  it('covers every exported decoder', async () => {
    const covered = new Set<Decoder>(TARGETS.flatMap(({ covers }) => covers))
    const missing: string[] = []
    const files = readdirSync(SOURCE, { recursive: true, encoding: 'utf8' })
    for (const file of files.filter((name) => name.endsWith('.ts') && !name.endsWith('.d.ts'))) {
      const path = join(SOURCE, file)
      const names = [...readFileSync(path, 'utf8').matchAll(DECODER)].map(([, name]) => name!)
      if (names.length === 0) continue
      const module = (await import(pathToFileURL(path).href)) as Readonly<Record<string, Decoder>>
      missing.push(
        ...names.filter((name) => !covered.has(module[name]!)).map((n) => `${file} ${n}`),
      )
    }
    assert.deepEqual(missing, [], 'these need a target in test/fuzz/targets')
  })

  describe('finds only typed errors in', () => {
    for (const target of TARGETS) {
      it(target.name, async () => {
        for (let seed = 1; seed <= CASES; seed++) {
          const fault = await runCase(target, seed)
          assert(fault === undefined, fault && textOf(fault))
        }
      })
    }
  })
})
