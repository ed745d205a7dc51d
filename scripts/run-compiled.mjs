/**
 * `node scripts/run-compiled.mjs test/sim/main.ts …`: runs a TypeScript program of this repository
 * as plain JavaScript. Its imports are transpiled incrementally into .compiled/, file by file. Use
 * it for long-running programs: the tsx loader sets the name of every function object as it is
 * created, which costs the simulator a third of its speed. It does not check types; `npm run check`
 * does.
 */
import {
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

const ROOT = resolve(import.meta.dirname, '..')
const COMPILED = join(ROOT, '.compiled')
const RELATIVE_IMPORT = /^(?:import|export) [^;]*?['"](\.{1,2}\/[^'"]+)['"]/gm

/** The path of a source file's compiled output. */
function outputPathOf(source) {
  return join(COMPILED, relative(ROOT, source)).replace(/\.ts$/, '.js')
}

/** Resolves an import to its source file. Generated code is already JavaScript. */
function sourceOf(importer, name) {
  const path = resolve(dirname(importer), name)
  const typed = path.replace(/\.js$/, '.ts')
  return existsSync(path) ? path : typed
}

let transpile

async function compilerOf() {
  const { default: typescript } = await import('typescript')
  const { options } = typescript.parseJsonConfigFileContent(
    typescript.readConfigFile(join(ROOT, 'tsconfig.json'), typescript.sys.readFile).config,
    { ...typescript.sys, readDirectory: () => [] },
    ROOT,
  )
  const shared = {
    ...options,
    module: typescript.ModuleKind.ESNext,
    sourceMap: false,
    inlineSourceMap: true,
  }
  return (source, fileName) => {
    // Makes stack traces refer to the source files.
    const compilerOptions = { ...shared, sourceRoot: pathToFileURL(dirname(fileName)).href }
    return typescript.transpileModule(source, { compilerOptions, fileName }).outputText
  }
}

/** Returns the compiled code, and recompiles it if the source has changed. */
async function compiled(source) {
  const outputPath = outputPathOf(source)
  const { mtime } = statSync(source)
  if (existsSync(outputPath) && statSync(outputPath).mtime.getTime() === mtime.getTime())
    return readFileSync(outputPath, 'utf8')
  const text = readFileSync(source, 'utf8')
  if (source.endsWith('.ts')) transpile ??= await compilerOf()
  const output = source.endsWith('.ts') ? transpile(text, source) : text
  mkdirSync(dirname(outputPath), { recursive: true })
  // Write atomically, because another process may be compiling or reading the same file.
  const temporaryPath = `${outputPath}.${process.pid}`
  writeFileSync(temporaryPath, output)
  utimesSync(temporaryPath, mtime, mtime)
  renameSync(temporaryPath, outputPath)
  return output
}

async function compileAll(entry) {
  const known = new Set([entry])
  for (const source of known) {
    for (const [, name] of (await compiled(source)).matchAll(RELATIVE_IMPORT)) {
      known.add(sourceOf(source, name))
    }
  }
}

const [, , program, ...args] = process.argv
const entry = resolve(program)
await compileAll(entry)
process.setSourceMapsEnabled(true)
process.argv.splice(1, Infinity, outputPathOf(entry), ...args)
await import(pathToFileURL(outputPathOf(entry)).href)
