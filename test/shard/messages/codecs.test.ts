import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { MalformedBytes } from '../../../src/base/bytes.ts'
import { FatalError } from '../../../src/base/errors.ts'
import { keyOfText, segment, timestamp } from '../../../src/base/ids.ts'
import {
  decodeBatch,
  decodeCommand,
  encodeBatch,
  encodeCommand,
} from '../../../src/shard/entries/command-codec.ts'
import type { Batch } from '../../../src/shard/messages/command.ts'
import {
  decodeCommandReply,
  decodeReadReply,
  encodeCommandReply,
  encodeReadReply,
} from '../../../src/shard/messages/reply-codec.ts'
import { decodeRead, encodeRead } from '../../../src/shard/messages/request-codec.ts'
import { decodeConflict, encodeConflict } from '../../../src/shard/rows/conflict-codec.ts'
import { conflictKey } from '../../../src/shard/rows/keys.ts'
import { KEYSPACE, SHARD } from '../replica.ts'
import { aBatch, aCommand, aLoggedConflict, aRead, aReadReply, aReply } from '../arbitraries.ts'
import { runs } from '../../properties.ts'

const encodeWholeBatch = ({ commands, ...header }: Batch): Buffer =>
  encodeBatch(header, commands.map(encodeCommand))

/**
 * Corruption can make an entry look as if a newer release wrote it. In production, the log's
 * checksums rule that out.
 */
const decodeOwnBatch = (bytes: Uint8Array): Batch => {
  try {
    return decodeBatch(bytes)
  } catch (error) {
    throw error instanceof FatalError ? new MalformedBytes(error.message) : error
  }
}

/**
 * Checks one codec: values round-trip, and truncated, altered or extended bytes are rejected
 * cleanly.
 */
function checkCodec<T>(
  name: string,
  arbitrary: fc.Arbitrary<T>,
  encode: (value: T) => Buffer,
  decode: (bytes: Uint8Array) => T,
): void {
  const onlyMalformed = (bytes: Uint8Array): void => {
    try {
      decode(bytes)
    } catch (error) {
      assert(error instanceof MalformedBytes, String(error))
    }
  }
  describe(name, () => {
    it('reads back what was written', async () => {
      await fc.assert(
        fc.property(arbitrary, (value) => {
          assert.deepEqual(decode(encode(value)), value)
        }),
      )
    })

    it('rejects every proper prefix, and a trailing byte', async () => {
      await fc.assert(
        fc.property(arbitrary, fc.nat(), (value, cut) => {
          const bytes = encode(value)
          assert.throws(() => decode(bytes.subarray(0, cut % bytes.length)), MalformedBytes)
          assert.throws(() => decode(Buffer.concat([bytes, Buffer.alloc(1)])), MalformedBytes)
        }),
      )
    })

    it('throws only MalformedBytes on corrupt bytes', async () => {
      await fc.assert(
        fc.property(arbitrary, fc.nat(), fc.nat(255), (value, at, byte) => {
          const bytes = Buffer.from(encode(value))
          bytes[at % bytes.length] = byte
          onlyMalformed(bytes)
        }),
        runs(500),
      )
    })

    it('throws only MalformedBytes on random bytes', async () => {
      await fc.assert(fc.property(fc.uint8Array({ maxLength: 80 }), onlyMalformed), runs(500))
    })
  })
}

const CONFLICT = { at: timestamp(5), keyspace: KEYSPACE, key: keyOfText('k') }
const CONFLICT_KEY = conflictKey(segment(1), SHARD, CONFLICT.at, CONFLICT.keyspace, CONFLICT.key)

describe('shard codecs', () => {
  checkCodec('command', aCommand, encodeCommand, decodeCommand)
  checkCodec('batch', aBatch, encodeWholeBatch, decodeOwnBatch)
  checkCodec('read', aRead, encodeRead, decodeRead)
  checkCodec('command reply', aReply, encodeCommandReply, decodeCommandReply)
  checkCodec('read reply', aReadReply, encodeReadReply, decodeReadReply)

  checkCodec(
    'conflict',
    aLoggedConflict.map((conflict) => ({ ...conflict, ...CONFLICT })),
    encodeConflict,
    (bytes) => decodeConflict(CONFLICT_KEY, Buffer.from(bytes)),
  )

  it('a batch contains its commands exactly as the gateway encoded them', async () => {
    await fc.assert(
      fc.property(aBatch, (batch) => {
        const bytes = encodeWholeBatch(batch)
        for (const command of batch.commands) assert(bytes.includes(encodeCommand(command)))
      }),
    )
  })
})
