import assert from 'node:assert/strict'
import { isIP } from 'node:net'
import { FatalError } from '../../../src/base/errors.ts'
import { checkOwnAddress, type Network } from '../../../src/server/process/own-address.ts'

const NAMES: Readonly<Record<string, readonly string[]>> = {
  debian: ['127.0.1.1'],
  both: ['127.0.1.1', '192.0.2.1'],
  six: ['::1'],
  peer: ['192.0.2.2'],
}
const NETWORK: Network = {
  resolve: (host) => Promise.resolve(isIP(host) === 0 ? (NAMES[host] ?? []) : [host]),
  ownAddresses: () => ['192.0.2.1', '2001:db8::1'],
}

describe("a node's own address", () => {
  for (const [listen, advertise, peer, expected] of [
    ['debian', 'debian', 'peer', 'rejected'],
    ['six', 'six', '[2001:db8::2]', 'rejected'],
    ['debian', 'debian', 'debian', 'warned about'],
    ['debian', 'debian', 'unknown', 'warned about'],
    ['debian', '192.0.2.1', 'peer', 'warned about'],
    ['0.0.0.0', '0.0.0.0', 'peer', 'rejected'],
    ['[::]', '[0:0::0]', 'peer', 'rejected'],
    ['[::]', '[::]', '[2001:db8::1]', 'warned about'],
    ['127.0.0.1', '127.0.0.1', 'peer', 'rejected'],
    ['0.0.0.0', 'localhost', 'peer', 'rejected'],
    ['127.0.0.1', '127.0.0.1', '192.0.2.1', 'accepted'],
    ['127.0.0.1', '192.0.2.1', 'peer', 'accepted'],
    ['[::1]', '[::1]', '[::1]', 'accepted'],
    ['[::]', 'debian', 'peer', 'accepted'],
    ['both', 'both', 'peer', 'accepted'],
  ] as const) {
    it(`is ${expected} with listen ${listen}, advertise ${advertise} and the peer ${peer}`, async () => {
      const own = { listen: `${listen}:1`, advertise: `${advertise}:1`, nodeId: 1 }
      const members = [
        { node: 1, address: '198.51.100.1:1' },
        { node: 2, address: `${peer}:2` },
      ]
      for (const peers of [
        { members, join: [] },
        { members: [], join: [`${peer}:2`] },
      ]) {
        let outcome = 'accepted'
        const log = (): void => void (outcome = 'warned about')
        await checkOwnAddress({ ...own, ...peers }, log, NETWORK).catch((error: unknown) => {
          if (!(error instanceof FatalError)) throw error
          outcome = 'rejected'
        })
        assert.equal(outcome, expected)
      }
    })
  }
})
