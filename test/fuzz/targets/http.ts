/** Texts in the requests of the HTTP API. */
import * as fc from 'fast-check'
import { decodeBase64 } from '../../../src/versions/json/notation.ts'
import { samplesOf, type Target } from '../target.ts'

export const HTTP_TARGETS: readonly Target[] = [
  {
    name: decodeBase64.name,
    covers: [decodeBase64],
    form: 'text',
    sample: samplesOf(fc.base64String({ minLength: 4 }), (text) => Buffer.from(text)),
    decode: (bytes) => decodeBase64(bytes.toString()),
  },
]
