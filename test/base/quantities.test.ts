import assert from 'node:assert/strict'
import { parseBytes, parseDuration } from '../../src/syntax/units.ts'
import { bytes, duration } from '../../src/config/units.ts'

describe('durations and sizes', () => {
  it('have the same spellings in settings and in command flags', () => {
    const times = { '5m': 300_000, '5min': 300_000, '5 Minutes': 300_000, '1h 30m': 5_400_000 }
    for (const [text, value] of Object.entries({ ...times, '7d 0h': 604_800_000, '2S': 2000 })) {
      assert.deepEqual([duration.parse(text), parseDuration(text)], [value, value], text)
    }
    for (const text of ['64MiB', '64 mib', '64Mi', '0.0625GiB']) {
      assert.deepEqual([bytes.parse(text), parseBytes(text)], [2 ** 26, 2 ** 26], text)
    }
  })

  it('count a bare number as milliseconds in settings and as seconds in command flags', () => {
    assert.deepEqual([duration.parse('3'), parseDuration('3')], [3, 3000])
  })

  it('are rejected when they are ambiguous or incomplete', () => {
    for (const text of ['5M', '1h30', 'm', '1,5s', '5constructor', '-1s', '']) {
      assert(!duration.safeParse(text).success, text)
      assert.throws(() => parseDuration(text), /not a duration/)
    }
    for (const text of ['5MB', '5M', '1,5GiB']) assert.throws(() => parseBytes(text), /64MiB/)
  })
})
