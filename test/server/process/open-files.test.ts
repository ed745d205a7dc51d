import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import sinon from 'sinon'
import { ConnectionSlots } from '../../../src/server/services/intake/connection-slots.ts'
import { ALARM_MS, DescriptorShortage } from '../../../src/server/process/descriptor-shortage.ts'
import { OPEN_FILES_MIN, planOpenFiles } from '../../../src/server/process/open-files.ts'
import { ResourceMonitor } from '../../../src/server/process/resource-monitor.ts'
import { RETRY_FOR_MS } from '../../../src/storage/descriptor-retry.ts'
import { nodeFileSystem } from '../../../src/storage/node-files.ts'
import { FakeTime } from '../../client/fake-time.ts'

const MIB = 2 ** 20
const DEFAULTS = { logMax: 512 * MIB, logFileSize: 64 * MIB, memory: 512 * MIB }

function systemError(code: string): Error {
  return Object.assign(new Error(code), { code })
}

describe('the plan of open files', () => {
  it('stays below every usable limit, and leaves descriptors for clients', async () => {
    const limits = fc.integer({ min: OPEN_FILES_MIN, max: 2 ** 21 })
    await fc.assert(
      fc.property(limits, fc.integer({ min: 16, max: 30 }), (limit, power) => {
        const logFileSize = 2 ** power
        const {
          limit: planned,
          logMax,
          logAllowance,
          ...shares
        } = planOpenFiles(limit, { ...DEFAULTS, logFileSize })
        assert(planned <= limit)
        const total = Object.values(shares).reduce((sum, count) => sum + count)
        assert(total + (logMax + logAllowance) / logFileSize < limit - 32)
        assert(shares.clientConnections >= 32)
      }),
      { seed: 11, examples: [[OPEN_FILES_MIN, 16]] },
    )
  })

  it('takes nothing from storage under an ordinary limit', () => {
    const { engineFiles, logMax, logAllowance } = planOpenFiles(4096, DEFAULTS)
    assert.deepEqual([engineFiles, logMax, logAllowance], [512, DEFAULTS.logMax, 8192 * MIB])
  })

  it('lets the engine open more tables with more memory', () => {
    const files = (limit: number, mebibytes: number): number =>
      planOpenFiles(limit, { ...DEFAULTS, memory: mebibytes * MIB }).engineFiles
    assert.deepEqual(
      [files(2 ** 20, 256), files(2 ** 20, 8192), files(8192, 8192)],
      [512, 8192, 1024],
    )
  })

  it('rejects a limit that is too low, and names the minimum', () => {
    assert.throws(() => planOpenFiles(OPEN_FILES_MIN - 1, DEFAULTS), {
      kind: 'bad-configuration',
      message: /is 191, and a node needs at least 192/,
    })
  })
})

describe('connection slots', () => {
  let evicted: number[]
  let dialed: number
  let slots: ConnectionSlots<number>

  beforeEach(() => {
    evicted = []
    dialed = 0
    const limits = { clientConnections: 2, peerConnections: 2, pendingConnections: 2 }
    const evict = (connection: number) => evicted.push(connection)
    slots = new ConnectionSlots({ ...limits, dialedToPeers: () => dialed }, evict)
    for (const connection of [1, 2, 3, 4]) slots.accept(connection)
  })

  it('admit clients up to their share, and again when one has left', () => {
    assert.deepEqual(
      [1, 2, 3].map((each) => slots.admitClient(each)),
      [true, true, false],
    )
    slots.release(1)
    assert(slots.admitClient(3))
    assert.deepEqual(evicted, [])
  })

  it('evict the oldest pending connection for a new one, never a client or a peer', () => {
    slots.admitClient(1)
    slots.admitPeer(2)
    for (const connection of [5, 6, 7]) slots.accept(connection)
    assert.deepEqual(evicted, [3, 4])
  })

  it('reduce the share of clients when peers exceed their reserve', () => {
    dialed = 2
    slots.admitPeer(1)
    slots.admitPeer(2)
    assert.equal(slots.admitClient(3), false)
  })

  it('count the connections that the node has dialed, although no peer has dialed it', () => {
    dialed = 4
    assert.equal(slots.admitClient(1), false)
  })
})

describe('a shortage of file descriptors', () => {
  let time: FakeTime
  let log: sinon.SinonSpy
  let shortage: DescriptorShortage
  let list: sinon.SinonStub<[string], Promise<string[]>>

  beforeEach(() => {
    time = new FakeTime()
    log = sinon.spy()
    shortage = new DescriptorShortage(time, log)
    list = sinon.stub()
  })

  afterEach(() => sinon.restore())

  const listed = () => shortage.retrying({ ...nodeFileSystem, list }, time).list('wal')

  it('delays a file operation, is logged once, and raises an alarm that ends', async () => {
    list.rejects(systemError('EMFILE')).onCall(5).resolves(['a'])
    const [names] = await Promise.all([listed(), time.pass(1000)])
    assert.deepEqual(names, ['a'])
    sinon.assert.calledOnce(log)
    assert.match(shortage.alarms()[0]!.text, /EMFILE/)
    await time.pass(ALARM_MS)
    assert.deepEqual(shortage.alarms(), [])
  })

  it('fails the operation if it lasts; other errors fail it at once', async () => {
    list.rejects(systemError('ENFILE'))
    await Promise.all([assert.rejects(listed(), { code: 'ENFILE' }), time.pass(RETRY_FOR_MS)])
    list.rejects(systemError('EIO'))
    await assert.rejects(listed(), { code: 'EIO' })
  })

  it('leaves the last measurement of memory in place', async () => {
    const resources = new ResourceMonitor('.')
    resources.close()
    await resources.measure()
    const { memoryBytes } = resources.latest
    sinon.stub(process.memoryUsage, 'rss').throws(systemError('EMFILE'))
    await resources.measure()
    assert.equal(resources.latest.memoryBytes, memoryBytes)
  })
})
