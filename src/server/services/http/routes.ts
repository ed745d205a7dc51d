/** The route table of the HTTP API. The server and the OpenAPI file are both built from it. */
import { z } from 'zod'
import { COLLECTION_ROUTES } from './collection-routes.ts'
import { openApiDocument } from './openapi.ts'
import { countRoute, queryRoute } from './query-routes.ts'
import { conflictsRoute, getRoute, headRoute, historyRoute, scanRoute } from './read-routes.ts'
import { JSON_TYPE, jsonReply, type Reply } from './replies.ts'
import { loginBody, rawJson } from './request-schemas.ts'
import { accessToken } from './response-schemas.ts'
import { envelopeOf, type Route } from './route.ts'
import { newOperationRoute, resolveRoute, transactionRoute } from './transaction-routes.ts'
import { watchRoute } from './watch-route.ts'
import { deleteRoute, mergeRoute, patchRoute, putRoute } from './write-routes.ts'

const PUBLIC = { kind: undefined, query: z.strictObject({}), headers: [] }

const loginRoute: Route = {
  ...PUBLIC,
  method: 'POST',
  path: '/v1/login',
  name: 'login',
  summary: 'Exchanges a password for a bearer token.',
  body: { [JSON_TYPE]: loginBody, '': loginBody },
  response: { [JSON_TYPE]: accessToken },
  handle: async (request) => {
    const login = await envelopeOf(loginBody, request)
    const { token, lifeMs } = await request.exchange.administer('Login', login, Infinity)
    return jsonReply({ token, expiresInMs: lifeMs }, { 'cache-control': 'no-store' })
  },
}

let description: Reply | undefined

const openApiRoute: Route = {
  ...PUBLIC,
  method: 'GET',
  path: '/v1/openapi.json',
  name: 'openApi',
  summary: 'Returns this description of the API.',
  response: { [JSON_TYPE]: rawJson('An OpenAPI 3.1 document.') },
  handle: () => Promise.resolve((description ??= jsonReply(openApiDocument(ROUTES)))),
}

export const ROUTES: readonly Route[] = [
  ...[getRoute, headRoute, putRoute, deleteRoute, patchRoute, mergeRoute],
  ...[scanRoute, queryRoute, countRoute, historyRoute, conflictsRoute, watchRoute],
  ...COLLECTION_ROUTES,
  ...[transactionRoute, resolveRoute, newOperationRoute, loginRoute, openApiRoute],
]
