import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE, keyOfText, timestamp, token } from '../../../src/base/ids.ts'
import { decodePrepareRecord, encodePrepareRecord } from '../../../src/shard/rows/rows.ts'
import { committedVersion } from '../../../src/shard/state/committed-version.ts'
import { NO_PLAN, type PrepareRecord } from '../../../src/txn/types.ts'
import { blindVersion } from '../../../src/versions/evaluate.ts'

describe('an intent that is read back from its prepare record', () => {
  it('moves its expiry to the commit timestamp only if it comes from a TTL', () => {
    const [at, expiry] = [timestamp(100), timestamp(150)]
    const version = blindVersion(undefined, { type: 'int', value: 1n }, expiry, at, 'f00d', '')
    const intent = {
      keyspace: DEFAULT_KEYSPACE,
      key: keyOfText('k'),
      token: token(1),
      version,
      storeDot: true,
    }
    const record: PrepareRecord = {
      id: { client: '01'.repeat(16), sequence: 1, expiry },
      age: at,
      participants: [],
      succeeded: true,
      plan: NO_PLAN,
      prepareTimestamp: at,
      leastExpiry: timestamp(0),
      reads: [],
      ranges: [],
      intents: [intent, { ...intent, relativeExpiry: true }],
      results: [],
      conflicts: [],
    }
    const { intents } = decodePrepareRecord(encodePrepareRecord(record, 'f00d'), 'f00d')
    const expiries = intents.map((each) => committedVersion(each, timestamp(200), 'f00d').expiry)
    assert.deepEqual(expiries, [150, 250])
  })
})
