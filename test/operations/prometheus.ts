/** A real Prometheus server that runs the configuration in `deploy/monitoring/`. */
import assert from 'node:assert/strict'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Child } from '../e2e/harness/child.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { freePorts } from '../e2e/harness/ports.ts'

export const MONITORING = fileURLToPath(new URL('../../deploy/monitoring/', import.meta.url))

interface Sample {
  readonly metric: Readonly<Record<string, string>>
  readonly value: readonly [seconds: number, value: string]
}

interface Rule {
  readonly name: string
  readonly query: string
  readonly health: string
}

export class Prometheus {
  /** Where `ringkv-deploy targets` should write. */
  readonly targetsFile: string
  private readonly directory: string
  private address = ''
  private process: Child | undefined

  /** Copies the configuration. Only its intervals change; the rules are those that ship. */
  constructor(directory: string) {
    this.directory = directory
    this.targetsFile = join(directory, 'targets', 'test.json')
    cpSync(MONITORING, directory, { recursive: true })
    mkdirSync(join(directory, 'targets'))
    const config = join(directory, 'prometheus.yml')
    writeFileSync(config, readFileSync(config, 'utf8').replaceAll('15s', '1s'))
  }

  async start(): Promise<void> {
    this.address = `127.0.0.1:${(await freePorts(1))[0]!}`
    const flags = [`--web.listen-address=${this.address}`, '--storage.tsdb.path=data']
    const options = { node: 'prometheus', cwd: this.directory }
    this.process = new Child('--config.file=prometheus.yml', flags, options)
    await this.process.waitForOutput('Server is ready')
  }

  async stop(): Promise<void> {
    this.process?.signal('SIGKILL')
    await this.process?.exited
  }

  async query(query: string): Promise<readonly Sample[]> {
    const path = `query?${new URLSearchParams({ query }).toString()}`
    return (await this.get<{ result: Sample[] }>(path)).result
  }

  /** Waits until the query returns a number. */
  async until(query: string, timeoutMs?: number): Promise<void> {
    const hasNumber = async (): Promise<boolean> =>
      (await this.query(query)).some(({ value }) => Number.isFinite(Number(value[1])))
    await eventually(`Prometheus has a result for ${query}`, hasNumber, timeoutMs, 200)
  }

  /** Waits until the rules have been evaluated on a successful scrape of all targets after now. */
  async caughtUp(): Promise<void> {
    await this.until(`min(timestamp(up) * up) > ${Date.now() / 1000}`)
    const scrapedMs = Date.now()
    await eventually(
      'all rules are evaluated',
      async () => {
        const { groups } = await this.get<{ groups: { lastEvaluation: string }[] }>('rules')
        return groups.every(({ lastEvaluation }) => Date.parse(lastEvaluation) > scrapedMs)
      },
      undefined,
      200,
    )
  }

  async rules(): Promise<readonly Rule[]> {
    const { groups } = await this.get<{ groups: { rules: Rule[] }[] }>('rules')
    return groups.flatMap(({ rules }) => rules)
  }

  /** The names of the alerts in the result of a query on `ALERTS`. */
  async alerts(query: string): Promise<string[]> {
    const samples = await this.query(`count by (alertname) (${query})`)
    return samples.map(({ metric }) => metric.alertname!).sort()
  }

  private async get<Data>(path: string): Promise<Data> {
    const response = await fetch(`http://${this.address}/api/v1/${path}`)
    const text = await response.text()
    assert.equal(response.status, 200, text)
    return (JSON.parse(text) as { data: Data }).data
  }
}
