/**
 * Generates the reference pages in docs/reference/ and the tables of docs/tables.ts from the code.
 * With `--check`, writes nothing and fails if a page is out of date. A missing description fails in
 * both modes.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { openApiDocument } from '../src/server/services/http/openapi.ts'
import { ROUTES } from '../src/server/services/http/routes.ts'
import { cliPage } from './docs/cli.ts'
import { configurationPage } from './docs/configuration.ts'
import { Declarations } from './docs/declarations.ts'
import { dependenciesPage } from './docs/dependencies.ts'
import { errorsPage } from './docs/errors.ts'
import { PageBuilder } from './docs/markdown.ts'
import { metricsPage } from './docs/metrics.ts'
import { sdkPage } from './docs/sdk.ts'
import { TABLES, withTables } from './docs/tables.ts'

const isCheck = process.argv.includes('--check')
const declarations = new Declarations()

const PAGES: Readonly<Record<string, (page: PageBuilder) => void | Promise<void>>> = {
  sdk: (page) => sdkPage(page, declarations),
  cli: cliPage,
  configuration: (page) => configurationPage(page, declarations),
  errors: errorsPage,
  metrics: metricsPage,
  dependencies: dependenciesPage,
}

for (const [name, build] of Object.entries(PAGES)) {
  const path = `docs/reference/${name}.md`
  const page = new PageBuilder()
  await build(page)
  if (page.problems.length > 0) page.problems.forEach((problem) => fail(`${path}: ${problem}`))
  else write(path, page.text())
}
write('docs/reference/openapi.json', `${JSON.stringify(openApiDocument(ROUTES), null, 2)}\n`)
for (const path of Object.keys(TABLES))
  write(path, await withTables(path, readFileSync(path, 'utf8')))

function write(path: string, text: string): void {
  if (!isCheck) writeFileSync(path, text)
  else if (!existsSync(path) || readFileSync(path, 'utf8') !== text) {
    fail(`${path} is out of date: run npm run generate`)
  }
}

function fail(message: string): void {
  console.error(message)
  process.exitCode = 1
}
