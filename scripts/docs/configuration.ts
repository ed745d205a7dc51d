/** The configuration reference: node settings, cluster settings and the topology file. */
import { z } from 'zod'
import { isRequired, SETTINGS, type SettingEntry } from '../../src/config/names.ts'
import { shownBytes, shownDuration } from '../../src/config/units.ts'
import { topologySchema } from '../../src/deploy/topology/schema.ts'
import { DEFAULT_SETTINGS, settingBounds } from '../../src/placement/state/settings.ts'
import type { Declarations } from './declarations.ts'
import { code, fromPlainText, table, type PageBuilder } from './markdown.ts'

const INTRODUCTION = `
| Kind | Scope | Changed with |
| --- | --- | --- |
| [Node settings](#node-settings) | One \`kvd\` process | Flags, environment variables or a YAML file |
| [Cluster settings](#cluster-settings) | All nodes, at run time | \`kvctl config set\` |
| [Topology file](#topology-file) | Hosts and their nodes | \`cluster.yaml\`, read by \`ringkv-deploy\` |`

const NODE_SETTINGS = `
Each setting is a key of the YAML file given to \`kvd --config FILE\`, an environment variable and a
flag: \`logMax\` is also \`RINGKV_LOG_MAX\` and \`--log-max\`. Flags override the environment, which
overrides the file. \`kvd --print-config\` prints every effective value with its source, and
\`kvd --check\` only validates the configuration.

\`\`\`yaml
data: /var/lib/ringkv
listen: 127.0.0.1:7400
join: [127.0.0.1:7401, 127.0.0.1:7402]
labels: { zone: a, rack: '7' }
logMax: 1GiB
insecure: true
\`\`\`

- \`TIME\` is a number with \`ms\`, \`s\`, \`m\` or \`min\`, \`h\`, \`d\` or \`w\`, such as \`500ms\` or \`1h 30m\`. A
  number without a unit means milliseconds here, but seconds in the flags of \`kvctl\`.
- \`SIZE\` is a number with \`B\`, \`KiB\`, \`MiB\`, \`GiB\` or \`TiB\`, such as \`64MiB\`. A number without a
  unit means bytes.
- A value shown with \`…\` is a list or a mapping in the file, or the same text as for the flag.
- Paths may start with \`~/\`. The file must be UTF-8.`

const CLUSTER_SETTINGS = `
The placement group stores these settings, and they apply to all nodes without a restart. Show them
with \`kvctl config show\`, and change them with, for example, \`kvctl config set valueBytes=2MiB\`.`

const TOPOLOGY = `
\`ringkv-deploy\` reads the cluster's hosts and nodes from a YAML file, by default \`cluster.yaml\`.
\`ringkv-deploy template\` prints a [commented example](../../deploy/cluster.example.yaml), and
[deployment](../operations/deploy.md) describes the procedure. \`[]\` marks the items of a list.`

/** The default of an optional setting whose description explains what happens without it. */
const UNSET = 'not set'

export function configurationPage(page: PageBuilder, declarations: Declarations): void {
  page.add(
    '# Configuration',
    INTRODUCTION,
    '## Node settings',
    NODE_SETTINGS,
    table(
      ['Setting', 'Value', 'Default', 'Description'],
      SETTINGS.map((setting) => nodeSettingRow(page, setting)),
    ),
    '## Cluster settings',
    CLUSTER_SETTINGS,
    table(['Setting', 'Range', 'Default', 'Description'], clusterSettingRows(page, declarations)),
    '## Topology file',
    TOPOLOGY,
    table(['Key', 'Default', 'Description'], topologyRows(page, topologySchema, '')),
  )
}

function nodeSettingRow(page: PageBuilder, setting: SettingEntry): string[] {
  const { key, description, initial, bounds, value } = setting
  const isSwitch = value === ''
  const form = isSwitch ? '`true` or `false`' : code(value)
  const fallback = isSwitch ? 'false' : initial
  const unset = /Defaults to|By default/.test(description) ? 'see description' : UNSET
  const optional = fallback === '' ? unset : code(fallback)
  return [
    code(key),
    bounds === '' ? form : `${form}: ${bounds}`,
    isRequired(key) ? 'required' : optional,
    fromPlainText(page.required(`node setting ${key}`, description)),
  ]
}

function clusterSettingRows(page: PageBuilder, declarations: Declarations): string[][] {
  const type = declarations.checker.getDeclaredTypeOfSymbol(declarations.symbol('ClusterSettings'))
  return settingBounds().map(([name, bounds]) => {
    const format = (value: number): string => {
      if (value === 0) return '0'
      if (name.endsWith('Bytes')) return shownBytes(value)
      return name.endsWith('Ms') ? shownDuration(value) : String(value)
    }
    return [
      code(name),
      bounds.map(format).join(' to '),
      code(format(DEFAULT_SETTINGS[name])),
      page.required(`cluster setting ${name}`, declarations.comment(type.getProperty(name)!)),
    ]
  })
}

/** One row per key. A mapping with fixed keys is represented by the rows of its keys. */
function topologyRows(page: PageBuilder, schema: z.ZodObject, prefix: string): string[][] {
  return Object.entries<z.ZodType>(schema.shape).flatMap(([key, field]) => {
    const path = prefix + key
    const isWrapped = field instanceof z.ZodDefault || field instanceof z.ZodOptional
    const inner = isWrapped ? field.unwrap() : field
    if (inner instanceof z.ZodObject) return topologyRows(page, inner, `${path}.`)
    const description = page.required(`topology key ${path}`, field.description)
    const list: unknown = inner instanceof z.ZodUnion ? inner.options[0] : inner
    const item: unknown = list instanceof z.ZodArray ? list.element : undefined
    const itemRows = item instanceof z.ZodObject ? topologyRows(page, item, `${path}[].`) : []
    return [[code(path), defaultOf(field), description], ...itemRows]
  })
}

function defaultOf(field: z.ZodType): string {
  const { success, data } = field.safeParse(undefined)
  if (!success) return 'required'
  if (data === undefined) return UNSET
  return code(typeof data === 'string' ? data : JSON.stringify(data))
}
