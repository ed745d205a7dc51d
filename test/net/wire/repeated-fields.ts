/** Builds requests in which one repeated field has very many empty elements. */
import { MESSAGES } from '../../../src/gen/schema.js'
import { WireWriter } from '../../../src/net/wire/protobuf.ts'

/** A length-delimited field. */
export function field(number: number, content: Uint8Array): Buffer {
  return Buffer.from(
    new WireWriter()
      .uint32((number << 3) | 2)
      .bytes(content)
      .finish(),
  )
}

export function times(count: number, bytes: Buffer): Buffer {
  return Buffer.alloc(count * bytes.length, bytes)
}

/** One message for each repeated field of the type, at any depth, with the path of that field. */
export function* withManyElements(type: string, count: number): Generator<[string, Buffer]> {
  for (const [number, name, , kind, isRepeated] of MESSAGES[type]!) {
    const isDelimited = /^(message|string|bytes)/.test(kind)
    if (isRepeated && isDelimited) yield [name, times(count, field(number, Buffer.alloc(0)))]
    else if (isRepeated) yield [name, field(number, Buffer.alloc(count))]
    if (!kind.startsWith('message ')) continue
    for (const [path, inner] of withManyElements(kind.slice('message '.length), count))
      yield [`${name}.${path}`, field(number, inner)]
  }
}
