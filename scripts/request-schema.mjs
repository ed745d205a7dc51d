// Generates the schema for request validation from the proto files: the fields of every message
// that a client may send, and the values of every enum in them. New requests and enums are
// therefore validated automatically.
import protobuf from 'protobufjs'

/** The services that clients call. */
const SERVICES = ['ringkv.v1.Kv', 'ringkv.v1.Admin']
/** The request message of a session's frames. */
const SESSION_REQUEST = 'ringkv.v1.Request'

export const SCHEMA_TYPES = `/** Number, name in the proto file, name in the generated code, type: a scalar's, "enum X" or "message X". */
export type SchemaField = readonly [number, string, string, string]
export const MESSAGES: Readonly<Record<string, readonly SchemaField[]>>
export const ENUMS: Readonly<Record<string, Readonly<Record<string, number>>>>
/** Request types of unary methods and streams, by path. */
export const REQUESTS: Readonly<Record<string, string>>
`

/** Returns the source text of the generated module. */
export function schemaModule(root) {
  const messages = {}
  const enums = {}
  const nameOf = ({ fullName }) => fullName.replace('.ringkv.v1.', '')
  const visit = (type) => {
    if (messages[nameOf(type)]) return
    const fields = (messages[nameOf(type)] = [])
    for (const field of type.fieldsArray) {
      const { id, name, resolvedType } = field
      if (field.map) throw new Error(`${type.name}.${name}: a map in a request is not checked`)
      let kind = field.type
      if (resolvedType instanceof protobuf.Enum) {
        kind = `enum ${nameOf(resolvedType)}`
        enums[nameOf(resolvedType)] = resolvedType.values
      } else if (resolvedType !== null) kind = `message ${nameOf(resolvedType)}`
      fields.push([id, name, protobuf.util.camelCase(name), kind])
      if (resolvedType instanceof protobuf.Type) visit(resolvedType)
    }
  }
  const requests = {}
  for (const name of SERVICES) {
    for (const method of root.lookupService(name).methodsArray) {
      if (method.requestStream) continue
      requests[`/${name}/${method.name}`] = nameOf(method.resolvedRequestType)
      visit(method.resolvedRequestType)
    }
  }
  visit(root.lookupType(SESSION_REQUEST))
  const text = (value) => JSON.stringify(value, null, 1).replace(/\n {2,}/g, ' ')
  return [
    `export const MESSAGES = ${text(messages)}`,
    `export const ENUMS = ${text(enums)}`,
    `export const REQUESTS = ${text(requests)}`,
    '',
  ].join('\n\n')
}
