/**
 * A module hook that makes the code of src/ count its steps: function calls and loop iterations.
 * V8's coverage, which `check:steps` reads, cannot tell the nodes of one process apart.
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { stripTypeScriptTypes, type LoadHook } from 'node:module'
import { join } from 'node:path'
import type { Node } from 'typescript'

const SOURCES = new URL('../../../src/', import.meta.url).href
const CACHE = '.cache/with-steps'
const STEP = 'stepCounter.steps++'

const PRELOAD = `import { register } from 'node:module'
globalThis.stepCounter = { steps: 0 }
register(${JSON.stringify(import.meta.url)})`

/** The flags of Node.js for a process that counts. */
export const COUNTING_FLAGS = [
  '--no-warnings',
  '--import',
  `data:text/javascript,${encodeURIComponent(PRELOAD)}`,
]

/** The steps so far, in a process with `COUNTING_FLAGS`. */
export function stepsSoFar(): number {
  return (globalThis as unknown as { stepCounter: { steps: number } }).stepCounter.steps
}

/** Adds a step to the body of each function and loop. */
export async function withSteps(code: string): Promise<string> {
  const { default: ts } = await import('typescript')
  const file = ts.createSourceFile('module.js', code, ts.ScriptTarget.Latest)
  let [result, copied] = ['', 0]
  const insert = (at: number, text: string): void => {
    result += code.slice(copied, at) + text
    copied = at
  }
  const visit = (node: Node, isBody: boolean): void => {
    const isLoop = ts.isIterationStatement(node, false)
    const body = isLoop ? node.statement : ts.isFunctionLike(node) && 'body' in node && node.body
    const visitChildren = (): void => ts.forEachChild(node, (child) => visit(child, child === body))
    if (isBody && ts.isBlock(node)) insert(node.getStart(file) + 1, `${STEP};`)
    if (!isBody || ts.isBlock(node)) {
      visitChildren()
      return
    }
    const [open, close] = ts.isExpression(node) ? [`(${STEP}, `, ')'] : [`{${STEP};`, '}']
    insert(node.getStart(file), open)
    visitChildren()
    insert(node.end, close)
  }
  visit(file, false)
  return result + code.slice(copied)
}

/** @public Node.js calls it. */
export const load: LoadHook = async (url, context, next) => {
  const loaded = await next(url, context)
  if (!url.startsWith(SOURCES) || loaded.format !== 'module-typescript') return loaded
  // Each cluster has a process of its own, and parsing would take longer than a small one runs.
  const code = Buffer.from(loaded.source as Uint8Array).toString()
  const hash = createHash('sha256').update(withSteps.toString()).update(code).digest('hex')
  const cached = join(CACHE, hash)
  if (!existsSync(cached)) {
    mkdirSync(CACHE, { recursive: true })
    writeFileSync(`${cached}.${process.pid}`, await withSteps(stripTypeScriptTypes(code)))
    renameSync(`${cached}.${process.pid}`, cached)
  }
  return { format: 'module', source: readFileSync(cached) }
}
