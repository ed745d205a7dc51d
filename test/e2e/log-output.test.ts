/** A real node whose log cannot be written, or is rotated. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import {
  closeSync,
  constants,
  existsSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeSync,
} from 'node:fs'
import { eventually } from './harness/eventually.ts'
import { LoneNode } from './harness/lone-node.ts'

const DROPPED = 'ringkv_logger_dropped_lines_total'

describe('the log of a node', () => {
  let node: LoneNode
  let descriptors: number[]

  beforeEach(async () => {
    node = await LoneNode.prepare()
    descriptors = []
  })

  afterEach(async () => {
    for (const descriptor of descriptors) closeSync(descriptor)
    await node.destroy()
  })

  it('has syslog priorities only if standard error is the stream that JOURNAL_STREAM names', async () => {
    const own = node.start('export JOURNAL_STREAM=$(stat -Lc %d:%i /proc/$$/fd/2)')
    await own.waitForOutput('node started')
    assert.match(own.stderr, /^<6>\{"level":30,.*node started/m)
    const inherited = node.start('export JOURNAL_STREAM=1:1')
    await inherited.exit()
    assert.match(inherited.stderr, /^kvd: /m)
    const failed = node.start('export JOURNAL_STREAM=$(stat -Lc %d:%i /proc/$$/fd/2)')
    await failed.exit()
    assert.match(failed.stderr, /^<3>kvd: /m)
  })

  /** Creates a FIFO that has a reader but is completely full. */
  function fullPipe(name: string): number {
    execFileSync('mkfifo', [node.path(name)])
    const pipe = openSync(node.path(name), constants.O_RDWR | constants.O_NONBLOCK)
    descriptors.push(pipe)
    fill(pipe)
    return pipe
  }

  function fill(pipe: number): void {
    assert.throws(
      () => {
        for (;;) writeSync(pipe, '\n')
      },
      { code: 'EAGAIN' },
    )
  }

  it('does not block the node or its shutdown when stderr and the audit file are full pipes', async () => {
    const pipe = fullPipe('stderr')
    fullPipe('audit')
    const child = node.start('exec 2>stderr', ['--audit-file', 'audit'])
    await node.ready()
    await Promise.all([node.waitForProblem('log'), node.waitForProblem('audit')])
    assert.equal(await node.metric('ringkv_audit_dropped_lines_total'), 1)

    let text = ''
    const buffer = Buffer.alloc(1 << 16)
    await eventually('the buffered lines arrive', () => {
      text += buffer.toString('utf8', 0, readSync(pipe, buffer))
      return text.includes('"msg":"node started"')
    })
    assert.equal(await node.metric(DROPPED), 0)

    fill(pipe)
    child.signal('SIGTERM')
    assert.equal((await child.exit()).code, 0)
  })

  it('drops lines when the reader of stderr has exited, and preserves the exit codes', async () => {
    // The shell opens the FIFO for reading only until its stderr is open for writing.
    const closedPipe = 'test -p stderr || mkfifo stderr; exec 3<>stderr 2>stderr 3<&-'
    node.start(closedPipe)
    await node.ready()
    assert((await node.metric(DROPPED)) > 0)
    assert.equal((await node.start(closedPipe).exit()).code, 66)
  })

  it('drops lines on a full disk, and moves to a new file on SIGHUP', async function () {
    if (!existsSync('/dev/full')) this.skip()
    const file = node.path('log')
    symlinkSync('/dev/full', file)
    const child = node.start('', ['--log-file', 'log'])
    await node.ready()
    await node.waitForProblem('log')
    assert((await node.metric(DROPPED)) > 0)

    rmSync(file)
    child.signal('SIGHUP')
    await node.waitForProblem('log', false)
    const report = `"dropped":${await node.metric(DROPPED)},"msg":"log lines were dropped"`
    assert(readFileSync(file, 'utf8').includes(report))

    renameSync(file, `${file}.1`)
    child.signal('SIGHUP')
    await eventually('there is a new file', () => existsSync(file))
    child.signal('SIGTERM')
    assert.equal((await child.exit()).code, 0)
    assert.match(readFileSync(file, 'utf8'), /"msg":"node stopped"/)
  })

  it('survives SIGHUP while the node still waits to join', async () => {
    const child = node.spawn([
      ...['--listen', `127.0.0.1:${node.httpPort}`, '--join', node.address],
      ...['--data', 'data', '--log-file', 'log'],
    ])
    await eventually('it logs', () => readFileSync(node.path('log')).length > 0, 90_000)
    rmSync(node.path('log'))
    child.signal('SIGHUP')
    await eventually('there is a new file', () => existsSync(node.path('log')))
    child.signal('SIGTERM')
    assert.equal((await child.exit()).code, 0)
  })
})
