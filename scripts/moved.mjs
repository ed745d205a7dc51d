/**
 * Moves files and updates the references to them: imports, mutant locations, and paths in text.
 *
 *   npm run moved -- OLD NEW [OLD NEW …]
 *   npm run moved -- -            reads the pairs from standard input, one per line
 *
 * Paths are relative to the repository root, such as `src/net/grpc/channel.ts`. References in text
 * are also updated if they omit `src/`, or if they are a file name that is unique in the
 * repository.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, posix, relative } from 'node:path'

const PROJECT = join(import.meta.dirname, '..')
process.chdir(PROJECT)

const IMPORT = /((?:\bfrom|\bimport|\bURL\()\s*\(?\s*['"])(\.{1,2}\/[^'"]+)(?=['"])/g
const LINK = /(\]\()([\w./-]+)(?=[)#])/g

const files = execFileSync('git', ['ls-files'], { encoding: 'utf8' }).trim().split('\n')
const moves = new Map(pairsOf(process.argv.slice(2)))
for (const [from, to] of moves) {
  if (!files.includes(from)) fail(`${from} does not exist`)
  if (files.includes(to) && !moves.has(to)) fail(`${to} already exists`)
}

const texts = files.filter(
  (path) =>
    existsSync(path) &&
    path !== 'package-lock.json' &&
    /\.(ts|mjs|cjs|js|json|md|proto|sh|yml)$|^\.ci\//.test(path),
)
const names = namesOfFiles()
const changed = []
for (const path of texts) {
  const before = readFileSync(path, 'utf8')
  const after = renamed(withUpdatedPaths(path, before))
  if (after === before) continue
  writeFileSync(path, after)
  changed.push(moves.get(path) ?? path)
}
// Moves through temporary names, because one file may take the name of another.
for (const from of moves.keys()) renameSync(from, `${from}.moving`)
for (const [from, to] of moves) {
  mkdirSync(dirname(to), { recursive: true })
  renameSync(`${from}.moving`, to)
}
execFileSync('git', ['add', '--all', '--', ...moves.keys(), ...moves.values()])
const code = changed.filter((path) => !path.endsWith('.sh') && !path.startsWith('.ci/'))
if (code.length > 0) execFileSync('npx', ['oxfmt', '--no-error-on-unmatched-pattern', ...code])
for (const path of moves.values()) {
  if (readFileSync(path, 'utf8').includes('import.meta.')) {
    console.log(`${path} locates files relative to itself: check those paths`)
  }
}
console.log(`moved ${moves.size} files, changed ${changed.length}`)

function pairsOf(words) {
  const all = words[0] === '-' ? readFileSync(0, 'utf8').split(/\s+/).filter(Boolean) : words
  if (all.length === 0 || all.length % 2 !== 0) fail('usage: npm run moved -- OLD NEW')
  return all.flatMap((from, at) => (at % 2 === 0 ? [[from, all[at + 1]]] : []))
}

function fail(message) {
  console.error(message)
  process.exit(2)
}

/** Updates relative imports and links, in moved and unmoved files alike. */
function withUpdatedPaths(path, text) {
  const way = path.endsWith('.md') ? LINK : /\.(ts|mjs|cjs|js)$/.test(path) ? IMPORT : undefined
  if (way === undefined) return text
  const directory = dirname(path)
  const newDirectory = dirname(moves.get(path) ?? path)
  return text.replaceAll(way, (whole, start, old) => {
    const target = posix.join(directory, old)
    const newTarget = moves.get(target) ?? target
    if (newTarget === target && newDirectory === directory) return whole
    const found = relative(newDirectory, newTarget)
    return start + (found.startsWith('.') || way === LINK ? found : `./${found}`)
  })
}

/**
 * Maps old references in text to new ones: full paths, paths below `src`, and names in backticks.
 */
function namesOfFiles() {
  const all = []
  const count = new Map()
  for (const path of files) count.set(basename(path), (count.get(basename(path)) ?? 0) + 1)
  for (const [from, to] of moves) {
    all.push([from, to])
    if (from.startsWith('src/')) all.push([from.slice(4), to.replace(/^src\//, '')])
    const [oldName, newName] = [basename(from), basename(to)]
    if (oldName === newName || count.get(oldName) !== 1) continue
    all.push([oldName, posix.join(basename(dirname(to)), newName)])
  }
  return new Map(all)
}

function renamed(text) {
  return text.replaceAll(/(?<![\w./*-])[\w-][\w./-]*\.(?:ts|mjs|md)\b/g, (name) => {
    return names.get(name) ?? name
  })
}
