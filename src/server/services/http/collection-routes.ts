/** The routes that define, read and drop collections. The Admin service executes them. */
import type { z } from 'zod'
import { indexesOf } from '../../../config/collection-definition.ts'
import { decodeIndexInfo, encodeIndex } from '../../../net/wire/index-definitions.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { jsonOfKey, keyOfJson } from './notation.ts'
import { JSON_TYPE, jsonReply, warningsOf } from './replies.ts'
import { definitionBody, plainQuery } from './request-schemas.ts'
import * as responses from './response-schemas.ts'
import { envelopeOf, KEYSPACE_PATH, type Route } from './route.ts'

const COLLECTION_PATH = `${KEYSPACE_PATH}/collections/{collection}`
const ADMIN = { kind: 'admin', query: plainQuery, headers: [] } as const

const listRoute: Route = {
  ...ADMIN,
  method: 'GET',
  path: `${KEYSPACE_PATH}/collections`,
  name: 'listCollections',
  summary: 'Lists the collections that the caller may see.',
  response: { [JSON_TYPE]: responses.collections },
  handle: async ({ exchange, keyspace }) => {
    const { collections } = await exchange.administer('ListCollections', { keyspace })
    return jsonReply({ collections: collections.map(collectionOf) })
  },
}

const showRoute: Route = {
  ...ADMIN,
  method: 'GET',
  path: COLLECTION_PATH,
  name: 'getCollection',
  summary: 'Returns the definition of a collection, and how far its indexes are built.',
  response: { [JSON_TYPE]: responses.collection },
  handle: async ({ exchange, keyspace, collection: name }) =>
    jsonReply(collectionOf(await exchange.administer('ShowCollection', { keyspace, name }))),
}

const defineRoute: Route = {
  ...ADMIN,
  method: 'PUT',
  path: COLLECTION_PATH,
  name: 'defineCollection',
  summary: 'Creates a collection, or adds indexes to it and sets its merge rules. Idempotent.',
  body: { [JSON_TYPE]: definitionBody, '': definitionBody },
  response: { [JSON_TYPE]: responses.collection },
  handle: async (request) => {
    const definition = await envelopeOf(definitionBody, request, false)
    const { prefix, merge, replaceMerge = false, exactNames = false } = definition
    const rules = merge && Object.entries(merge).map(([path, rule]) => ({ path, rule }))
    const { collection, warnings } = await request.exchange.administer('DefineCollection', {
      keyspace: request.keyspace,
      name: request.collection,
      prefix: prefix === undefined ? null : keyOfJson(prefix),
      merge: rules ? { rules } : null,
      indexes: indexesOf(definition).map(encodeIndex),
      replaceMerge,
      exactNames,
    })
    return jsonReply({ ...collectionOf(collection!), ...warningsOf(warnings) })
  },
}

const dropRoute: Route = {
  ...ADMIN,
  method: 'DELETE',
  path: COLLECTION_PATH,
  name: 'dropCollection',
  summary: "Drops a collection's merge rules and indexes. Its keys stay.",
  response: { [JSON_TYPE]: responses.dropped },
  handle: async ({ exchange, keyspace, collection: name }) => {
    await exchange.administer('DropCollection', { keyspace, name })
    return jsonReply({})
  },
}

const dropIndexRoute: Route = {
  ...dropRoute,
  path: `${COLLECTION_PATH}/indexes/{index}`,
  name: 'dropIndex',
  summary: 'Drops an index.',
  handle: async ({ exchange, keyspace, collection: name, index }) => {
    await exchange.administer('DropIndex', { keyspace, name, index })
    return jsonReply({})
  },
}

export const COLLECTION_ROUTES = [listRoute, showRoute, defineRoute, dropRoute, dropIndexRoute]

function collectionOf(info: wire.CollectionInfo.$Properties): z.infer<typeof responses.collection> {
  const indexes = info.indexes!.map((index) => {
    const { name, fields, types } = decodeIndexInfo(index)
    return [
      name,
      { fields: fields.slice(), ...(types && { types: [...types] }), progress: index.progress! },
    ] as const
  })
  return {
    name: info.name!,
    prefix: jsonOfKey(info.prefix),
    merge: Object.fromEntries(info.merge!.map(({ path, rule }) => [path!, rule!])),
    indexes: Object.fromEntries(indexes),
  }
}
