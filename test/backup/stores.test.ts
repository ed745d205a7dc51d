/** The directory and S3 stores. test/operations/s3-store.test.ts uses a real S3 server. */
import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Repository } from '../../src/backup/repository/repository.ts'
import { DirectoryStore } from '../../src/backup/store/directory-store.ts'
import { openStore } from '../../src/backup/store/open-store.ts'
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
        ...{ bucketUrl: 'http://127.0.0.1:8/b/', region: 'eu-west-1', ca: undefined },
        credentials: { accessKeyId: 'eu.prod', secretAccessKey: 'a/b+c=' },
      })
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
