// Generates the schema for request validation from the proto files: the fields of every message
// that a node may be sent, and the values of every enum in them. New requests and enums are
// therefore validated automatically.
import protobuf from 'protobufjs'

const SERVICES = ['Kv', 'Admin', 'Raft', 'Internal'].map((name) => `ringkv.v1.${name}`)
/** The messages that are decoded from the frames of request streams. */
const STREAMED = ['ringkv.v1.Request', 'ringkv.v1.ForwardFrame', 'ringkv.v1.RaftFrame']

export const SCHEMA_TYPES = `/** Number, name in the proto file, name in the generated code, type (a scalar's, "enum X" or "message X"), and whether it is repeated. */
export type SchemaField = readonly [number, string, string, string, true?]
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
      if (field.map && field.type !== 'string')
        throw new Error(`${type.name}.${name}: only maps of strings are checked`)
      // On the wire, a map is a repeated field of length-delimited entries.
      let kind = field.map ? 'bytes' : field.type
      if (resolvedType instanceof protobuf.Enum) {
        kind = `enum ${nameOf(resolvedType)}`
        enums[nameOf(resolvedType)] = resolvedType.values
      } else if (resolvedType !== null) kind = `message ${nameOf(resolvedType)}`
      const repeated = field.repeated || field.map ? [true] : []
      fields.push([id, name, protobuf.util.camelCase(name), kind, ...repeated])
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
  for (const name of STREAMED) visit(root.lookupType(name))
  const text = (value) => JSON.stringify(value, null, 1).replace(/\n {2,}/g, ' ')
  return [
    `export const MESSAGES = ${text(messages)}`,
    `export const ENUMS = ${text(enums)}`,
    `export const REQUESTS = ${text(requests)}`,
    '',
  ].join('\n\n')
}
