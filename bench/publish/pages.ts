/** Writes results between the markers `<!-- NAME start -->` and `<!-- NAME end -->` of a page. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { format } from 'oxfmt'
import style from '../../oxfmt.config.ts'
import { drawChart, type Chart } from '../../src/cli/kvbench/chart.ts'
import { table } from '../lib/report.ts'

const PAGE_OF_BLOCK = {
  headline: 'README.md',
  comparison: 'docs/performance.md',
  memory: 'docs/performance.md',
  scans: 'docs/performance.md',
  sizes: 'docs/performance.md',
  priority: 'docs/performance.md',
  transfers: 'docs/performance.md',
  sales: 'docs/performance.md',
  'round-trips': 'docs/performance.md',
  interfaces: 'docs/performance.md',
  ycsb: 'docs/performance.md',
  cost: 'docs/performance.md',
  disk: 'docs/performance.md',
  failover: 'docs/performance.md',
  rebalance: 'docs/performance.md',
  scale: 'docs/performance.md',
  capacity: 'docs/performance.md',
  soak: 'docs/performance.md',
}
type Block = keyof typeof PAGE_OF_BLOCK

const HEADLINE_TITLES = [
  'Operation, from one client unless stated',
  "RingKV's rate / etcd's",
  'p99 ms, RingKV / etcd',
]
/** The rows of the README's table, in its order. They must show the losses as well as the gains. */
const HEADLINE_ROWS = [
  'Get, 256 in flight',
  'Put, 16 in flight',
  'Read-modify-write of one key, 64 callers',
  'Put, 256 clients',
  'Put of 1 MB, 8 in flight',
  'Page of 100 rows, first read',
  'Page of 100 rows, repeated read',
  'Transfer: the default, one shard',
  'Transfer: 12 shards, any two keys',
]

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
    for (const block of Object.keys(PAGE_OF_BLOCK) as Block[]) this.cut(block)
  }

  async write(block: Block, ...paragraphs: readonly string[]): Promise<void> {
    const markdown = paragraphs.join('\n\n')
    console.log(`${markdown}\n`)
    const filepath = PAGE_OF_BLOCK[block]
    const { before, after } = this.cut(block)
    this.save(
      filepath,
      (await format(filepath, `${before}\n\n${markdown}\n\n${after}`, style)).code,
    )
  }

  /** Updates those of the rows that the README's table has, and keeps its other rows. */
  async writeHeadline(rows: readonly string[][]): Promise<void> {
    const lines = this.cut('headline').content.trim().split('\n').slice(2)
    const present = lines.map((line) => line.split(/ *\| */).slice(1, -1))
    const byTitle = new Map([...present, ...rows].map((row) => [row[0], row]))
    const all = HEADLINE_ROWS.map((title) => byTitle.get(title)).filter((row) => row !== undefined)
    await this.write('headline', table(HEADLINE_TITLES, all))
  }

  /** Writes an image beside the performance page, and returns the Markdown that shows it there. */
  plot(name: string, ...charts: readonly Chart[]): string {
    const titles = charts.map(({ title }) => title).join('; ')
    return this.image(name, titles, stacked(charts.map(drawChart)))
  }

  /** As `plot`, for an image that is drawn already. */
  image(name: string, title: string, svg: string): string {
    const file = `performance-${name}.svg`
    this.save(`docs/${file}`, `${svg}\n`)
    return `![${title}](${file})`
  }

  private cut(block: Block): Record<'before' | 'content' | 'after', string> {
    const path = PAGE_OF_BLOCK[block]
    const directory = existsSync(join(this.target, path)) ? this.target : this.project
    const page = readFileSync(join(directory, path), 'utf8')
    const [start, end] = [`<!-- ${block} start -->`, `<!-- ${block} end -->`]
    const [from, to] = [page.indexOf(start), page.indexOf(end)]
    if (from < 0 || to < from) throw new Error(`${path} lacks ${start} or ${end}`)
    const inner = from + start.length
    return { before: page.slice(0, inner), content: page.slice(inner, to), after: page.slice(to) }
  }

  private save(path: string, text: string): void {
    mkdirSync(dirname(join(this.target, path)), { recursive: true })
    writeFileSync(join(this.target, path), text)
  }
}

/** Joins SVG images of one size into one, from top to bottom. */
function stacked(images: readonly string[]): string {
  if (images.length === 1) return images[0]!
  const [, width, height] = /viewBox="0 0 (\d+) (\d+)"/.exec(images[0]!)!.map(Number)
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width!} ${height! * images.length}">`,
    ...images.map((svg, at) => svg.replace('<svg', `<svg y="${at * height!}" height="${height!}"`)),
    '</svg>',
  ].join('\n')
}
