/** The tables that are generated into pages which are otherwise written by hand. */
import { format } from 'oxfmt'
import style from '../../oxfmt.config.ts'
import { MEMORY_MIN_BYTES, partsOf, type MemoryParts } from '../../src/config/memory.ts'
import { LIMITS } from '../../src/flow/limits.ts'

type Rows = readonly (readonly string[])[]

/** By page and by the name in a table's markers: its rows, starting with the titles. */
export const TABLES: Readonly<Record<string, Readonly<Record<string, Rows>>>> = {
  'docs/internals/overload.md': { limits: limitRows(), memory: memoryRows() },
}

function limitRows(): Rows {
  const rows = Object.entries(LIMITS).map(([name, { protects, order, waitShare, refusal }]) => {
    const share = waitShare === undefined ? '' : `, for ${waitShare * 100}% of the timeout`
    const waits = order === undefined ? '' : order + share
    const error = refusal === undefined ? '' : `\`${refusal.code}\``
    return [`\`${name}\``, protects, waits, error, refusal?.advice.replaceAll('"', '`') ?? '']
  })
  return [['limit', 'protects', 'requests wait', 'error', 'if it often refuses'], ...rows]
}

function memoryRows(): Rows {
  const titles: Record<keyof MemoryParts, string> = {
    tableIndexes: '[indexes and filters](storage.md#indexes-and-filters)',
    writeBuffer: 'each of two write buffers (`writeBuffer`)',
    cacheHeads: 'head cache (`cacheHeads`)',
    outcomesMax: 'outcome tables (`outcomesMax`)',
    requestsMax: 'open requests (`requestsMax`)',
    logCache: 'log cache (`logCache`)',
  }
  const budgets = [1, 2, 4, 8, 16, 32].map((factor) => factor * MEMORY_MIN_BYTES)
  const mib = (bytes: number): string => Math.round(bytes / 2 ** 20).toLocaleString('en-US')
  const rows = Object.entries(titles).map(([part, title]) => [
    title,
    ...budgets.map((memory) => mib(partsOf(memory)[part as keyof MemoryParts])),
  ])
  return [['`memory`, in MiB', ...budgets.map(mib)], ...rows]
}

/** Returns the text of the page at `path` with current tables between their markers. */
export async function withTables(path: string, text: string): Promise<string> {
  let page = text
  for (const [name, [titles, ...rows]] of Object.entries(TABLES[path]!)) {
    const marked = new RegExp(`(?<=<!-- ${name} start -->).*(?=<!-- ${name} end -->)`, 's')
    if (!marked.test(page)) throw new Error(`${path} has no markers for the table of ${name}`)
    const lines = [titles!, titles!.map(() => '-'), ...rows].map((row) => `| ${row.join(' | ')} |`)
    page = page.replace(marked, () => `\n\n${lines.join('\n')}\n\n`)
  }
  return (await format(path, page, style)).code
}
