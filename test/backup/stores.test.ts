/** The directory and S3 stores. test/operations/s3-store.test.ts uses a real S3 server. */
import assert from 'node:assert/strict'
import dns from 'node:dns'
import { mkdtempSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mock } from 'node:test'
import { Repository } from '../../src/backup/repository/repository.ts'
import { DirectoryStore } from '../../src/backup/store/directory-store.ts'
import { openStore } from '../../src/backup/store/open-store.ts'
import { RotatingSettings } from '../../src/backup/store/rotating-settings.ts'
import { sendS3Request } from '../../src/backup/store/s3-request.ts'
import { findS3Settings } from '../../src/backup/store/s3-settings.ts'
import { S3Store } from '../../src/backup/store/s3-store.ts'
import { MockS3, s3Error } from './mock-s3.ts'
import { behavesLikeAStore, listed } from './store-contract.ts'
import { failsWith, hastyRuntime } from './support.ts'

const ONE = Buffer.from('one')
const KEYS = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' }

describe('backup stores', () => {
  let directory: string
  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'ringkv-store-'))))
  afterEach(() => rmSync(directory, { recursive: true }))

  describe('a directory', () => {
    behavesLikeAStore(() => new DirectoryStore(join(directory, 'new', 'repository')))

    it('keeps its files private, and leaves no temporary file or empty directory', async () => {
      const store = new DirectoryStore(directory)
      await store.create('a/b/c', ONE)
      await store.create('a/b/c', ONE)
      assert.deepEqual(readdirSync(join(directory, 'a/b')), ['c'])
      assert.equal(statSync(join(directory, 'a/b/c')).mode & 0o077, 0)
      await store.delete('a/b/c')
      assert.deepEqual(readdirSync(join(directory, 'a')), [])
    })

    it('neither lists nor reads through a symbolic link', async () => {
      const store = new DirectoryStore(join(directory, 'repository'))
      await store.create('a/file', ONE)
      writeFileSync(join(directory, 'outside'), 'outside')
      symlinkSync(join(directory, 'outside'), join(directory, 'repository/a/link'))
      symlinkSync(directory, join(directory, 'repository/up'))
      assert.deepEqual(await listed(store, ''), ['a/file 3'])
      await failsWith(store.read('a/link'), 'rejected', /cannot read .*link/)
    })

    it('is rejected if it is a file', async () => {
      writeFileSync(join(directory, 'file'), '')
      const store = new DirectoryStore(join(directory, 'file'))
      await failsWith(Repository.open(store, undefined), 'rejected', /not a directory/)
    })
  })

  for (const location of [
    '',
    's3:/bucket',
    'S3://bucket',
    'gs://bucket/x',
    's3://',
    's3://b1/a//b',
    's3://b1/../x',
    's3://b1/x?region=y',
  ]) {
    it(`rejects the location "${location}"`, () =>
      failsWith(openStore(location, {}, hastyRuntime()), 'invalid', /s3:\/\/bucket\/prefix/))
  }

  describe('S3', () => {
    let server: MockS3
    let waits: number[]
    let store: S3Store
    before(async () => (server = await MockS3.start()))
    after(() => server.close())
    beforeEach(() => {
      server.reset()
      waits = []
      const variables = { ...KEYS, AWS_ENDPOINT_URL: server.endpoint }
      store = new S3Store('s3://bucket/some where/a+b&c/', variables, hastyRuntime(waits))
    })

    behavesLikeAStore(() => store)

    it('retries throttling and server errors with growing delays, and honors Retry-After', async () => {
      server.faults.push(s3Error(503, 'SlowDown'), s3Error(500, 'InternalError'))
      server.faults.push(
        s3Error(409, 'ConditionalRequestConflict'),
        s3Error(429, '', { 'retry-after': '7' }),
      )
      assert.equal(await store.create('a', ONE), true)
      assert.deepEqual(
        waits.slice(0, 3),
        waits.slice(0, 3).toSorted((a, b) => a - b),
      )
      assert.deepEqual(waits.slice(3), [7000])
    })

    it('gives up on a server that keeps failing', async () => {
      server.faults.push(...Array.from({ length: 20 }, () => s3Error(503, 'SlowDown')))
      await failsWith(store.read('a'), 'unavailable', /HTTP 503 SlowDown.*9 attempts/)
    })

    it('recognizes its own upload when the response was lost', async () => {
      server.faults.push((response, serve) => {
        serve()
        response.destroy()
      })
      assert.equal(await store.create('a', ONE), true)
      assert.equal(waits.length, 1)
    })

    it('repeats a download that is cut off', async () => {
      await store.create('a', ONE)
      server.faults.push((response) => {
        response.writeHead(200, { 'content-length': 3 }).write('o', () => response.destroy())
      })
      assert.deepEqual(await store.read('a'), ONE)
    })

    it('reports permanent errors at once, and follows no redirect', async () => {
      server.faults.push(s3Error(403, 'SignatureDoesNotMatch'), s3Error(404, 'NoSuchBucket'))
      const elsewhere = { location: `${server.endpoint}/other`, 'x-amz-bucket-region': 'eu-west-1' }
      server.faults.push(
        s3Error(301, 'PermanentRedirect', elsewhere),
        s3Error(507, 'XMinioStorageFull'),
      )
      await failsWith(store.read('a'), 'rejected', /HTTP 403 SignatureDoesNotMatch/)
      await failsWith(store.read('a'), 'rejected', /NoSuchBucket/)
      await failsWith(store.read('a'), 'rejected', /AWS_REGION=eu-west-1/)
      await failsWith(store.create('a', ONE), 'full', /StorageFull/)
      assert.deepEqual(waits, [])
    })

    it('does not take a broken or endless listing for a complete one', async () => {
      const pages = {
        'invalid XML': '<ListBucketResult><Contents>',
        'no continuation': '<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>',
      }
      for (const [problem, page] of Object.entries(pages)) {
        server.faults.push((response) => void response.end(page))
        await assert.rejects(listed(store, ''), new RegExp(problem))
      }
    })

    it('marks the files that are archived, and explains why they cannot be read', async () => {
      for (const path of 'abcde') await store.create(path, ONE)
      server.glacier
        .set('a', 'label')
        .set('b', 'archived')
        .set('c', 'retrieved')
        .set('e', 'archived')
      const marked: string[] = []
      for await (const { path, archived } of store.list(''))
        if (archived === true) marked.push(path)
      assert.deepEqual(marked, ['b', 'e'])
      await failsWith(store.read('b'), 'rejected', /b: it is archived.*restore-object/)
    })

    it('gives the reason for each address of a host that cannot be reached', async () => {
      const closed = await MockS3.start()
      const AWS_ENDPOINT_URL = closed.endpoint.replace('127.0.0.1', 'localhost')
      closed.close()
      const addresses = ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 }))
      const lookup = mock.method(
        dns,
        'lookup',
        (_host: string, _options: object, done: () => void) => {
          process.nextTick(done, null, addresses)
        },
      )
      const read = new S3Store('s3://bucket', { ...KEYS, AWS_ENDPOINT_URL }, hastyRuntime()).read(
        'a',
      )
      await failsWith(read, 'unavailable', /ECONNREFUSED 127.0.0.1.*127.0.0.2/).finally(() =>
        lookup.mock.restore(),
      )
    })

    it('abandons a silent server when it is interrupted', async () => {
      const controller = new AbortController()
      const runtime = { ...hastyRuntime(waits), signal: controller.signal }
      store = new S3Store('s3://bucket', { ...KEYS, AWS_ENDPOINT_URL: server.endpoint }, runtime)
      server.faults.push(() => controller.abort())
      await failsWith(store.read('a'), 'interrupted', /interrupted/)
      assert.deepEqual(waits.map(Math.round), [5000])
    })

    it('extends the timeout as an upload moves, and ends one that gets no response', async () => {
      const timers = new Set<() => void>()
      const after = (ms: number, run: () => void) => {
        waits.push(ms)
        timers.add(run)
        return { cancel: () => void timers.delete(run) }
      }
      server.faults.push(() => timers.forEach((run) => run()))
      const settings = findS3Settings('bucket', { ...KEYS, AWS_ENDPOINT_URL: server.endpoint })
      const request = { method: 'PUT', target: 'a', body: Buffer.alloc(200_000) } as const
      await assert.rejects(
        sendS3Request(settings, request, undefined, { after }),
        /no response for 33 s/,
      )
      assert.deepEqual(waits, [30_000, 31_000, 32_000, 33_000])
      assert.equal(timers.size, 0)
    })

    it('outlasts a credentials file that is empty, and then half written', async () => {
      const file = join(directory, 'credentials')
      const text = '[default]\naws_access_key_id = id\naws_secret_access_key = secret'
      const variables = { AWS_SHARED_CREDENTIALS_FILE: file, AWS_ENDPOINT_URL: server.endpoint }
      store = new S3Store('s3://bucket', variables, hastyRuntime())
      writeFileSync(file, text)
      await store.create('a', ONE)
      writeFileSync(file, '')
      assert.deepEqual(await store.read('a'), ONE)
      writeFileSync(file, text.slice(0, -2))
      server.faults.push((response, serve) => {
        writeFileSync(file, text)
        s3Error(403, 'SignatureDoesNotMatch')(response, serve)
      })
      assert.deepEqual(await store.read('a'), ONE)
    })

    it('holds no repository on a server that ignores If-None-Match', async () => {
      server.isConditional = false
      const created = Repository.create(store, undefined, { clusterId: 'c', keyspaces: null })
      await failsWith(created, 'rejected', /does not support create-only writes/)
      assert.deepEqual(await listed(store, ''), [])
    })
  })

  describe('S3 settings', () => {
    const endpoint = { AWS_ENDPOINT_URL: 'http://127.0.0.1:9' }

    it('come from the variables first, then from the selected profile', () => {
      const files = {
        AWS_SHARED_CREDENTIALS_FILE: join(directory, 'credentials'),
        AWS_CONFIG_FILE: join(directory, 'config'),
      }
      const section = (name: string) =>
        `[${name}]\naws_access_key_id = ${name}\naws_secret_access_key = a/b+c=\n`
      writeFileSync(files.AWS_SHARED_CREDENTIALS_FILE, section('default') + section('eu.prod'))
      writeFileSync(
        files.AWS_CONFIG_FILE,
        '[profile eu.prod]\nregion = eu-west-1\nendpoint_url = http://127.0.0.1:8/',
      )
      assert.equal(findS3Settings('b', files).credentials.accessKeyId, 'default')
      assert.equal(findS3Settings('b', { ...files, ...KEYS }).credentials.accessKeyId, 'id')
      assert.deepEqual(findS3Settings('b', { ...files, AWS_PROFILE: 'eu.prod' }), {
        bucketUrl: 'http://127.0.0.1:8/b/',
        region: 'eu-west-1',
        ca: undefined,
        credentials: { accessKeyId: 'eu.prod', secretAccessKey: 'a/b+c=' },
      })
    })

    function settingsOf(config: string, variables = {}) {
      writeFileSync(join(directory, 'config'), config)
      return findS3Settings('b', { HOME: directory, AWS_CONFIG_FILE: '~/config', ...variables })
    }

    it('keep # and ; within a secret, and drop comments and quotes', () => {
      for (const secret of ['a#b;c', 'a#b;c # note', '"a#b;c"', "'a#b;c'", 'a\\#b\\;c']) {
        const config = `\uFEFF[profile  "default"] ; note\r\n  AWS_ACCESS_KEY_ID: id\r\n  aws_secret_access_key=${secret}`
        assert.deepEqual(settingsOf(config).credentials, {
          accessKeyId: 'id',
          secretAccessKey: 'a#b;c',
        })
      }
    })

    it('take the endpoint for S3 before the general one, and none of another service', () => {
      const at = (port: number) => `endpoint_url = http://127.0.0.1:${port}\n`
      const services = `[services own]\ns3 =\n  ${at(1)}sqs =\n  ${at(2)}`
      const portOf = (profile: string, variables = {}) =>
        new URL(settingsOf(`${services}[default]\n${profile}`, { ...KEYS, ...variables }).bucketUrl)
          .port
      assert.equal(portOf(`services = own\n${at(3)}`), '1')
      assert.equal(portOf('services = own', endpoint), '9')
      assert.equal(portOf(`${at(3)}sqs =\n  ${at(4)}`), '3')
      assert.equal(portOf(`s3 =\n  ${at(5)}`), '5')
      assert.throws(() => portOf('services = absent'), /"absent", which does not exist/)
    })

    it('name a source of credentials that is not supported', () => {
      assert.throws(() => settingsOf('[default]\nsso_session = a'), /sso_session is not supported/)
    })

    it('keep their endpoint at every stage of a rewrite, and take the new credentials', () => {
      const textOf = (id: string) =>
        `[default]\naws_access_key_id=${id}\naws_secret_access_key=s\nendpoint_url=http://127.0.0.1:9`
      let text = textOf('old')
      const notices: string[] = []
      const settings = new RotatingSettings(
        () => settingsOf(text),
        (notice) => notices.push(notice),
      )
      const { bucketUrl } = settings.current()
      for (let length = 0; text !== textOf('new'); length++) {
        text = textOf('new').slice(0, length)
        assert.equal(settings.current().bucketUrl, bucketUrl)
      }
      assert.equal(settings.current().credentials.accessKeyId, 'new')
      assert.match(notices[0]!, /keeping the previous S3 settings: no S3 credentials/)
    })

    it('address AWS by region if there is no endpoint', () => {
      const urlOf = (bucket: string) =>
        findS3Settings(bucket, { ...KEYS, AWS_REGION: 'eu-west-1' }).bucketUrl
      assert.equal(urlOf('b-1'), 'https://b-1.s3.eu-west-1.amazonaws.com/')
      assert.equal(urlOf('b.1'), 'https://s3.eu-west-1.amazonaws.com/b.1/')
    })

    it('are rejected if they are missing, partial or malformed', () => {
      for (const [variables, text] of [
        [endpoint, /no S3 credentials/],
        [{ ...endpoint, AWS_ACCESS_KEY_ID: 'id' }, /need both/],
        [{ ...endpoint, ...KEYS, AWS_PROFILE: 'absent' }, /does not exist/],
        [{ ...endpoint, ...KEYS, AWS_REGION: 'a/b' }, /not an S3 region/],
        [{ ...endpoint, ...KEYS, AWS_SESSION_TOKEN: 'a\nb' }, /control character/],
        [{ ...KEYS, AWS_ENDPOINT_URL: '127.0.0.1:9' }, /must be a URL/],
      ] as const) {
        assert.throws(() => findS3Settings('b', variables), text)
      }
    })
  })
})
