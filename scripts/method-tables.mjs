// Generates a table of each gRPC service's methods, with their message classes.

/** Returns the source text of the generated module, and of its type declarations. */
export function methodTables(root) {
  const services = root.lookup('ringkv.v1').nestedArray.filter(({ methods }) => methods)
  const moduleOf = (assign, prefix) => {
    const tables = services.map(({ name, methodsArray }) => {
      const rows = methodsArray.map((method) => {
        const fields = [
          `path: "/ringkv.v1.${name}/${method.name}"`,
          `request: ${prefix}wire.${method.resolvedRequestType.name}`,
          `response: ${prefix}wire.${method.resolvedResponseType.name}`,
          `requestStream: ${method.requestStream === true}`,
          `responseStream: ${method.responseStream === true}`,
        ]
        return `  ${method.name}: { ${fields.join(', ')} },\n`
      })
      return `export const ${name}${assign} {\n${rows.join('')}}\n`
    })
    return ["import { wire } from './ringkv.js'\n", ...tables].join('\n')
  }
  return { code: moduleOf(' =', ''), types: moduleOf(':', 'typeof ') }
}
