import assert from 'node:assert/strict'
import { LINE_BYTES_MAX, LogFormat } from '../../../src/server/process/log-format.ts'
import { LENGTH_MAX, LINES_MAX, RecentLog } from '../../../src/server/process/log-recent.ts'

interface Line {
  readonly msg: string
  readonly error: { readonly type: string; readonly message?: string; readonly stack: string }
  readonly [field: string]: unknown
}

const format = new LogFormat()
const lineOf = (message: string, fields = {}): string =>
  format.line(7, { level: 'warn', message, fields })
const parse = (line: string): Line => JSON.parse(line) as Line

describe('a log line', () => {
  it('names this node in `node`, whatever the fields say', () => {
    const { level, node, peerNode } = parse(lineOf('m', { node: 2, peerNode: 3 }))
    assert.deepEqual([level, node, peerNode], [40, 7, 3])
  })

  it('escapes control characters, and keeps them and HTML as text', () => {
    const text = '<b>%s</b>\n<2>forged\r\x1b[2J\x9b\x7f\u2028\u202e'
    const line = lineOf(text, { [text]: text })
    assert.match(line, /^[ -~]+\n$/)
    assert.deepEqual([parse(line).msg, parse(line)[text]], [text, text])
  })

  it('is bounded JSON whatever the size and shape of its fields', () => {
    const huge = '\x9b'.repeat(1 << 20)
    const cycle: Record<string, unknown> = {}
    cycle.next = cycle
    const shapes = [huge, Array(10_000).fill(huge), { [huge]: 1 }, new Error(huge), cycle, 1n]
    for (const field of [...shapes, Buffer.from(huge)]) {
      const line = lineOf(huge, { field })
      assert(Buffer.byteLength(line) <= LINE_BYTES_MAX, `${line.length} characters`)
      assert.match(parse(line).msg, /^\x9b+…$/)
    }
  })

  it('says how many items of a long list are left out', () => {
    const { list } = parse(lineOf('m', { list: Array(40).fill(1) }))
    assert.deepEqual(list, [...Array<number>(32).fill(1), '… 8 more'])
  })

  it('keeps the frames of an exception with a long message', () => {
    const { error } = parse(lineOf('m', { error: new RangeError('x'.repeat(1 << 20)) }))
    assert.equal(error.type, 'RangeError')
    assert.match(error.stack, /\n +at .*log-format\.test\.ts/)
  })

  it('contains no secret', () => {
    const pem = '-----BEGIN PRIVATE KEY-----\nhunter2'
    const fields = { login: { password: 'hunter2' }, files: [pem], error: new Error(pem) }
    assert.doesNotMatch(lineOf(pem, fields), /hunter2/)
  })

  it('for a debug bundle has no keys, values or messages of exceptions', () => {
    const error = new TypeError('bad key "salary\n    at salary"', { cause: new Error('salary') })
    const fields = { error, key: 'salary', request: { value: 'salary' }, shard: 4 }
    const line = format.shareable(7, { level: 'error', message: 'failed', fields })
    assert.doesNotMatch(line, /salary|\n/)
    const malformed = { message: 'malformed-frame', fields: { reason: 'bad key salary' } }
    assert.doesNotMatch(format.shareable(7, { level: 'warn', ...malformed }), /salary/)
    assert.equal(parse(line).shard, 4)
    assert.match(parse(line).error.stack, /^ +at .*log-format\.test\.ts/)
  })
})

describe('the recent log lines', () => {
  it('are the latest ones, within a limit on their number and on their length', () => {
    const recent = new RecentLog()
    for (let i = 0; i <= LINES_MAX; i++) recent.add(`${i}`)
    assert.deepEqual([recent.lines[0], recent.lines.at(-1)], ['1', `${LINES_MAX}`])
    for (const letter of 'abc') recent.add(letter.repeat(LENGTH_MAX / 2))
    assert.deepEqual(
      recent.lines.map((line) => line[0]),
      ['b', 'c'],
    )
  })
})
