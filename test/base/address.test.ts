import assert from 'node:assert/strict'
import { addressProblem } from '../../src/base/address.ts'
import { RingKv, RingKvError } from '../../src/client/index.ts'

const WRONG: readonly (readonly [string, RegExp])[] = [
  ['', /HOST:PORT/],
  ['here', /HOST:PORT/],
  [':7401', /HOST:PORT/],
  ['here:', /HOST:PORT/],
  ['here:port', /HOST:PORT/],
  ['here:-1', /HOST:PORT/],
  ['here:7401 ', /HOST:PORT/],
  ['http://here:7401', /HOST:PORT/],
  ['a/b:7401', /HOST:PORT/],
  ['::1:7401', /HOST:PORT/],
  ['[zz]:7401', /IPv6/],
  ['[:::::]:7401', /IPv6/],
  ['here:99999', /at most 65535/],
  ['here:0', /at least 1/],
]

describe('addresses', () => {
  it('consist of a host and a port', () => {
    for (const address of ['localhost:1', '127.0.0.1:65535', '[::1]:7401', 'a-b.example:7401']) {
      assert.equal(addressProblem(address), undefined, address)
    }
    for (const [address, problem] of WRONG) assert.match(addressProblem(address)!, problem, address)
  })

  it('are rejected by name before any connection attempt if they are invalid', async () => {
    const rejected = (named: string) => (error: unknown) =>
      error instanceof RingKvError &&
      error.code === 'INVALID_ARGUMENT' &&
      error.message.includes(named)
    for (const [address] of WRONG) {
      const addresses = ['127.0.0.1:7401', address]
      await assert.rejects(RingKv.connect(addresses), rejected(`"${address}"`))
    }
    await assert.rejects(RingKv.connect([]), rejected('at least one'))
    const text = '127.0.0.1:7401' as unknown as string[]
    await assert.rejects(RingKv.connect(text), rejected('an array'))
  })
})
