/** Extracts the public surface of the four programs from their runtime definitions. */
import { readdirSync, readFileSync } from 'node:fs'
import type { Command } from 'commander'
import { z } from 'zod'
import { ERROR_TABLE, FATAL_EXIT_CODES } from '../../src/base/errors.ts'
import { buildProgram as buildDeploy } from '../../src/cli/deploy/program.ts'
import { buildProgram as buildKvbench } from '../../src/cli/kvbench/program.ts'
import * as exit from '../../src/base/exit.ts'
import { buildProgram as buildKvctl } from '../../src/cli/kvctl/program.ts'
import { buildProgram as buildKvd } from '../../src/cli/kvd/program.ts'
import { SETTINGS } from '../../src/config/names.ts'
import { topologySchema } from '../../src/deploy/topology/schema.ts'
import { Metrics } from '../../src/metrics/exporter.ts'
import { DEFAULT_SETTINGS } from '../../src/placement/state/settings.ts'
import { sampleMeasurement } from '../../test/metrics/sample-measurement.ts'

export async function programs(): Promise<Command[]> {
  // The programs are never run, so a stub environment is enough.
  const environment = { variables: {}, write: () => undefined } as never
  return [await buildKvctl(environment, ''), buildKvd(), buildKvbench(), buildDeploy(environment)]
}

export async function commands(): Promise<string[]> {
  return (await programs()).flatMap((program) => entriesOf(program, program.name()))
}

function entriesOf(command: Command, path: string): string[] {
  const operands = command.registeredArguments.map(({ required, variadic }, index) => {
    return `operand ${index + 1}${required ? '' : ' optional'}${variadic ? ' repeated' : ''}`
  })
  const flags = command.options.flatMap(({ short, long, required, mandatory, argChoices }) => {
    const value = `${required ? ' VALUE' : ''}${mandatory ? ' mandatory' : ''}`
    const names = [short, long].flatMap((name) => (name === undefined ? [] : [name + value]))
    return [...names, ...(argChoices ?? []).map((choice) => `${long!} ${choice}`)]
  })
  const aliases = command.aliases().map((alias) => `alias ${alias}`)
  return [
    path,
    ...[...operands, ...flags, ...aliases].map((entry) => `${path}: ${entry}`),
    ...command.commands.flatMap((child) => entriesOf(child, `${path} ${child.name()}`)),
  ]
}

export function codes(): string[] {
  return [
    ...Object.entries(ERROR_TABLE).map(([name, row]) => {
      return `error ${name}: wire ${row.wire}, gRPC ${row.grpc}, retry ${row.retry}, exit ${row.exit}`
    }),
    ...Object.entries(FATAL_EXIT_CODES).map(([name, code]) => `kvd exit ${code}: ${name}`),
    ...Object.entries(exit).flatMap(([name, code]) => {
      return typeof code === 'number' ? [`kvctl exit ${code}: ${name}`] : []
    }),
  ]
}

export function configuration(): string[] {
  const topology = z.toJSONSchema(topologySchema, { io: 'input', unrepresentable: 'any' })
  const sources = readdirSync('src/cli', { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => readFileSync(`src/cli/${file}`, 'utf8'))
  return [
    ...SETTINGS.flatMap(({ key, variable }) => [`node ${key}`, `variable ${variable}`]),
    ...Object.keys(DEFAULT_SETTINGS).map((key) => `cluster ${key}`),
    ...pathsOf(topology).map((path) => `topology ${path}`),
    ...(sources.join().match(/(?<=')RINGKV_[A-Z_]+(?=')/g) ?? []).map((name) => `variable ${name}`),
  ]
}

function pathsOf(schema: unknown): string[] {
  const {
    properties = {},
    items,
    anyOf,
  } = schema as { properties?: object; items?: unknown; anyOf?: unknown[] }
  if (anyOf !== undefined) return anyOf.flatMap(pathsOf)
  if (items !== undefined) return pathsOf(items)
  return Object.entries(properties).flatMap(([key, inner]) => {
    return [key, ...pathsOf(inner).map((path) => `${key}.${path}`)]
  })
}

/** A node's `/metrics` response, with one sample of every labeled RingKV metric. */
export async function metricsExposition(): Promise<string> {
  const all = new Metrics(() => Promise.resolve(sampleMeasurement()))
  const text = await all.text()
  all.close()
  return text
}

/** Metric names, types and labels. `process_*` metrics are omitted: they depend on the system. */
export async function metrics(): Promise<string[]> {
  const text = await metricsExposition()
  const labels = [...text.matchAll(/^(ringkv_\w+)\{(.*)\}/gm)].flatMap(([, metric, pairs]) => {
    return pairs!.match(/\w+(?==")/g)!.map((label) => `${metric!} label ${label}`)
  })
  return [...(text.match(/(?<=^# TYPE )(?!process_).*/gm) ?? []), ...labels]
}

export function routes(): string[] {
  return readFileSync('src/server/process/http.ts', 'utf8').match(/(?<=case ')\/[^']*/g) ?? []
}
