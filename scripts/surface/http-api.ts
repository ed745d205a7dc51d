/** The routes, parameters, headers, media types, JSON members and statuses of the HTTP API. */
import { ERROR_TABLE } from '../../src/base/errors.ts'
import { openApiDocument } from '../../src/server/services/http/openapi.ts'
import { ROUTES } from '../../src/server/services/http/routes.ts'

interface Schema {
  readonly $ref?: string
  readonly type?: string
  readonly const?: string
  readonly enum?: readonly string[]
  readonly items?: Schema
  readonly anyOf?: readonly Schema[]
  readonly oneOf?: readonly Schema[]
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
}

type Content = Readonly<Record<string, { readonly schema: Schema }>>

interface Operation {
  readonly operationId: string
  readonly parameters: readonly { name: string; in: string; required?: boolean; schema: Schema }[]
  readonly requestBody?: { readonly content: Content }
  readonly responses: { readonly 200: { readonly headers: object; readonly content: Content } }
}

interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> }
}

export function httpApi(): string[] {
  const { paths, components } = openApiDocument(ROUTES) as Document
  return [
    ...Object.entries(paths).flatMap(([path, methods]) =>
      Object.entries(methods).flatMap(([method, operation]) => [
        `${operation.operationId}: ${method.toUpperCase()} ${path}`,
        ...entriesOfOperation(operation),
      ]),
    ),
    ...Object.entries(components.schemas).flatMap(([name, schema]) => entriesOf(name, schema)),
    ...Object.entries(ERROR_TABLE).map(([code, { http }]) => `error ${code}: ${http}`),
  ]
}

function entriesOfOperation({
  operationId,
  parameters,
  requestBody,
  responses,
}: Operation): string[] {
  const bodies = (what: string, content: Content = {}): string[] =>
    Object.entries(content).flatMap(([type, { schema }]) => entriesOf(`${what} ${type}`, schema))
  return [
    ...parameters.flatMap(({ name, in: place, required, schema }) =>
      entriesOf(`${place} ${name}${required === true ? '' : '?'}`, schema),
    ),
    ...bodies('takes', requestBody?.content),
    ...bodies('returns', responses[200].content),
    ...Object.keys(responses[200].headers).map((name) => `returns header ${name}`),
  ].map((entry) => `${operationId} ${entry}`)
}

/** One entry for each member and each form that it can have. An optional member ends with `?`. */
function entriesOf(path: string, schema: Schema): string[] {
  const { $ref, type = 'any', items, properties, required = [] } = schema
  const forms = schema.anyOf ?? schema.oneOf
  if (forms !== undefined) {
    return forms.flatMap((form) => {
      const names = constantsOf(form.properties?.['op'] ?? {})
      return names?.flatMap((name) => entriesOf(`${path}(${name})`, form)) ?? entriesOf(path, form)
    })
  }
  if (items !== undefined) return entriesOf(`${path}[]`, items)
  if (properties === undefined) {
    return (constantsOf(schema) ?? [$ref?.split('/').at(-1) ?? type]).map(
      (form) => `${path}: ${form}`,
    )
  }
  return Object.entries(properties)
    .filter(([name]) => name !== 'op')
    .flatMap(([name, member]) =>
      entriesOf(`${path}.${name}${required.includes(name) ? '' : '?'}`, member),
    )
}

function constantsOf(schema: Schema): readonly string[] | undefined {
  return schema.const === undefined ? schema.enum : [schema.const]
}
