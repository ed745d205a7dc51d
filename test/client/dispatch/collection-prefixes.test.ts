import assert from 'node:assert/strict'
import { CollectionPrefixes } from '../../../src/client/dispatch/collection-prefixes.ts'
import { collectionDigest } from '../../../src/net/wire/collection-digest.ts'

describe('the prefixes of collections that a client has seen', () => {
  let prefixes: CollectionPrefixes
  beforeEach(() => (prefixes = new CollectionPrefixes()))

  function open(text: string, mapVersion: number) {
    const prefix = Buffer.from(text)
    prefixes.applyDefinition({ keyspace: 'shop', name: 'orders', prefix, mapVersion })
    return prefixes.hold('shop', 'orders', prefix)
  }

  function push(text: string, mapVersion: number, keyspace = 'shop'): void {
    const collections = [collectionDigest('orders', Buffer.from(text))]
    prefixes.applyRoutes({ mapVersion, keyspaces: [{ name: keyspace, collections }] })
  }

  it('ignore a lagging node, routes without collections and another keyspace', () => {
    const held = open('new:', 8)
    push('old:', 7)
    prefixes.applyRoutes({ keyspaces: [{ name: 'shop' }] })
    push('other:', 9, 'test')
    assert.equal(held.isReplaced(), false)
    assert.equal(open('old:', 7).isReplaced(), true)
  })
})
