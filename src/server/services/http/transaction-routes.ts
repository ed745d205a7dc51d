/** The routes for one-shot transactions and for operation ids. */
import { randomBytes } from 'node:crypto'
import { invalid } from '../../../base/errors.ts'
import { CLIENT_BYTES, EXPIRY_MICROS } from '../../../base/operation-ids.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import { keyOfJson } from './notation.ts'
import { operationText, parseOperation, writeHeaderOf } from './operation-header.ts'
import { transactionOf } from './operations.ts'
import { JSON_TYPE, jsonReply } from './replies.ts'
import { plainQuery, resolveBody, transactionBody } from './request-schemas.ts'
import * as responses from './response-schemas.ts'
import { transactedOf } from './results.ts'
import { envelopeOf, KEYSPACE_PATH, type Route } from './route.ts'

const { OUTCOME_COMMITTED, OUTCOME_ABORTED } = wire.ResolveResponse.Outcome

export const transactionRoute: Route = {
  method: 'POST',
  path: `${KEYSPACE_PATH}/txn`,
  name: 'transact',
  summary: 'Evaluates conditions and runs one of two branches, atomically.',
  kind: 'transact',
  query: plainQuery,
  headers: ['ringkv-operation', 'ringkv-low-water'],
  body: { [JSON_TYPE]: transactionBody, '': transactionBody },
  response: { [JSON_TYPE]: responses.transacted },
  handle: async (request) => {
    const { exchange, keyspace, headers, body } = request
    const header = writeHeaderOf(headers)
    const given = await envelopeOf(transactionBody, request)
    if (given.else?.length && !given.if?.length) throw invalid('"else" needs a condition in "if"')
    const reader = exchange.notationReader()
    const transaction = await exchange.sliced(transactionOf(given, keyspace, reader))
    await exchange.turnFor(body.length)
    return exchange.ask('transact', { ...transaction, header }, ({ transact }) =>
      jsonReply(transactedOf(transact!)),
    )
  },
}

export const resolveRoute: Route = {
  method: 'POST',
  path: `${KEYSPACE_PATH}/resolve`,
  name: 'resolve',
  summary: 'Returns the outcome of an operation. One that has not committed no longer can.',
  kind: 'resolve',
  query: plainQuery,
  headers: [],
  body: { [JSON_TYPE]: resolveBody, '': resolveBody },
  response: { [JSON_TYPE]: responses.resolution },
  handle: async (request) => {
    const given = await envelopeOf(resolveBody, request)
    const keys = given.keys.map((each) => {
      const { keyspace = request.keyspace, key } =
        typeof each === 'object' && 'key' in each ? each : { key: each }
      return { keyspace, key: keyOfJson(key) }
    })
    return request.exchange.ask(
      'resolve',
      { id: parseOperation(given.operation), keys, user: given.user ?? '' },
      ({ resolve }) => {
        const { outcome, timestamp, succeeded } = resolve!
        if (outcome === OUTCOME_COMMITTED) {
          return jsonReply({ outcome: 'committed', timestamp, ...(!succeeded && { succeeded }) })
        }
        return jsonReply({ outcome: outcome === OUTCOME_ABORTED ? 'aborted' : 'expired' })
      },
    )
  },
}

export const newOperationRoute: Route = {
  method: 'POST',
  path: '/v1/operations',
  name: 'newOperation',
  summary: 'Returns a new operation id, which is valid for a minute.',
  kind: 'begin',
  query: plainQuery,
  headers: [],
  response: { [JSON_TYPE]: responses.newOperation },
  responseHeaders: ['ringkv-operation'],
  handle: ({ exchange }) =>
    exchange.ask('begin', {}, ({ begin }) => {
      const expiry = begin!.timestamp! + EXPIRY_MICROS
      const operation = operationText({ client: randomBytes(CLIENT_BYTES), sequence: 1, expiry })
      return jsonReply({ operation, expiry }, { 'ringkv-operation': operation })
    }),
}
