/** The parts that all reports share. A page has no scripts or references to other files. */
import { escapeMarkup } from './chart.ts'

export const FAILURE_COLOR = '#b00020'
export const REFERENCE_COLOR = '#555'

const STYLE = `
body { font: 15px/1.4 sans-serif; color: #222; background: #fff; max-width: 62rem; margin: 2rem auto; padding: 0 1rem }
h1 { font-size: 1.3rem } h2 { font-size: 1.15rem; margin-top: 2rem }
pre { background: #f4f4f4; padding: 0.8rem; white-space: pre-wrap; overflow-wrap: anywhere }
.failure { background: #fdecee; border-left: 0.4rem solid ${FAILURE_COLOR}; padding: 0.1rem 1rem; overflow-wrap: anywhere }
.failure h2 { color: ${FAILURE_COLOR}; margin-top: 0.8rem }
.warning { background: #fff4dc; border-left: 0.4rem solid #e69f00; padding: 0.8rem 1rem }
summary { cursor: pointer; margin: 0.5rem 0 }
th, td { text-align: right; padding: 0.1rem 0.8rem; font-variant-numeric: tabular-nums }
.summary { background: #f4f4f4; padding: 0.8rem 0; overflow-x: auto }
.summary th, .summary td { white-space: nowrap; vertical-align: top }
.summary th[scope=row] { text-align: left; white-space: pre }
.summary td[colspan] { text-align: left; white-space: normal; width: 100% }`

export interface Page {
  readonly title: string
  /** The parameters and results as JSON. */
  readonly json: string
  /** What went wrong: a heading and its paragraphs. Empty if nothing did. */
  readonly failure: readonly string[]
  readonly warnings?: readonly string[]
}

/** @param body markup; everything else is text */
export function htmlPage({ title, json, failure, warnings = [] }: Page, body: string): string {
  const notices = warnings.map((text) => `<p class="warning">${escapeMarkup(text)}</p>\n`)
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${failure.length > 0 ? 'FAILED: ' : ''}kvbench: ${escapeMarkup(title)}</title>
<style>${STYLE}</style>
</head>
<body>
<main>
<h1>kvbench: ${escapeMarkup(title)}</h1>
${failureNotice(failure)}${notices.join('')}${body}
<details>
<summary>Parameters and results as JSON</summary>
<pre>${escapeMarkup(json)}</pre>
</details>
</main>
</body>
</html>
`
}

function failureNotice(failure: readonly string[]): string {
  const [heading, ...details] = failure.map(escapeMarkup)
  if (heading === undefined) return ''
  const paragraphs = details.map((text) => `<p>${text}</p>`).join('')
  return `<section class="failure"><h2>${heading}</h2>${paragraphs}</section>\n`
}

/** The first row has the titles. */
export function htmlTable(rows: readonly (readonly string[])[]): string {
  const lines = rows.map((cells, at) => {
    const tag = at === 0 ? 'th' : 'td'
    return `<tr>${cells.map((cell) => `<${tag}>${escapeMarkup(cell)}</${tag}>`).join('')}</tr>`
  })
  return `<div class="summary"><table>\n${lines.join('\n')}\n</table></div>`
}
