/** The value of a receipt (model/receipts.ts). Its version has the timestamp of the commit. */
import { ByteReader, ByteWriter, MalformedBytes } from '../base/bytes.ts'
import type { Value } from './value.ts'
import { OUTCOMES, type WriteOutcome } from './version.ts'

export interface Receipt {
  /** The writer's last edit of the key that is stored. */
  readonly sequence: number
  readonly outcome: WriteOutcome
}

export function receiptValue({ sequence, outcome }: Receipt): Value {
  const value = new ByteWriter(16).varint(sequence).u8(OUTCOMES.indexOf(outcome)).finish()
  return { type: 'bytes', value }
}

/** @throws MalformedBytes if the value is not that of a receipt */
export function readReceipt({ type, value }: Value): Receipt {
  if (type !== 'bytes') throw new MalformedBytes(`a receipt cannot have the type ${type}`)
  const reader = new ByteReader(value)
  const sequence = reader.varint()
  const outcome = OUTCOMES[reader.u8()]
  if (outcome === undefined) throw new MalformedBytes('a receipt has an unknown outcome')
  reader.expectEnd()
  return { sequence, outcome }
}
