// Optimizes the static code that protobufjs generates, with rewrites that apply to every message
// and preserve its meaning:
//
// - The constructor sets every field to its default as an own property. All objects of a type then
//   share one hidden class, and reading a field never walks the prototype chain.
// - A decoded default is therefore stored, not deleted (`delete` turns an object into a slow
//   dictionary). Encoders skip `hasOwnProperty`, since defaults are not written anyway.
// - A oneof's name is a plain property that the decoder sets, not an accessor that enumerates the
//   object's keys. A second member on the wire still replaces the first.
// - 64-bit fields are numbers (bigint for sint64), never `Long`; see src/net/wire/protobuf.ts for
//   the reader.
// - The root namespace, the reader and the writer are private to the module, because the
//   application or a second copy of RingKV may share the library.
// - Unknown fields are skipped (the library's default), and the code to retain them is removed.
// - The elements of a list pass a hook of the reader, and may write themselves, so that a node
//   needs no object for each; see src/net/wire/scalar-run.ts.
import { strict as assert } from 'node:assert'

/**
 * Optimizes the generated JavaScript. Fails if protobufjs generates code that the rewrites do not
 * cover.
 */
export function slim(source) {
  const code = source
    .replace(/^ *\/\*\*[\s\S]*?\*\/\n/gm, '')
    .replace(/\$util\.Long \? \$util\.Long\.from(?:Bits|Number)\([^)]*\) : /g, '')
    .replace(/\n{3,}/g, '\n\n')
  const slimmed = code.replace(
    /^( +)const (\w+) = function \(properties\) \{[\s\S]*?^\1return \2;$/gm,
    (body, _indent, name) => slimMessage(body, name),
  )
  for (const leftover of ['hasOwnProperty.call(message', 'delete message', '$unknowns', '.Long']) {
    assert(!slimmed.includes(leftover), `generated code still contains ${leftover}`)
  }
  for (const hook of ['reader.readElement(', '.writeRun(']) assert(slimmed.includes(hook))
  const marker = '// Exported root namespace'
  assert(slimmed.includes(marker))
  return (
    isolated(slimmed).replace(marker, `const $emptyBytes = $util.newBuffer([]);\n\n${marker}`) +
    '\nexport const wire = ringkv.v1;\n'
  )
}

const PRIVATE_CLASSES = `export class Reader extends $protobuf.BufferReader {
    readElement = undefined;

    static create(bytes) {
        return new Reader(Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
    }
}

export class Writer extends $protobuf.BufferWriter {
    static create() {
        return new Writer();
    }
}

const $Reader = Reader, $Writer = Writer,`

const PRIVATE_CLASS_TYPES = `
/** The reader and the writer of these messages. */
export class Reader extends $protobuf.BufferReader {
    readElement: ((reader: Reader, elements: ringkv.v1.Scalar.$Properties[]) => void) | undefined;
    static create(bytes: Uint8Array): Reader;
}
export class Writer extends $protobuf.BufferWriter {}
`

function isolated(code) {
  const replacements = [
    ['const $Reader = $protobuf.Reader, $Writer = $protobuf.Writer,', PRIVATE_CLASSES],
    ['$protobuf.roots["default"] || ($protobuf.roots["default"] = {})', '{}'],
    ['$Reader.recursionLimit', '$util.recursionLimit'],
  ]
  return replacements.reduce((text, [shared, own]) => {
    assert(text.includes(shared), `generated code no longer contains ${shared}`)
    return text.replaceAll(shared, () => own)
  }, code)
}

/**
 * Adjusts the type declarations: `sint64` fields are bigint, and `wire` is an alias of the package.
 */
export function slimTypes(source) {
  const sint64Fields = /(\b(?:int|by)\??: )\(?number\|null\)?/g
  return (
    source
      .replace(sint64Fields, '$1(bigint|null)')
      .replace(/\bint: number;/g, 'int: bigint;')
      .replace(/\bby: number;/g, 'by: bigint;')
      .replace('import Long = require("long");\n', '')
      .replace(/^ +\/\*\* Unknown fields preserved[^\n]*\n +\$unknowns\?: Uint8Array\[\];\n+/gm, '')
      .replace(/ *\$unknowns\?: Uint8Array\[\];\n?/g, '') +
    PRIVATE_CLASS_TYPES +
    '\n/** The messages of package ringkv.v1. */\nexport import wire = ringkv.v1;\n'
  )
}

function slimMessage(body, name) {
  return listElements(encoder(decoder(fields(body, name))))
}

function listElements(body) {
  return body
    .replace(
      /(message\.\w+)\.push\(\$root\.ringkv\.v1\.Scalar\.decode\(/g,
      'if (reader.readElement) reader.readElement(reader, $1); else $&',
    )
    .replace(
      /\$root\.ringkv\.v1\.Scalar\.encode\((message\.\w+\[i\]), writer\.(uint32\([^)]*?(\d+)\))/g,
      'if ($1.writeRun) $1.writeRun(writer, $3); else $&',
    )
}

/**
 * Moves defaults from the prototype into the constructor, and replaces oneof accessors with a
 * property.
 */
function fields(body, name) {
  const defaults = []
  const withoutDefaults = body
    .replace(new RegExp(`^ +${name}\\.prototype\\.(\\w+) = (.*);\\n+`, 'gm'), (_, field, value) => {
      defaults.push([field, value.replace('$util.newBuffer([])', '$emptyBytes')])
      return ''
    })
    .replace(/^ +\/\/ OneOf field names.*\n(?: +let \$oneOfFields;\n+)?/gm, '')
    .replace(
      new RegExp(
        `^ +\\$Object\\.defineProperty\\(${name}\\.prototype, "(\\w+)", \\{[\\s\\S]*?\\}\\);\\n+`,
        'gm',
      ),
      (_, oneof) => {
        defaults.push([oneof, '$undefined'])
        return ''
      },
    )
    .replace(/^ +this\.\w+ = (?:\[\]|\{\});\n/gm, '')
  const lines = defaults.map(([field, value]) => `                this.${field} = ${value};\n`)
  return withoutDefaults.replace(/(= function \(properties\) \{\n)/, `$1${lines.join('')}`)
}

function decoder(body) {
  return body
    .replace(
      /if \(.*\(?value = (reader\.\w+\(\)).*\)\n +message\.(\w+) = value;\n +else\n +delete message\.\2;/g,
      'message.$2 = $1;',
    )
    .replace(/^ +let start = reader\.pos;\n/gm, '')
    .replace(/^( +)if \(!reader\.discardUnknown\) \{\n[\s\S]*?^\1\}\n/gm, '')
    .replace(
      /^( +)message\.(\w+) = "(\w+)";\n( +)continue;/gm,
      (_, indent, oneof, member) =>
        `${indent}if (message.${oneof} !== "${member}") {\n` +
        `${indent}    if (message.${oneof} !== $undefined)\n` +
        `${indent}        message[message.${oneof}] = null;\n` +
        `${indent}    message.${oneof} = "${member}";\n` +
        `${indent}}\n${indent}continue;`,
    )
}

function encoder(body) {
  return body
    .replace(/\$Object\.hasOwnProperty\.call\(message, "\w+"\) && /g, '')
    .replace(/ && \$Object\.hasOwnProperty\.call\(message, "\w+"\)/g, '')
    .replace(/\(typeof (message\.\w+) === "object" \? [^:]* : (\1 !== 0)\)/g, '$2')
    .replace(/^ +if \(message\.\$unknowns[\s\S]*?writer\.raw\(.*\);\n/gm, '')
}
