/**
 * Writes docs/DEPENDENCIES.md from package-lock.json, or with --check compares them. Fails for a
 * licence that was not looked at, and for a package that would run a script of its own when it is
 * installed.
 */
import { readFileSync } from 'node:fs'
import { publish } from './generated-doc.ts'

interface LockedPackage {
  readonly version: string
  readonly license?: string
  readonly dev?: boolean
  /** A build for one platform, which its package installs where it fits. */
  readonly optional?: boolean
  readonly hasInstallScript?: boolean
}

/** Licences under which others may be given a package together with RingKV. */
const LICENCES = [
  '0BSD',
  'Apache-2.0',
  'BSD-2-Clause',
  'BSD-3-Clause',
  'ISC',
  'MIT',
  '(MIT AND Zlib)',
]

/** Packages that may run a script when they are installed, and what it does. */
const INSTALL_SCRIPTS: Readonly<Record<string, string>> = {
  '@bufbuild/buf': 'checks its program, and fetches it from the registry if npm left it out',
  esbuild: 'puts its program where it starts faster',
  protobufjs: 'warns of versions that do not fit together',
}

const FOLDER = 'node_modules/'
const lock = JSON.parse(readFileSync('package-lock.json', 'utf8')) as {
  readonly packages: Readonly<Record<string, LockedPackage>>
}
const installed = Object.entries(lock.packages)
  .filter(([path]) => path.startsWith(FOLDER))
  .map(([path, entry]) => ({
    ...entry,
    name: path.slice(path.lastIndexOf(FOLDER) + FOLDER.length),
  }))
const shipped = installed.filter(({ dev }) => dev !== true)

for (const { name, license = 'none' } of shipped) {
  if (!LICENCES.includes(license)) fail(`${name} has the licence ${license}: may it be shipped?`)
}
for (const { name, hasInstallScript } of installed) {
  if (hasInstallScript === true && !(name in INSTALL_SCRIPTS)) {
    fail(`${name} runs a script when it is installed: what does it do?`)
  }
}

const rows = shipped
  .filter(({ optional }) => optional !== true)
  .map(({ name, version, license }) => `| ${name} | ${version} | ${license} |`)
const scripts = Object.entries(INSTALL_SCRIPTS).map(([name, does]) => `| ${name} | ${does} |`)

publish(
  'docs/DEPENDENCIES.md',
  `# Dependencies

Generated from \`package-lock.json\` by \`npm run generate\`. \`npm run check:audit\` asks the registry for their known weaknesses.

## What is shipped with RingKV

| package | version | licence |
| --- | --- | --- |
${[...new Set(rows)].sort().join('\n')}

## What runs a script when it is installed

| package | what the script does |
| --- | --- |
${scripts.join('\n')}
`,
)

function fail(why: string): void {
  console.error(why)
  process.exitCode = 1
}
