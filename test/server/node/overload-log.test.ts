import assert from 'node:assert/strict'
import { OverloadLog } from '../../../src/server/node/overload-log.ts'

/** The lines logged for these rejections per second, as `second level rejected`. */
function linesFor(rejections: readonly number[]): string[] {
  const lines: string[] = []
  let second = 0
  let total = 0
  const log = new OverloadLog((level, _message, fields) => {
    lines.push(`${second} ${level} ${String(fields?.rejected)}`)
  })
  for (; second < rejections.length; second++) log.everySecond((total += rejections[second]!))
  return lines
}

const seconds = (count: number, rejections: number): number[] =>
  Array<number>(count).fill(rejections)

describe('the log of overload', () => {
  it('has a warning at the start and once a minute, and a line at the end', () => {
    const lines = linesFor([0, ...seconds(70, 100), ...seconds(100, 0)])
    assert.deepEqual(lines, ['1 warn 100', '61 warn 6100', '80 info 7000'])
  })

  it('joins rejections a few seconds apart into one period, and counts each period anew', () => {
    const lines = linesFor([1, ...seconds(5, 0), 1, ...seconds(20, 0), 5])
    assert.deepEqual(lines, ['0 warn 1', '16 info 2', '27 warn 5'])
  })
})
