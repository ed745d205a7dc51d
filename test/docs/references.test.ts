/**
 * Checks that every page, heading and file that a comment or a document refers to exists.
 *
 * A comment refers to a whole page by its path, as in `docs/guide/watch.md`, and never to a
 * decision by its number. If quoted headings do follow the path, the page must have them; quotes
 * after a colon must occur in its text. Headings are compared case-insensitively.
 *
 * A file may be named by a suffix of its path. If a document links a name in backticks to a source
 * file, that file must declare it.
 */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join, normalize } from 'node:path'

const PROJECT = join(import.meta.dirname, '..', '..')
const FOLDERS = [
  ...['src', 'test', 'bench', 'deploy', 'proto', 'scripts'],
  ...['clients', 'examples', 'docs', '.ci'],
]
const DECISIONS = 'docs/internals/decisions'
/** Not in the repository: it is distributed with the scripts (test/conformance/README.md). */
const FORMAT_OF_SCRIPTS = 'FORMAT.md'

const FILES = FOLDERS.flatMap((folder) => {
  const names = readdirSync(join(PROJECT, folder), { recursive: true, encoding: 'utf8' })
  return names.map((name) => `${folder}/${name}`)
}).concat(readdirSync(PROJECT).filter((name) => /\.|^[A-Z]+$/.test(name) && name !== '.git'))
/** Every path, and every suffix of one that starts at a path segment. */
const ENDS = new Set([...FILES.flatMap(endsOf), ...FOLDERS, FORMAT_OF_SCRIPTS])
const SOURCES = FILES.filter((path) => /^(?!src\/gen\/|docs\/).*\/.*\.(ts|mjs|proto)$/.test(path))
const PAGES = new Map(
  FILES.filter((path) => path.endsWith('.md')).map((path) => [path, pageOf(read(path))]),
)

interface Page {
  readonly markdown: string
  /** In lower case. */
  readonly headings: ReadonlySet<string>
  /** In one line, without markup. */
  readonly text: string
}

function read(path: string): string {
  return readFileSync(join(PROJECT, path), 'utf8')
}

function endsOf(path: string): string[] {
  const names = path.split('/')
  return names.map((_, at) => names.slice(at).join('/'))
}

function pageOf(markdown: string): Page {
  const headings = [...markdown.matchAll(/^#+ (.+)$/gm)].map(([, text]) => plain(text!))
  return {
    markdown,
    headings: new Set(headings.map((text) => text.toLowerCase())),
    text: plain(markdown),
  }
}

function plain(text: string): string {
  return text
    .replaceAll(/[`*]|\b_|_\b/g, '')
    .replaceAll(/\s+/g, ' ')
    .trim()
}

/** The comments of a file; consecutive comment lines are joined into one string. */
function commentsOf(source: string): string[] {
  const comments = ['']
  for (const line of source.split('\n')) {
    const whole = /^\s*(?:\/\*\*?|\*\/?|\/\/)(.*)$/.exec(line)
    if (whole !== null) comments.push(`${comments.pop()!} ${whole[1]!.trim()}`)
    else comments.push(/\s\/[/*]+ (.*)$/.exec(line)?.[1] ?? '', '')
  }
  return comments.filter((text) => text !== '')
}

/** A page, and the quotes that follow. */
const REFERENCE = /(docs\/[\w./-]+\.md)((?:[,:]?(?: and)? "[^"]+")*)/g
const QUOTE = /(:?)(?: and)? "([^"]+)"/g

function problemsOfComment(comment: string): string[] {
  const problems: string[] = []
  for (const [, path = '', quotes = ''] of comment.matchAll(REFERENCE)) {
    const page = PAGES.get(path)
    if (page === undefined) problems.push(`there is no page ${path}`)
    for (const [, colon, quote = ''] of quotes.matchAll(QUOTE)) {
      const isThere = colon
        ? page?.text.includes(plain(quote))
        : page?.headings.has(plain(quote).toLowerCase())
      if (isThere === false) problems.push(`${path} has no "${quote}"`)
    }
  }
  for (const [decision] of comment.matchAll(/\bdecisions?[/ ]\d{4}\b/g)) {
    problems.push(`${decision} is cited by number: state the reason in place`)
  }
  const files = comment.matchAll(/(?<![\w./*{}-])[\w-][\w./-]*\.(?:ts|mjs|proto|md)\b/g)
  for (const [file] of files) if (!ENDS.has(file)) problems.push(`there is no file ${file}`)
  return problems
}

function problemsOfDocument(path: string, { markdown }: Page): string[] {
  const problems: string[] = []
  for (const [, target = '', anchor] of markdown.matchAll(/\]\(([^)#\s]*)(?:#([^)]*))?\)/g)) {
    if (/^[a-z]+:/.test(target)) continue
    const file = target === '' ? path : trimmed(normalize(join(dirname(path), target)))
    if (!FILES.includes(file)) problems.push(`there is no ${target}`)
    else if (anchor !== undefined && !anchorsOf(file).includes(anchor)) {
      problems.push(`${file} has no heading #${anchor}`)
    }
  }
  for (const [, code = ''] of markdown.matchAll(/`([\w.-]+\/[\w./-]*)`/g)) {
    const isOurs = FOLDERS.includes(code.split('/')[0]!)
    if (isOurs && !ENDS.has(trimmed(code))) problems.push(`there is no ${code}`)
  }
  return problems
}

/** The links of a document whose text is the name of a constant or of another declaration. */
function namedLinksOf(path: string, { markdown }: Page): { name: string; file: string }[] {
  return [...markdown.matchAll(/\[`(\w+)`\]\(([\w./-]+\.ts)\)/g)].map(([, name, target]) => ({
    name: name!,
    file: normalize(join(dirname(path), target!)),
  }))
}

/** Whether the source declares the name at its top level, or as a member. An import does not. */
function declares(source: string, name: string): boolean {
  const topLevel = `^(export )?(async )?(const|function\\*?|class|interface|type) ${name}\\b`
  return new RegExp(`${topLevel}|^ +(readonly )?${name}[:(]`, 'm').test(source)
}

function trimmed(path: string): string {
  return path.replace(/\/$/, '')
}

/** The link anchors of a page's headings. */
function anchorsOf(path: string): string[] {
  const headings = [...(PAGES.get(path)?.headings ?? [])]
  return headings.map((text) => text.replaceAll(/[^\w\s-]/g, '').replaceAll(' ', '-'))
}

describe('references', () => {
  it('in comments point to existing pages, headings and files', () => {
    const problems = SOURCES.flatMap((path) => {
      const found = commentsOf(read(path)).flatMap(problemsOfComment)
      return found.map((problem) => `${path}: ${problem}`)
    })
    assert.deepEqual(problems, [])
  })

  it('in documents point to existing files and headings', () => {
    const problems = [...PAGES].flatMap(([path, page]) =>
      problemsOfDocument(path, page).map((problem) => `${path}: ${problem}`),
    )
    assert.deepEqual(problems, [])
  })

  it('to a constant or another name point to the file that declares it', () => {
    const links = [...PAGES].flatMap(([path, page]) =>
      namedLinksOf(path, page).map((link) => ({ path, ...link })),
    )
    assert.ok(links.some(({ path }) => path === 'docs/internals/overload.md'))
    const problems = links
      .filter(({ name, file }) => !FILES.includes(file) || !declares(read(file), name))
      .map(({ path, name, file }) => `${path}: ${file} does not declare ${name}`)
    assert.deepEqual(problems, [])
  })

  it('in the index of the manual cover every page', () => {
    const { markdown } = PAGES.get('docs/README.md')!
    const missing = [...PAGES.keys()]
      .filter((path) => path.startsWith('docs/') && dirname(path) !== DECISIONS)
      .map((path) => path.slice('docs/'.length))
      .filter((name) => name !== 'README.md' && !markdown.includes(`(${name})`))
    assert.deepEqual(missing, [])
  })

  it('in the index of decisions cover every decision record', () => {
    const { markdown } = PAGES.get(`${DECISIONS}/README.md`)!
    const records = [...PAGES.keys()]
      .filter((path) => dirname(path) === DECISIONS)
      .map((path) => basename(path))
    const missing = records.filter(
      (name) => name !== 'README.md' && !markdown.includes(`(${name})`),
    )
    assert.deepEqual(missing, [])
  })
})
