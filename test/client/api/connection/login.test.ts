/** Login failover when some nodes are too busy to accept a login. */
import assert from 'node:assert/strict'
import { Server, type sendUnaryData } from '@grpc/grpc-js'
import { RingKvError, type ErrorCode } from '../../../../src/base/errors.ts'
import { AdminClient } from '../../../../src/client/api/admin/admin-client.ts'
import { SessionToken } from '../../../../src/client/api/connection/session-token.ts'
import { ADMIN_SERVICE } from '../../../../src/net/grpc/services.ts'
import { encodeError, statusOfError } from '../../../../src/net/wire/error-codec.ts'
import { useLogin } from '../../grpc-node.ts'

const WITHIN_MS = 10_000

describe('a login', () => {
  const { secure, login } = useLogin()
  const servers: Server[] = []
  const asked: string[] = []

  afterEach(() => {
    for (const server of servers.splice(0)) server.forceShutdown()
    asked.length = 0
  })

  /** Starts a node that accepts logins, or rejects them as overloaded. Returns its address. */
  async function node(
    name: string,
    isBusy: boolean,
    code: ErrorCode = 'OVERLOADED',
  ): Promise<string> {
    const server = new Server()
    servers.push(server)
    const problem = new RingKvError(code, 'too many log in', { retryAfterMs: 1000 })
    server.addService(ADMIN_SERVICE, {
      Login: (_call: unknown, response: sendUnaryData<object>) => {
        asked.push(name)
        if (isBusy) response({ ...statusOfError(encodeError(problem)), name: '', message: '' })
        else response(null, { token: `token of ${name}`, lifeMs: 60_000 })
      },
      WhoAmI: (_call: unknown, response: sendUnaryData<object>) => response(null, { user: 'ada' }),
    })
    const port = await new Promise<number>((resolve, reject) => {
      server.bindAsync('127.0.0.1:0', secure.credentials, (error, bound) => {
        if (error === null) resolve(bound)
        else reject(error)
      })
    })
    return `127.0.0.1:${port}`
  }

  it('fails over to another node when one is overloaded', async () => {
    const addresses = [await node('a', true), await node('b', false)]
    const session = await SessionToken.begin(addresses, login.tls, login, WITHIN_MS)
    assert.equal(session!.token, 'token of b')
    session!.close()
    const admin = new AdminClient(addresses, { ...login, timeoutMs: WITHIN_MS })
    assert.equal((await admin.call('WhoAmI')).user, 'ada')
    admin.close()
    assert.deepEqual(asked, ['a', 'b', 'a', 'b'])
  })

  it('fails over when a node has not hashed the password in its share of the time', async () => {
    const addresses = [await node('a', true, 'NO_QUORUM'), await node('b', false)]
    const session = await SessionToken.begin(addresses, login.tls, login, WITHIN_MS)
    assert.equal(session!.token, 'token of b')
    session!.close()
  })

  it('fails with OVERLOADED and a retry delay when all nodes are overloaded', async () => {
    const addresses = [await node('a', true), await node('b', true)]
    const isExpectedError = (error: unknown): boolean => {
      assert(error instanceof RingKvError)
      assert.deepEqual(error.details, { retryAfterMs: 1000 })
      return error.code === 'OVERLOADED'
    }
    await assert.rejects(
      SessionToken.begin(addresses, login.tls, login, WITHIN_MS),
      isExpectedError,
    )
    const admin = new AdminClient(addresses, { ...login, timeoutMs: WITHIN_MS })
    await assert.rejects(admin.call('WhoAmI'), isExpectedError)
    admin.close()
    assert.deepEqual(asked, ['a', 'b', 'a', 'b'])
  })
})
