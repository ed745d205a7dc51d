import assert from 'node:assert/strict'
import { setImmediate as turn } from 'node:timers/promises'
import type { Contacts } from '../../../../src/base/contacts.ts'
import { nodeId } from '../../../../src/base/ids.ts'
import { RejectedByPeer } from '../../../../src/net/peer/transport.ts'
import { AddressBook } from '../../../../src/server/common/peers/address-book.ts'
import { PeerDiscovery } from '../../../../src/server/common/peers/peer-discovery.ts'

describe('peer discovery', () => {
  it('keeps trying a seed at which another cluster responds, and says so once', async () => {
    const [address, seed, peer] = ['own:7400', 'seed:7400', nodeId(2)]
    const stored: Contacts = { placement: [], nodes: [] }
    const addressBook = new AddressBook({
      self: { node: nodeId(1), address, bootCounter: 2 },
      stored,
      persist: () => Promise.resolve(),
      onAddress: () => undefined,
      isRemoved: () => false,
    })
    const lines: unknown[] = []
    let calls = 0
    const discovery = new PeerDiscovery({
      address,
      seeds: [seed],
      stored,
      addressBook,
      peers: { nodes: new Set([peer]), isReachable: () => false },
      transport: {
        exchangeContacts: () =>
          ++calls <= 5
            ? Promise.reject(new RejectedByPeer('another cluster'))
            : Promise.resolve({
                placement: [],
                nodes: [{ node: peer, address: seed, bootCounter: 1 }],
              }),
      },
      log: (level, _message, fields) => lines.push({ level, ...fields }),
    })
    for (let second = 0; second < 6; second++) {
      discovery.tick()
      await turn()
    }
    assert.equal(addressBook.addressOf(peer), seed)
    assert.deepEqual(lines, [{ level: 'warn', address: seed, reason: 'another cluster' }])
  })
})
