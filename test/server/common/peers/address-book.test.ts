import assert from 'node:assert/strict'
import type { Contacts, NodeAddress } from '../../../../src/base/contacts.ts'
import { nodeId } from '../../../../src/base/ids.ts'
import { AddressBook } from '../../../../src/server/common/peers/address-book.ts'

const at = (node: number, address: string, bootCounter: number): NodeAddress => {
  return { node: nodeId(node), address, bootCounter }
}

describe('the address book', () => {
  let kept: Contacts[]
  let found: string[]
  let isDiskFull: boolean
  let addressBook: AddressBook

  beforeEach(() => {
    kept = []
    found = []
    isDiskFull = false
    addressBook = new AddressBook({
      self: at(1, 'a:1', 7),
      stored: { placement: [], nodes: [at(1, 'old:1', 6), at(2, 'a:2', 3)] },
      persist: (contacts) => {
        kept.push(contacts)
        return isDiskFull ? Promise.reject(new Error('full')) : Promise.resolve()
      },
      onAddress: (node, address) => found.push(`${node} ${address}`),
      isRemoved: (node) => node === 9,
    })
  })

  it('forgets removed nodes, even if peers still list them', () => {
    addressBook.forget(nodeId(2))
    assert.equal(addressOf(2), undefined)
    learn(at(9, 'a:9', 1))
    assert.deepEqual([addressOf(9), found], [undefined, []])
  })

  const learn = (...nodes: NodeAddress[]): void => addressBook.learn({ placement: [], nodes })
  const addressOf = (node: number): string | undefined =>
    addressBook.contacts.nodes.find((each) => each.node === node)?.address

  it('prefers the address with the higher boot counter, whatever its source and arrival order', () => {
    learn(at(2, 'b:2', 5))
    learn(at(2, 'a:2', 4), at(2, 'c:2', 5))
    assert.equal(addressOf(2), 'b:2')
    assert.deepEqual(found, ['2 b:2'])
  })

  it("never overwrites the node's own address", () => {
    learn(at(1, 'old:1', 9))
    assert.equal(addressOf(1), 'a:1')
    assert.deepEqual(found, [])
  })

  it('handles two nodes that swap their addresses', () => {
    learn(at(3, 'a:3', 1))
    learn(at(2, 'a:3', 4), at(3, 'a:2', 2))
    assert.deepEqual([addressOf(2), addressOf(3)], ['a:3', 'a:2'])
  })

  it('is persisted one write at a time, with the latest state last, also after a full disk', async () => {
    isDiskFull = true
    learn(at(2, 'b:2', 5))
    learn(at(3, 'a:3', 1))
    learn(at(4, 'a:4', 1))
    assert.equal(kept.length, 1)
    isDiskFull = false
    await new Promise((resolve) => setImmediate(resolve))
    assert.equal(kept.length, 2)
    assert.deepEqual(kept[1], addressBook.contacts)
  })

  it('is persisted once a second if it is large', async () => {
    learn(...Array.from({ length: 300 }, (_, i) => at(10 + i, `a:${10 + i}`, 1)))
    for (let boot = 2; boot < 10; boot++) {
      learn(at(10, 'a:10', boot))
      await new Promise((resolve) => setImmediate(resolve))
    }
    assert.equal(kept.length, 1)
    addressBook.everySecond()
    assert.deepEqual(kept.slice(1), [addressBook.contacts])
  })

  it("accepts a peer's list of placement nodes only until there is a map", () => {
    addressBook.learn({ placement: [nodeId(5)], nodes: [] })
    assert.deepEqual(addressBook.contacts.placement, [5])
    addressBook.setPlacementNodes([nodeId(1), nodeId(2)])
    addressBook.learn({ placement: [nodeId(5)], nodes: [] })
    assert.deepEqual(addressBook.contacts.placement, [1, 2])
  })
})
