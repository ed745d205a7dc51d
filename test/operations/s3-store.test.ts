/** The S3 store against a real server. The restore drill is a chapter of hosts.test.ts. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { S3Store } from '../../src/backup/store/s3-store.ts'
import { inParallel } from '../../src/base/parallel.ts'
import { behavesLikeAStore, listed } from '../backup/store-contract.ts'
import { failsWith, hastyRuntime } from '../backup/support.ts'
import { isS3ServerInstalled, S3Server } from '../e2e/harness/s3-server.ts'

describe('the store on a real S3 server', () => {
  let server: S3Server
  before(async function () {
    if (!isS3ServerInstalled()) this.skip()
    server = await S3Server.start()
  })
  after(() => (server as S3Server | undefined)?.stop())

  let count = 0
  const storeWith = (variables = {}, url = server.url(`a b+c=é(${++count})`)) =>
    new S3Store(url, { ...server.variables, ...variables }, hastyRuntime())

  behavesLikeAStore(storeWith)

  it('lists more files than fit in one page', async () => {
    const store = storeWith()
    const paths = Array.from({ length: 1100 }, (_, index) => `many/${index % 7}/${index}`)
    await inParallel(paths, 16, async (path) => {
      await store.create(path, Buffer.alloc(0))
    })
    assert.deepEqual(await listed(store, ''), paths.map((path) => `${path} 0`).sort())
  })

  it('uploads a large file once, and refuses to overwrite it', async () => {
    const store = storeWith()
    const content = randomBytes(9_000_001)
    assert.equal(await store.create('large', content), true)
    assert.equal(await store.create('large', content.subarray(1)), false)
    assert.equal((await store.read('large'))?.equals(content), true)
  })

  it('reports a wrong secret and a missing bucket', async () => {
    await failsWith(
      storeWith({ AWS_SECRET_ACCESS_KEY: 'wrong' }).read('a'),
      'rejected',
      /403 SignatureDoesNotMatch/,
    )
    await failsWith(storeWith({}, 's3://absent/x').read('a'), 'rejected', /NoSuchBucket/)
  })
})
