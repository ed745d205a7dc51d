/**
 * Checks backward compatibility of the public API. test/surface/ records one line for each entry
 * that later releases must keep.
 *
 *   --check   fail if a recorded entry was removed or changed, or a new one is not recorded
 *   (none)    record new entries; a removed entry still fails
 *
 * For a compatible change, edit the recorded entry by hand. A wider parameter or option type is not
 * one by itself, because wrappers and fakes read those types: add such uses of the former type to
 * test/surface/programs/ first.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { httpApi } from './surface/http-api.ts'
import { covers, jsonShapes } from './surface/json-shapes.ts'
import { codes, commands, configuration, metrics, routes } from './surface/programs.ts'
import { sdkDeclarations } from './surface/sdk.ts'
import { sourceProgram } from './surface/source-program.ts'

const FOLDER = 'test/surface'
const DESCRIPTORS = 'proto/descriptors.binpb'
const isCheck = process.argv.includes('--check')

const program = sourceProgram()
compare('sdk', sdkDeclarations(program))
compare('json-output', jsonShapes(program), covers)
compare('commands', await commands())
compare('codes', codes())
compare('configuration', configuration())
compare('metrics', await metrics())
compare('routes', routes())
compare('http-api', httpApi())
compareProto()

function compare(
  name: string,
  entries: readonly string[],
  isCompatible?: (current: string, recorded: string) => boolean,
): void {
  const file = `${FOLDER}/${name}.txt`
  const current = new Set(entries)
  const recorded = existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\n') : []
  const removed = recorded.filter((old) => {
    return !current.has(old) && !entries.some((entry) => isCompatible?.(entry, old))
  })
  for (const entry of removed) fail(`${file}: removed or changed: ${entry}`)
  if (removed.length === 0) record(file, Buffer.from(`${[...current].sort().join('\n')}\n`))
}

/** Uses buf to detect breaking changes to the proto files. */
function compareProto(): void {
  const file = `${FOLDER}/proto.binpb`
  const rules = JSON.stringify({ version: 'v2', breaking: { use: ['FILE'] } })
  const args = ['breaking', DESCRIPTORS, '--against', file, '--config', rules]
  const { status } = spawnSync('node_modules/.bin/buf', args, { stdio: 'inherit' })
  if (status === 0) record(file, readFileSync(DESCRIPTORS))
  else fail(`${file}: a proto field or method was removed or changed`)
}

function record(file: string, content: Buffer): void {
  if (!isCheck) writeFileSync(file, content)
  else if (!existsSync(file) || !content.equals(readFileSync(file))) {
    fail(`${file} lacks new entries: run npm run generate`)
  }
}

function fail(message: string): void {
  process.stderr.write(`${message}\n`)
  process.exitCode = 1
}
