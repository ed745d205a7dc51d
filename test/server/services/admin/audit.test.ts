import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import {
  closeSync,
  constants,
  openSync,
  readSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Metadata } from '@grpc/grpc-js'
import { redacted } from '../../../../src/base/redacted.ts'
import { auditEntryOf, Audit } from '../../../../src/server/services/admin/audit.ts'
import { AuditFile } from '../../../../src/server/process/audit-file.ts'

const DENIED = { subject: 'eve', address: '10.0.0.9:1234', action: 'call a service of nodes' }
const DRAIN = { subject: 'ada', address: '10.0.0.1:5', action: 'DrainNode', requestId: 'r1' }

describe('the audit log', () => {
  let lines: Record<string, unknown>[]
  let full: boolean
  let nowMs: number
  let failures: number

  beforeEach(() => {
    ;[lines, full, nowMs, failures] = [[], false, 1_000, 0]
  })

  const auditOf = (required = false): Audit =>
    new Audit({
      node: () => 3,
      clock: { monotonicMs: () => nowMs, wallMicros: () => nowMs * 1000 },
      append: (line) => {
        if (full) throw new Error('ENOSPC')
        assert(line.endsWith('}\n'))
        lines.push(JSON.parse(line) as Record<string, unknown>)
      },
      required,
      failing: () => failures++,
    })

  it('escapes C1 and bidirectional controls', () => {
    let text = ''
    const clock = { monotonicMs: () => 0, wallMicros: () => 0 }
    const append = (line: string) => (text += line)
    const audit = new Audit({ node: () => 1, clock, append, required: false, failing: () => 0 })
    audit.denied({ ...DENIED, subject: 'e\u009bv\u202ee', target: 'key' })
    assert.match(text, /"e\\u009bv\\u202ee"/)
  })

  it("records a change's user, address, arguments and outcome", () => {
    const audit = auditOf()
    const metadata = new Metadata()
    metadata.set('x-request-id', 'r1')
    const call = {
      metadata,
      request: { node: 4, yes: false, password: 'hunter2' },
      getPath: () => '/ringkv.v1.Admin/DrainNode',
      getPeer: () => '10.0.0.1:5',
    }
    audit.begin(auditEntryOf(call, 'ada', audit))('NO_QUORUM')
    const known = { time: '1970-01-01T00:00:01.000Z', node: 3, ...DRAIN }
    assert.deepEqual(lines, [
      { ...known, target: { node: 4, password: '(redacted)' }, outcome: 'begun' },
      { ...known, outcome: 'NO_QUORUM' },
    ])
  })

  it('counts entries that could not be written, and reports them in the next one', () => {
    const audit = auditOf()
    full = true
    audit.begin(DRAIN)('ok')
    full = false
    audit.begin(DRAIN)('ok')
    assert.deepEqual(
      lines.map(({ dropped }) => dropped),
      [2, undefined],
    )
    assert.equal(audit.droppedLines, 2)
  })

  it('generates an id for every request that has none', () => {
    const audit = auditOf()
    assert.notEqual(audit.newRequestId(), audit.newRequestId())
  })

  it('rejects changes while it cannot be written, if it is required', () => {
    full = true
    assert.throws(() => auditOf(true).begin(DRAIN), { code: 'PERMISSION_DENIED' })
    const lenient = auditOf()
    lenient.begin(DRAIN)('ok')
    assert.deepEqual(
      [lenient.hasWriteFailure, failures],
      [true, 2],
      'reported once per outage, not for every entry',
    )
    full = false
    lenient.begin(DRAIN)
    assert.equal(lenient.hasWriteFailure, false)
  })

  it('rate-limits the entries for a client that is denied repeatedly', () => {
    const audit = auditOf()
    for (let port = 0; port < 50; port++) audit.denied({ ...DENIED, address: `10.0.0.9:${port}` })
    audit.denied({ ...DENIED, subject: 'mallory' })
    assert.deepEqual(
      lines.map(({ subject }) => subject),
      ['eve', 'mallory'],
    )
    nowMs += 10_000
    audit.denied(DENIED)
    assert.equal(lines[2]!['leftOut'], 49)
  })

  it('uses bounded memory, whatever names clients claim', () => {
    const audit = auditOf()
    for (let i = 0; i < 5_000; i++) audit.denied({ ...DENIED, subject: `guest-${i}` })
    assert.equal(lines.length, 1_001)
    nowMs += 10_000
    audit.denied({ ...DENIED, subject: 'x'.repeat(2 ** 20) })
    assert.equal((lines.at(-1)!['subject'] as string).length, 100)
  })

  it('logs the suppressed count of clients that do not return, and frees their entries', () => {
    const audit = auditOf()
    for (let i = 0; i < 3_000; i++) audit.denied({ ...DENIED, subject: `guest-${i % 1_000}` })
    nowMs += 10_000
    lines = []
    for (const subject of ['ada', 'bob']) audit.denied({ ...DENIED, subject })
    assert.equal(lines.length, 1_002)
    const [first] = lines
    assert.deepEqual([first!['subject'], first!['leftOut']], ['guest-0', 2])
  })
})

describe('the audit log file', () => {
  let directory: string
  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'ringkv-audit-'))))
  afterEach(() => rmSync(directory, { recursive: true }))

  it('is accessible only to its owner, rotates by size, and deletes the oldest files', () => {
    const path = join(directory, 'audit.log')
    const file = new AuditFile({ path, bytesMax: 4, filesMax: 2 })
    for (const line of ['one\n', 'two\n', 'three\n', 'four\n']) file.append(line)
    const names = readdirSync(directory).sort()
    assert.deepEqual(names, ['audit.log', 'audit.log.1', 'audit.log.2'])
    const contents = names.map((name) => readFileSync(join(directory, name), 'utf8'))
    assert.deepEqual(contents, ['four\n', 'three\n', 'two\n'])
    assert.equal(statSync(path).mode & 0o777, 0o600)
  })

  it('starts a new line after a write that failed part-way', () => {
    const path = join(directory, 'pipe')
    execFileSync('mkfifo', [path])
    const reader = openSync(path, constants.O_RDWR | constants.O_NONBLOCK)
    const file = new AuditFile({ path, bytesMax: 1 << 20, filesMax: 1 })
    const buffer = Buffer.alloc(4 << 20)
    assert.throws(() => file.append(`${'x'.repeat(buffer.length)}\n`), { code: 'EAGAIN' })
    readSync(reader, buffer)
    file.append('next\n')
    assert.equal(buffer.toString('utf8', 0, readSync(reader, buffer)), '\nnext\n')
    closeSync(reader)
  })

  it('throws if it cannot be written', () => {
    const path = join(directory, 'taken')
    mkdirSync(path)
    const file = new AuditFile({ path, bytesMax: 1 << 20, filesMax: 1 })
    assert.throws(() => file.append('one\n'), { code: 'EISDIR' })
  })
})

describe('redaction', () => {
  it('redacts secrets by field name or by pattern, at any depth', () => {
    const key = '-----BEGIN PRIVATE KEY-----\nplanted\n-----END PRIVATE KEY-----'
    const shown = redacted({
      user: { name: 'ada', newPassword: Buffer.from('planted') },
      list: [{ clientSecret: 'planted' }, key],
      credentials: { anything: 'planted' },
      token: 5,
      amount: 7n,
      empty: '',
    })
    assert.equal(JSON.stringify(shown).includes('planted'), false)
    assert.deepEqual((shown as { token: number }).token, 5)
  })
})
