/** Writes docs/CONFIGURATION.md from the schema in src/config, or with --check compares them. */
import { isRequired, SETTINGS, type SettingEntry } from '../src/config/names.ts'
import { publish } from './generated-doc.ts'

const COLUMNS = ['key', 'meaning', 'default', 'bounds', 'value', 'variable', 'flag']

function rowOf(setting: SettingEntry): string {
  const { key, description, initial, bounds, value, variable, flag } = setting
  const cells = [
    code(key),
    description,
    isRequired(key) ? 'must be given' : code(value === '' ? 'false' : initial),
    bounds,
    code(value === '' ? 'true or false' : value),
    code(variable),
    code(`--${flag}`),
  ]
  return tableRow(cells)
}

function code(text: string): string {
  return text === '' ? '' : `\`${text}\``
}

function tableRow(cells: readonly string[]): string {
  return `| ${cells.join(' | ')} |`
}

publish(
  'docs/CONFIGURATION.md',
  `# Configuration

Generated from \`src/config/config.ts\` by \`npm run generate\`. These are the settings of one node. Limits of the whole cluster are
changed by \`kvctl config set\`.

Each setting is a key of the YAML file that \`kvd --config FILE\` reads, an environment variable, and a flag. A flag wins over the
environment, the environment over the file, the file over the default. \`kvd --print-config\` prints what is in force and where it
comes from; \`kvd --check\` only checks.

\`\`\`yaml
data: /var/lib/ringkv
listen: 127.0.0.1:7400
join: [127.0.0.1:7401, 127.0.0.1:7402]
labels: { zone: a, rack: '7' }
logMax: 1GiB
insecure: true
\`\`\`

\`TIME\` is a number with \`ms\`, \`s\`, \`m\` or \`min\`, \`h\`, \`d\` or \`w\`, such as \`500ms\` or \`1h 30m\`; without a unit it counts
milliseconds here, and seconds in the flags of kvctl. \`SIZE\` is one with \`B\`, \`KiB\`, \`MiB\`, \`GiB\` or \`TiB\`, such as \`64MiB\`;
without a unit it counts bytes. A path may begin with \`~/\`. The file may be UTF-8 or UTF-16. Where \`…\` stands, the file has a list or a
mapping, or the same text as the flag. Where no default stands, the meaning tells what happens.

${tableRow(COLUMNS)}
${tableRow(COLUMNS.map(() => '---'))}
${SETTINGS.map(rowOf).join('\n')}
`,
)
