/** All style sheets of the console apply to every page, so their class names must not clash. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const WEB = join(import.meta.dirname, '../../src/console/web')
const SHARED = ['theme.css', 'shell.css', 'parts.css']
/** The components that each of the other sheets is for. */
const COMPONENTS: Record<string, RegExp> = {
  'data.css': /^pages\/(data|key-|collection|conflict)|^parts\/value/,
  'ring.css': /^pages\/ring|^ring\//,
  'overview.css': /^pages\/(overview|health|node|backups)|^parts\/(chart|figures)/,
}

const read = (path: string) => readFileSync(join(WEB, path), 'utf8')

/** The classes that are a whole selector of a sheet, and those that begin one. */
function classesOf(sheet: string): { alone: Set<string>; leading: Set<string> } {
  const text = read(`styles/${sheet}`).replaceAll(/\/\*.*?\*\/|\([^()]*\)/gs, '')
  const selectors = [...text.matchAll(/([^{};]+)\{/g)].flatMap(([, list]) => list!.split(','))
  const matching = (pattern: RegExp) =>
    new Set(selectors.flatMap((selector) => pattern.exec(selector.trim())?.[1] ?? []))
  return { alone: matching(/^\.([\w-]+)$/), leading: matching(/^\.([\w-]+)/) }
}

describe('the style sheets of the console', () => {
  const sheets = readdirSync(join(WEB, 'styles'))

  it('define each class once', () => {
    const all = sheets.flatMap((sheet) => [...classesOf(sheet).alone])
    assert.ok(all.length > 50)
    assert.deepEqual(
      all.filter((name, index) => all.indexOf(name) < index),
      [],
    )
  })

  it('style only the components that they are for, unless they are shared', () => {
    const shared = new Set(SHARED.flatMap((sheet) => [...classesOf(sheet).leading]))
    const files = readdirSync(WEB, { recursive: true, encoding: 'utf8' })
    const clashes: string[] = []
    for (const sheet of sheets.filter((name) => !SHARED.includes(name))) {
      const { leading } = classesOf(sheet)
      for (const file of files.filter(
        (it) => it.endsWith('.tsx') && !COMPONENTS[sheet]!.test(it),
      )) {
        const attributes = read(file).match(/\bclass=(?:"[^"]*"|\{.*\})/g) ?? []
        for (const name of attributes.join().match(/(?<=["'`][\w -]*)(?<![\w-])[\w-]+/g) ?? []) {
          if (leading.has(name) && !shared.has(name)) clashes.push(`${file}: .${name} of ${sheet}`)
        }
      }
    }
    assert.deepEqual(clashes, [])
  })
})
