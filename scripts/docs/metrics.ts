/** The metrics reference, from the Prometheus exposition of a node. */
import { metricsExposition } from '../surface/programs.ts'
import { code, sentence, table, type PageBuilder } from './markdown.ts'

const LABELS: Readonly<Record<string, string>> = {
  keyspace: 'The name of the keyspace. Sum over all nodes for the total of the cluster.',
  certificate: "`certificate` for the node's own certificate, or `ca: NAME` for a trusted CA.",
}

const INTRODUCTION = `
A node serves Prometheus metrics at \`/metrics\` on the address of its
[\`http\` setting](configuration.md#node-settings). Every metric describes that node only. See
[managing a cluster](../operations/manage.md) for monitoring.`

const RUNTIME = `
The node also exports the Node.js metrics of prom-client, and its standard \`process_*\` metrics (CPU
time, memory, file descriptors), which depend on the operating system.`

export async function metricsPage(page: PageBuilder): Promise<void> {
  const exposition = await metricsExposition()
  const metrics = [...exposition.matchAll(/^# HELP (\w+) ?(.*)\n# TYPE \w+ (\w+)/gm)]
    .map(([, name = '', help, type = '']) => {
      return { name, type, help: sentence(page.required(name, help)) }
    })
    .sort((one, other) => (one.name < other.name ? -1 : 1))
  const withPrefix = (prefix: string) => metrics.filter(({ name }) => name.startsWith(prefix))
  const labelsOf = (name: string): string[] => {
    const pairs = new RegExp(`^${name}\\{(.*)\\}`, 'm').exec(exposition)?.[1]
    return pairs?.match(/\w+(?==")/g) ?? []
  }
  const own = withPrefix('ringkv_')
  const labels = new Set(own.flatMap(({ name }) => labelsOf(name)))
  page.add(
    '# Metrics',
    INTRODUCTION,
    '## RingKV metrics',
    table(
      ['Name', 'Type', 'Labels', 'Meaning'],
      own.map(({ name, type, help }) => {
        return [code(name), type, labelsOf(name).map(code).join(', ') || 'none', help]
      }),
    ),
    table(
      ['Label', 'Value'],
      [...labels].map((label) => [code(label), page.required(`label ${label}`, LABELS[label])]),
    ),
    '## Runtime metrics',
    RUNTIME,
    table(
      ['Name', 'Type', 'Meaning'],
      withPrefix('nodejs_').map(({ name, type, help }) => [code(name), type, help]),
    ),
  )
}
