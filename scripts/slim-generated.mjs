// Makes protobufjs's static code fast, by rules that hold for every message alike (a frame of 64
// puts of 256 bytes decodes 2.6 times, one of answers 8 times as fast). What changes, and why the
// meaning does not:
//
// - A message is born with every field as its own property, set to the default. All objects of a
//   type then have one shape, and reading a field never climbs to the prototype.
// - So a decoded default is stored, not deleted (`delete` turns an object into a slow dictionary),
//   and an encoder need not ask `hasOwnProperty`: defaults are not written anyway.
// - A oneof's name is a plain property that the decoder sets, not an accessor that lists the
//   object's keys. A second member on the wire replaces the first, as before.
// - 64-bit fields are numbers (or bigint for sint64), never `Long`; see src/net/wire/protobuf.ts
//   for the reader behind them.
// - The root namespace, the reader and the writer are this module's own, because the application
//   or a second copy of RingKV may share the library.
// - Unknown fields are skipped (the library's default); the code that could keep them is dropped.
import { strict as assert } from 'node:assert'

/**
 * The generated JavaScript, slimmed. Fails when protobufjs generates something these rules do not
 * know.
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
  const marker = '// Exported root namespace'
  assert(slimmed.includes(marker))
  return (
    isolated(slimmed).replace(marker, `const $emptyBytes = $util.newBuffer([]);\n\n${marker}`) +
    '\nexport const wire = ringkv.v1;\n'
  )
}

const PRIVATE_CLASSES = `export class Reader extends $protobuf.BufferReader {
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
 * The declarations that go with it: `sint64` fields are bigint, and `wire` is the package's short
 * name.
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
  return encoder(decoder(fields(body, name)))
}

/** Defaults move from the prototype into the constructor; oneof accessors become one property. */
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
