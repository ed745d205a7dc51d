// Writes the type declarations of the package's entry points, and those that they import, to dist/.
// They are CommonJS, which both module systems can import, so that a class is one type in both.
// The build runs it. It does not check types; `npm run check` does.
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, relative } from 'node:path'

// `import` would first scan all of the compiler's source for the names of its exports.
const ts = createRequire(import.meta.url)('typescript')

const { exports } = JSON.parse(readFileSync('package.json', 'utf8'))
const entries = Object.values(exports)
  .filter(({ types }) => types !== undefined)
  .map(({ types }) => join('src', relative('dist', types)).replace(/\.d\.ts$/, '.ts'))

const { config } = ts.readConfigFile('tsconfig.build.json', ts.sys.readFile)
const { options } = ts.parseJsonConfigFileContent(config, ts.sys, '.')
const overrides = {
  outDir: 'dist/types',
  noCheck: true,
  emitDeclarationOnly: true,
  types: ['node'],
}
const host = ts.createCompilerHost(options)
// Comments are copied without being parsed.
host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone
const program = ts.createProgram(entries, { ...options, ...overrides }, host)

const sources = new Set(entries)
for (const source of sources) {
  const { emitSkipped, diagnostics } = program.emit(program.getSourceFile(source), (path, text) => {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text)
    for (const { fileName } of ts.preProcessFile(text).importedFiles) {
      if (/^\..*\.ts$/.test(fileName)) sources.add(join(dirname(source), fileName))
    }
  })
  if (emitSkipped) throw new Error(ts.formatDiagnostics(diagnostics, host))
}

cpSync('src/gen', 'dist/types/gen', { recursive: true, filter: (path) => !path.endsWith('.js') })
writeFileSync('dist/types/package.json', '{ "type": "commonjs" }\n')
for (const entry of entries) {
  const name = relative('src', entry).replace(/\.ts$/, '')
  mkdirSync(dirname(`dist/${name}`), { recursive: true })
  for (const extension of ['d.ts', 'd.cts'])
    writeFileSync(`dist/${name}.${extension}`, `export * from '../types/${name}.js'\n`)
}
