/** Operation ids as text, and the request headers that carry them. */
import type { IncomingHttpHeaders } from 'node:http'
import { invalid } from '../../../base/errors.ts'
import type { wire } from '../../../net/wire/protobuf.ts'

const OPERATION_ID = /^([\da-f]{32})\.(\d{1,16})\.(\d{1,16})$/i

export function operationText({ client, sequence, expiry }: wire.OperationId.$Properties): string {
  return `${Buffer.from(client!).toString('hex')}.${sequence!}.${expiry!}`
}

/** @throws RingKvError INVALID_ARGUMENT */
export function parseOperation(text: string): wire.OperationId.$Properties {
  const [, client, ...numbers] = OPERATION_ID.exec(text) ?? []
  const [sequence, expiry] = numbers.map(Number)
  if (!Number.isSafeInteger(sequence) || !Number.isSafeInteger(expiry)) {
    throw invalid(
      'an operation id is CLIENT.SEQUENCE.EXPIRY: 32 hexadecimal digits, a counter from 1, and a time in microseconds; POST /v1/operations returns one',
    )
  }
  return { client: Buffer.from(client!, 'hex'), sequence: sequence!, expiry: expiry! }
}

/**
 * Null if the request has no operation id; the gateway then generates one.
 * @throws RingKvError INVALID_ARGUMENT
 */
export function writeHeaderOf(headers: IncomingHttpHeaders): wire.WriteHeader.$Properties | null {
  const { 'ringkv-operation': operation, 'ringkv-low-water': mark } = headers
  if (operation === undefined && mark === undefined) return null
  if (operation === undefined) throw invalid('RingKV-Low-Water needs RingKV-Operation')
  const id = parseOperation(String(operation))
  if (mark === undefined) return { id }
  const lowWater = /^\d{1,16}$/.test(String(mark)) ? Number(mark) : Infinity
  if (lowWater <= id.sequence!) return { id, lowWater }
  throw invalid('RingKV-Low-Water must be a whole number, at most the sequence of RingKV-Operation')
}
