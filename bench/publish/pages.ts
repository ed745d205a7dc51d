/** Writes results between the markers `<!-- NAME start -->` and `<!-- NAME end -->` of a page. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { format, resolveConfig } from 'prettier'
import { drawChart, type Chart } from '../../src/cli/kvbench/chart.ts'

const PAGE_OF_BLOCK = {
  headline: 'README.md',
  'headline-transfers': 'README.md',
  comparison: 'docs/performance.md',
  priority: 'docs/performance.md',
  transfers: 'docs/performance.md',
  'round-trips': 'docs/performance.md',
  ycsb: 'docs/performance.md',
  cost: 'docs/performance.md',
  disk: 'docs/performance.md',
  failover: 'docs/performance.md',
  scale: 'docs/performance.md',
  'scale-model': 'docs/performance.md',
}
type Block = keyof typeof PAGE_OF_BLOCK

export class Pages {
  private readonly project: string
  private readonly target: string

  /**
   * Throws if a marker is missing, before anything is measured.
   * @param target the project itself, or a directory for copies of its pages
   */
  constructor(project: string, target: string) {
    this.project = project
    this.target = target
    for (const block of Object.keys(PAGE_OF_BLOCK) as Block[]) this.pageWith(block, '')
  }

  async write(block: Block, ...paragraphs: readonly string[]): Promise<void> {
    const markdown = paragraphs.join('\n\n')
    console.log(`${markdown}\n`)
    const filepath = PAGE_OF_BLOCK[block]
    const style = await resolveConfig(join(this.project, filepath))
    this.save(filepath, await format(this.pageWith(block, markdown), { ...style, filepath }))
  }

  /** Writes a plot beside the performance page, and returns the Markdown that shows it there. */
  plot(name: string, chart: Chart): string {
    const file = `performance-${name}.svg`
    this.save(`docs/${file}`, `${drawChart(chart)}\n`)
    return `![${chart.title}](${file})`
  }

  private pageWith(block: Block, markdown: string): string {
    const path = PAGE_OF_BLOCK[block]
    const directory = existsSync(join(this.target, path)) ? this.target : this.project
    const page = readFileSync(join(directory, path), 'utf8')
    const [start, end] = [`<!-- ${block} start -->`, `<!-- ${block} end -->`]
    const [from, to] = [page.indexOf(start), page.indexOf(end)]
    if (from < 0 || to < from) throw new Error(`${path} lacks ${start} or ${end}`)
    return `${page.slice(0, from)}${start}\n\n${markdown}\n\n${page.slice(to)}`
  }

  private save(path: string, text: string): void {
    mkdirSync(dirname(join(this.target, path)), { recursive: true })
    writeFileSync(join(this.target, path), text)
  }
}
