/**
 * Wire encoding of cluster view deltas: versioned JSON, like placement commands, for ease of
 * debugging.
 */
import { MalformedBytes } from '../../base/bytes.ts'
import { parseRecord } from '../../base/parse-record.ts'
import { requireVersion } from '../commands/command.ts'
import { deltaProblem } from './delta-check.ts'
import type { MapDelta } from './cluster-view.ts'

const DELTA_VERSION = 3

export function encodeDelta(delta: MapDelta): Buffer {
  return Buffer.from(JSON.stringify({ version: DELTA_VERSION, delta }), 'utf8')
}

/**
 * @throws FatalError `format-unsupported` if the delta has another format version
 * @throws MalformedBytes if the bytes were not written by `encodeDelta`
 */
export function decodeDelta(bytes: Uint8Array): MapDelta {
  const { version, delta } = parseRecord(bytes, 'placement delta')
  requireVersion('placement delta', version, DELTA_VERSION)
  const problem = deltaProblem(delta)
  if (problem !== undefined) throw new MalformedBytes(`placement delta: ${problem}`)
  // JSON omits undefined fields, and absent fields read as undefined, so the cast is sound.
  return delta as MapDelta
}
