/** The tables that are generated into pages which are otherwise written by hand. */
import { format, resolveConfig } from 'prettier'
import { FEATURES } from '../../src/base/features.ts'
import { LIMITS } from '../../src/flow/limits.ts'
import { RELEASE } from '../../src/base/release.ts'

type Rows = readonly (readonly string[])[]

/** By page: the name in the table's markers, and its rows, starting with the titles. */
export const TABLES: Readonly<Record<string, readonly [name: string, rows: Rows]>> = {
  'docs/operations/upgrade.md': ['versions', versionRows()],
  'docs/internals/overload.md': ['limits', limitRows()],
}

function versionRows(): Rows {
  const rows = RELEASE.versions.map(({ software, evaluation }, index) => {
    const features = Object.values(FEATURES).filter(({ since }) => since === index + 1)
    return [
      `${index + 1}`,
      software,
      `${evaluation}`,
      features.map(({ title }) => title).join('; '),
    ]
  })
  return [['Cluster version', 'First release', 'Evaluation version', 'Enables'], ...rows]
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

/** Returns the text of the page at `path` with a current table between its markers. */
export async function withTable(path: string, text: string): Promise<string> {
  const [name, [titles, ...rows]] = TABLES[path]!
  const marked = new RegExp(`(?<=<!-- ${name} start -->).*(?=<!-- ${name} end -->)`, 's')
  if (!marked.test(text)) throw new Error(`${path} has no markers for the table of ${name}`)
  const lines = [titles!, titles!.map(() => '-'), ...rows].map((row) => `| ${row.join(' | ')} |`)
  const page = text.replace(marked, () => `\n\n${lines.join('\n')}\n\n`)
  return format(page, { ...(await resolveConfig(path)), filepath: path })
}
