import assert from 'node:assert/strict'
import { promises as dns } from 'node:dns'
import { credentials } from '@grpc/grpc-js'
import { connectTimeoutFor } from '../../../src/cli/kvctl/common/session.ts'
import { dial } from '../../../src/net/grpc/channel.ts'
import { HostLookups } from '../../../src/net/grpc/host-lookups.ts'
import { FakeTime } from '../../client/fake-time.ts'
import { useGrpcNodes } from '../../client/grpc-node.ts'
import { until } from '../support.ts'

class FakeDns {
  readonly time = new FakeTime()
  readonly asked: string[] = []
  inFlight = 0
  private readonly lookups = new HostLookups(this.time, this.time)

  /**
   * Returns what a dial has after `timeoutMs`.
   * @param answer the address, or the error code, that a new lookup gives after `delayMs`
   */
  async dial(host: string, answer: string, delayMs = 0, timeoutMs = 3000): Promise<string> {
    const lookup = async (): Promise<string[]> => {
      this.asked.push(host)
      this.inFlight++
      await new Promise<void>((done) => this.time.after(delayMs, done))
      this.inFlight--
      if (answer.startsWith('E')) throw Object.assign(new Error(answer), { code: answer })
      return [answer]
    }
    let result = 'timeout'
    this.lookups.resolve(host, lookup).then(
      (found) => (result = found.join()),
      () => (result = 'failure'),
    )
    await this.time.pass(timeoutMs)
    return result
  }
}

describe('host name lookups', () => {
  const { start, closing } = useGrpcNodes()

  it('serve later dials when they outlast their own', async () => {
    const fake = new FakeDns()
    assert.equal(await fake.dial('a', '::1', 5000), 'timeout')
    await fake.time.pass(10_000)
    assert.equal(await fake.dial('a', '::2', 5000), '::1')
    await fake.time.pass(10_000)
    assert.equal(await fake.dial('a', '::2', 5000), '::2')
  })

  it('follow a changed address, keep it while DNS fails, and forget a deleted name', async () => {
    const fake = new FakeDns()
    const results = []
    for (const answer of ['::1', '::2', 'EAI_AGAIN', 'ENOTFOUND', 'EAI_AGAIN', '::3']) {
      results.push(await fake.dial('a', answer))
    }
    assert.deepEqual(results, ['::1', '::2', '::2', 'failure', 'failure', '::3'])
  })

  it('that hang take turns on one thread, and do not delay another name', async () => {
    const fake = new FakeDns()
    for (let second = 0; second < 75; second++) {
      for (const host of 'abc') await fake.dial(host, 'EAI_AGAIN', 10_000, 333)
      if (second > 12) assert(fake.inFlight <= 1)
    }
    assert.match(fake.asked.join(''), /^abcabcabc/)
    assert.equal(await fake.dial('d', '::1', 0, 1), '::1')
  })

  it('are shared by a connection and its redials', async () => {
    const address = (await start('own')).address.replace('127.0.0.1', 'slow.test')
    const { lookup } = dns
    const answers: ((found: object[]) => void)[] = []
    Object.assign(dns, { lookup: () => new Promise((answer) => answers.push(answer)) })
    try {
      const connect = () => {
        const connection = closing(dial(address, credentials.createInsecure(), 1 << 20))
        connection.getChannel().getConnectivityState(true)
        return connection
      }
      connect().destroy()
      const redial = connect()
      assert.equal(answers.length, 1)
      answers[0]!([{ address: '127.0.0.1', family: 4 }])
      await until(() => redial.receivedBytes > 0)
    } finally {
      Object.assign(dns, { lookup })
    }
  })

  it('may take the whole timeout of kvctl', () => {
    assert.equal(connectTimeoutFor(['127.0.0.1:1', 'db.test:1'], 25_000), 25_000)
    assert.equal(connectTimeoutFor(['127.0.0.1:1', '[::1]:1', 'localhost:1'], 25_000), 3000)
  })
})
