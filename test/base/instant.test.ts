import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { parseInstant } from '../../src/base/instant.ts'

const nanosOf = (date: Date | string): bigint => BigInt(new Date(date).getTime()) * 1_000_000n

describe('ISO 8601 instants', () => {
  it('agrees with Date on its whole range, at any offset', async () => {
    const date = fc.date({ noInvalidDate: true })
    const property = fc.property(date, fc.integer({ min: -1439, max: 1439 }), (local, minutes) => {
      const size = new Date(Math.abs(minutes) * 60_000).toISOString().slice(11, 16)
      const text = local.toISOString().replace('Z', (minutes < 0 ? '-' : '+') + size)
      const expected = nanosOf(local) - BigInt(minutes) * 60_000_000_000n
      assert.equal(parseInstant(text), expected)
      assert.equal(parseInstant(text.replace(/(?<=\d)-(?=.*T)|:/g, '')), expected)
    })
    await fc.assert(property, { seed: 1, numRuns: 1000 })
  })

  it('reads every form of date and time', () => {
    const spellings = {
      '2021-01-01T00:00Z': [
        '2021',
        '2021-01',
        '20210101',
        '2021-001',
        '2021001',
        '2020-W53-5',
        '2020W535',
        '2020-366T24:00',
        '+002021-01-01',
      ],
      '2024-12-30T00:00Z': ['2025-W01', '2025W011T00'],
      '2020-02-29T10:30Z': [
        '2020-02-29 10:30',
        '2020-02-29t10,5z',
        '2020-02-29 10:30:00 UTC',
        '2020-02-29T05:30−05',
        '2020-02-29 16:00:00 +0530',
        '2020-02-29T11:30+01:00[Europe/Paris]',
      ],
      '1969-12-31T23:59:15Z': ['1969-12-31T23:59.25Z'],
    }
    for (const [expected, texts] of Object.entries(spellings))
      for (const text of texts) assert.equal(parseInstant(text), nanosOf(expected), text)
    assert.equal(parseInstant('1970-01-01T00:00:00.1234567899Z'), 123_456_789n)
    assert.equal(parseInstant('2016-12-31T23:59:60.5Z'), nanosOf('2017-01-01') - 1n)
  })

  it('takes nothing else for a time', () => {
    const dates = [
      '',
      'soon',
      '10115',
      '202103',
      '1700000000',
      '2021-13',
      '2021-00-01',
      '1900-02-29',
      '2021-366',
      '2021-W53',
      '2021-W00',
      '2021-W01-8',
      '2021-0101',
      '2021T10',
      '03/01/2021',
      // Indexes have stored these as strings, so accepting them needs a new format.
      '1890-01-01 12:00:00+00:53:28',
      '10000-01-01 00:00:00+00',
      '0044-03-15 BC',
      'infinity',
    ]
    const times = [
      '',
      '24:01',
      '25',
      '10:60',
      '10:00:61',
      '10:00+24',
      '10:00[Europe/Paris]',
      '10Z\n',
    ]
    for (const text of [...dates, ...times.map((time) => `2021-01-01T${time}`)])
      assert.equal(parseInstant(text), undefined, text)
  })
})
