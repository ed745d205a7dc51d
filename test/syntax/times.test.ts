import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { formatTimestamp, parseMoment, parseTime } from '../../src/syntax/times.ts'

const NOW = 1_795_396_875_064_000

describe('kvctl: times', () => {
  it('identify the same version when printed and parsed again', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }), (micros) => {
        assert.equal(parseMoment(formatTimestamp(micros)), micros)
        assert.equal(parseMoment(String(micros)), micros)
      }),
    )
    assert.equal(formatTimestamp(NOW + 123), '2026-11-23T01:21:15.064123Z')
  })

  it('are dates with an offset, version timestamps, or durations before now', () => {
    assert.equal(parseTime('1970-01-01T00:00:01Z', NOW), 1_000_000)
    assert.equal(parseTime('1970-01-01 01:00:01.000002+01:00', NOW), 1_000_002)
    assert.equal(parseTime('1970-01-01T00:00:01.0000029Z', NOW), 1_000_002)
    assert.equal(parseTime('1969-12-31T23:00:01-01:30', NOW), 1_801_000_000)
    assert.equal(parseTime('-5m', NOW), NOW - 300_000_000)
  })

  it('are rejected if the date does not exist', () => {
    for (const text of [
      '2026-02-30T00:00:00Z',
      '2026-02-29T00:00:00Z',
      '2026-13-01T00:00:00Z',
      '2026-00-01T00:00:00Z',
      '2026-01-01T24:00:00Z',
      '2026-01-01T25:00:00Z',
      '2026-01-01T00:60:00Z',
      '2026-01-01T00:00:60Z',
      '2026-01-01T00:00:00+24:00',
      '2026-01-01T00:00:00+01:60',
    ]) {
      assert.throws(() => parseMoment(text), /the day, .* is out of range/, text)
    }
    assert.equal(parseMoment('2028-02-29T00:00:00Z') % 1000, 0)
  })

  it('are rejected outside the range of timestamps', () => {
    for (const text of ['0', '9007199254740993', '1969-12-31T23:59:59Z', '9999-12-31T23:59:59Z']) {
      assert.throws(() => parseMoment(text), /after 1970 and before 2255/, text)
    }
    assert.throws(() => parseTime('-99999999d', NOW), /after 1970/)
  })

  it('in other formats are rejected with the accepted forms', () => {
    for (const text of ['yesterday', '2026-01-31', '2026-01-31T12:00:00', '-5y', '5m', '', ' 5']) {
      assert.throws(() => parseTime(text, NOW), /is not a time|not a duration/, text)
    }
  })
})
