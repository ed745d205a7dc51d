import assert from 'node:assert/strict'
import type { LogOutput, WriteResult } from '../../../src/server/process/log-output.ts'
import { LogSink, QUEUE_BYTES_MAX, STALL_MS } from '../../../src/server/process/log-sink.ts'
import { FakeTime } from '../../client/fake-time.ts'

/** Like a pipe or a disk: it takes a part of a write before it fails. */
class FakeOutput implements LogOutput {
  readonly batchBytes = 4096
  text = ''
  freeBytes = Infinity
  errorCode = 'EAGAIN'
  /** While true, a write does not return before `resume` is called. */
  hangs = false
  resume: () => void = () => undefined

  write(bytes: Buffer, done: (result: WriteResult) => void): void {
    this.resume = () => done(this.writeSync(bytes))
    if (!this.hangs) this.resume()
  }

  writeSync(bytes: Buffer): WriteResult {
    const count = Math.min(bytes.length, this.freeBytes)
    if (count === 0) return Object.assign(new Error(this.errorCode), { code: this.errorCode })
    this.freeBytes -= count
    this.text += bytes.toString('utf8', 0, count)
    return count
  }

  reopen(done: (error: null) => void): void {
    this.text = ''
    this.freeBytes = Infinity
    done(null)
  }
}

describe('the log sink', () => {
  let time: FakeTime
  let output: FakeOutput
  let sink: LogSink

  beforeEach(() => {
    time = new FakeTime()
    output = new FakeOutput()
    sink = new LogSink({ output, scheduler: time, droppedLine: (count) => `dropped ${count}\n` })
  })

  it('keeps lines in order while the reader pauses briefly, without an alarm', async () => {
    output.freeBytes = 2
    for (const line of ['one\n', 'two\n']) sink.write(line)
    await time.pass(STALL_MS / 2)
    assert.equal(sink.problem, undefined)
    output.freeBytes = Infinity
    await time.pass(STALL_MS)
    assert.deepEqual([output.text, sink.problem, time.planned], ['one\ntwo\n', undefined, 0])
  })

  it('drops what exceeds its queue, and reports the count when the reader is back', async () => {
    output.freeBytes = 0
    const line = `${'x'.repeat(1023)}\n`
    const kept = 1 + QUEUE_BYTES_MAX / line.length
    for (let count = 0; count < kept + 7; count++) sink.write(line)
    await time.pass(2 * STALL_MS)
    assert.equal(sink.droppedLines, 7)
    assert.match(sink.problem!, /accepted nothing/)
    assert.equal(sink.isHung, false)
    output.freeBytes = Infinity
    await time.pass(STALL_MS)
    assert.equal(output.text, `${line.repeat(kept)}dropped 7\n`)
    assert.equal(sink.problem, undefined)
  })

  it('drops lines on a full disk, and completes the line that was cut when space is back', async () => {
    Object.assign(output, { freeBytes: 2, errorCode: 'ENOSPC' })
    for (const line of ['one\n', 'two\n', 'three\n']) sink.write(line)
    await time.pass(STALL_MS)
    assert.deepEqual([sink.droppedLines, sink.problem], [2, 'ENOSPC'])
    output.freeBytes = Infinity
    await time.pass(STALL_MS)
    assert.deepEqual([output.text, sink.problem], ['one\ndropped 2\n', undefined])
  })

  it('does not begin a reopened file with the rest of a line', async () => {
    Object.assign(output, { freeBytes: 2, errorCode: 'ENOSPC' })
    sink.write('one\n')
    sink.reopen(assert.ifError)
    sink.write('two\n')
    await time.pass(STALL_MS)
    assert.equal(output.text, 'dropped 1\ntwo\n')
  })

  it('ends a wait for the flush when a write hangs, and recovers when it returns', async () => {
    output.hangs = true
    sink.write('one\n')
    await Promise.all([sink.flushed(), time.pass(2 * STALL_MS)])
    assert.equal(sink.isHung, true)
    output.resume()
    assert.deepEqual([output.text, sink.isHung, sink.problem], ['one\n', false, undefined])
  })

  it('hands over the unwritten bytes at exit, without those of a write in flight', () => {
    output.freeBytes = 2
    for (const line of ['one\n', 'two\n']) sink.write(line)
    assert.equal(sink.takeUnwritten().toString(), 'e\ntwo\n')

    output.hangs = true
    sink = new LogSink({ output, scheduler: time, droppedLine: String })
    for (const line of ['three\n', 'four\n']) sink.write(line)
    assert.equal(sink.takeUnwritten().toString(), 'four\n')
  })
})
