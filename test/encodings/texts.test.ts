/** The text forms of documents, keys and bytes. */
import * as fc from 'fast-check'
import { quoted } from '../../src/base/printable.ts'
import { decodeText } from '../../src/base/text-encoding.ts'
import { fromJson, toJson } from '../../src/client/api/offline/offline-json.ts'
import { dataOf, documentText, stringifyExactly } from '../../src/client/wire/documents.ts'
import { decodeToken, encodeToken } from '../../src/security/invitation.ts'
import { fieldValueOf } from '../../src/syntax/field-values.ts'
import { keyOfArgument, nameOfKey } from '../../src/syntax/key-names.ts'
import { parseBytes, parseCount } from '../../src/syntax/units.ts'
import { parseJson } from '../../src/versions/json/canonicalize.ts'
import { decodeBase64 } from '../../src/versions/json/notation.ts'
import { formatPatch, parsePatch } from '../../src/versions/json/patch-steps.ts'
import { fromUtf8, pathOf, pointerOf } from '../../src/versions/json/text.ts'
import {
  anyBytes,
  anyInt64,
  anyJson,
  anyKey,
  anyText,
  anyUint53,
  few,
  maybe,
  plain,
} from '../domain.ts'
import { arbitraryValue } from '../versions/support.ts'
import { roundTrips } from './round-trip.ts'

const textOf = (data: unknown): string => documentText(data, String)
const madeOf = (...units: string[]) => fc.string({ unit: fc.constantFrom(...units) })

describe('writing and reading text', () => {
  roundTrips(
    'a stored document',
    anyJson,
    (data) => dataOf(fromUtf8(parseJson(textOf(data)).value)),
    500,
  )
  roundTrips(
    'a printed value as a bound',
    anyJson,
    (data) => fieldValueOf(stringifyExactly(data)),
    500,
  )
  roundTrips('quoted text', anyText, (text) => JSON.parse(quoted(text)))

  const paths = few(fc.oneof(anyText, madeOf('~', '/', '0', '1')))
  roundTrips('the steps of a JSON Pointer', paths, (path) => pathOf(pointerOf(path)))

  const steps = plain({
    op: fc.constantFrom('add', 'replace', 'test'),
    path: paths.map(pointerOf),
    value: anyJson,
  })
  roundTrips('a JSON Patch', fc.tuple(steps, steps), (patch) =>
    dataOf(formatPatch(parsePatch(textOf(patch)))),
  )

  const keys = few(fc.oneof(anyBytes, anyText, madeOf('\\', 'x', '5c', '\\x', '\0')))
  roundTrips(
    'a printed key as an argument',
    keys.map((parts) => Buffer.concat(parts.map((part) => Buffer.from(part)))),
    (key) => Buffer.from(keyOfArgument(nameOfKey(key))),
  )

  for (const form of ['base64', 'base64url'] as const)
    roundTrips(`bytes in ${form}`, anyBytes, (bytes) => decodeBase64(bytes.toString(form)))
  roundTrips('a text file', anyText, (text) => decodeText(Buffer.from(`\ufeff${text}`), 'it'))

  roundTrips('a count', anyUint53, (count) => parseCount(String(count), '--limit', 0))
  roundTrips('a size', anyUint53, (bytes) => parseBytes(String(bytes)))
  roundTrips(
    'the secret of a join token',
    fc.uint8Array({ minLength: 32, maxLength: 32 }),
    (secret) => decodeToken(encodeToken(Buffer.from(secret))),
  )

  const aDocument = anyJson.map((data) => parseJson(textOf(data)))
  const aValue = fc.oneof(arbitraryValue, aDocument)
  const date = anyUint53.map((micros) => Math.max(1, micros))
  const id = { writer: fc.constant('0f'.repeat(16)), sequence: date, date, since: anyUint53 }
  const aPut = (value) => plain({ op: fc.constant('put'), value, expiry: anyUint53, ...id })
  const aDelete = plain({ op: fc.constant('delete'), ...id })
  const aLog = fc.oneof(
    fc.tuple(aPut(aValue)),
    fc.tuple(aDelete, plain({ op: fc.constant('increment'), by: anyInt64, ...id })),
    fc.tuple(aPut(aDocument), plain({ op: fc.constant('mergePatch'), patch: aDocument, ...id })),
  )
  const anOfflineKey = plain({
    keyspace: anyText.map((text) => `k${text}`),
    key: anyKey,
    base: plain({
      timestamp: anyUint53,
      value: maybe(aValue),
      context: anyBytes,
      expiry: anyUint53,
      ownAt: anyUint53,
      createdBy: anyUint53,
    }),
    log: aLog,
    options: plain({ onConflict: maybe(fc.constant('lww')) }),
  })
  roundTrips(
    'an offline session',
    plain({
      actor: anyText.map((text) => `a${text}`),
      keyspace: anyText,
      clock: plain({ reading: anyUint53, wall: anyUint53, last: anyUint53 }),
      keys: fc.tuple(anOfflineKey),
    }),
    (state) => {
      const { keys, ...rest } = fromJson(toJson(state))
      const stored = keys.map((key) => ({ ...key }))
      for (const key of stored)
        for (const derived of ['local', 'inDoubt']) Reflect.deleteProperty(key, derived)
      return { ...rest, keys: stored }
    },
  )
})
