/** A store under a prefix of an S3 bucket. Files are small enough to need no multipart upload. */
import { createHash } from 'node:crypto'
import type { XmlElement } from '@rgrove/parse-xml'
import { messageOf } from '../../base/message-of.ts'
import { backoffMs } from '../../base/backoff.ts'
import type { Timer } from '../../base/clock.ts'
import { printable, quoted } from '../../base/printable.ts'
import { randomJitter } from '../../client/dispatch/random.ts'
import { BackupError } from '../errors.ts'
import { checkInterrupted, sleep, type Runtime } from '../runtime.ts'
import { RotatingSettings } from './rotating-settings.ts'
import {
  childrenOf,
  rootOf,
  sendS3Request,
  textOf,
  type S3Request,
  type S3Response,
} from './s3-request.ts'
import { findS3Settings, type S3Settings, type Variables } from './s3-settings.ts'
import type { Store, StoredFile } from './store.ts'

/** With these delays, a request is retried for 11 to 23 seconds. */
const ATTEMPTS = 9
const BACKOFF_MS = { first: 100, max: 10_000 }
const RETRY_AFTER_MS_MAX = 30_000
/** How long requests may go on after an interruption, to end a step and release the lock. */
const STOP_GRACE_MS = 5000
/** The statuses with which servers deny a wrong key, signature or session token. */
const DENIED_STATUSES = [400, 401, 403]
const TRANSIENT_STATUSES = [408, 429, 500, 502, 503, 504]
/** Errors with a 4xx status that a retry can cure: a slow or corrupted upload, or a write race. */
const TRANSIENT_CODES = [
  ...['RequestTimeout', 'IncompleteBody', 'BadDigest', 'XAmzContentSHA256Mismatch'],
  ...['ConditionalRequestConflict', 'OperationAborted'],
]
const FULL_CODES = /QuotaExceeded|StorageFull|InsufficientCapacity/
const ARCHIVE_CLASSES = ['GLACIER', 'DEEP_ARCHIVE']
const ARCHIVED_CODE = 'InvalidObjectState'

export class S3Store implements Store {
  readonly location: string
  /** Empty, or ending with `/`. */
  private readonly prefix: string
  private readonly settings: RotatingSettings
  private readonly runtime: Runtime
  private readonly jitter = randomJitter()
  /** Monotonic time at which requests are aborted; undefined until the work is interrupted. */
  private stopAtMs: number | undefined

  /** @param url `s3://bucket/prefix` */
  constructor(url: string, variables: Variables, runtime: Runtime) {
    const [bucket = '', ...parts] = url.slice('s3://'.length).replace(/\/$/, '').split('/')
    const isPart = (part: string) => /^[^\p{Cc}?#\\]+$/u.test(part) && part !== '.' && part !== '..'
    if (!/^[A-Za-z0-9][\w.-]{1,254}$/.test(bucket) || !parts.every(isPart)) {
      throw new BackupError('invalid', `${quoted(url)} is not of the form s3://bucket/prefix`)
    }
    this.prefix = parts.map((part) => `${part}/`).join('')
    this.location = ['s3:/', bucket, ...parts].join('/')
    this.settings = new RotatingSettings(() => findS3Settings(bucket, variables), runtime.notify)
    this.runtime = runtime
  }

  async create(path: string, content: Buffer): Promise<boolean> {
    // Buckets with Object Lock reject an upload without Content-MD5.
    const md5 = createHash('md5').update(content).digest('base64')
    const headers = { 'if-none-match': '*', 'content-md5': md5 }
    const request = { method: 'PUT', target: this.keyOf(path), headers, body: content } as const
    const { status } = await this.send('write', path, request, 'PreconditionFailed')
    // The file may come from an earlier attempt of this call, whose response was lost.
    return status !== 412 || (await this.read(path))?.equals(content) === true
  }

  async read(path: string): Promise<Buffer | undefined> {
    const request = { method: 'GET', target: this.keyOf(path) } as const
    const response = await this.send('read', path, request, 'NoSuchKey', ARCHIVED_CODE)
    if (isArchivedError(response)) {
      const why = `it is archived (${ARCHIVED_CODE}); retrieve it with "aws s3api restore-object", and exempt the repository from archiving`
      throw this.failure('rejected', 'read', path, why)
    }
    return response.status === 404 ? undefined : response.body
  }

  async *list(directory: string): AsyncIterable<StoredFile> {
    const prefix = this.prefix + directory
    const headers = { 'x-amz-optional-object-attributes': 'RestoreStatus' }
    let isArchiveConfirmed = false
    for (let token = ''; ;) {
      const next = token === '' ? '' : `&continuation-token=${encodeURIComponent(token)}`
      const target = `?list-type=2&prefix=${encodeURIComponent(prefix)}${next}`
      const { body } = await this.send('list', directory, { method: 'GET', target, headers })
      const page = rootOf(body, 'ListBucketResult')
      if (page === undefined) throw this.failure('unavailable', 'list', directory, 'invalid XML')
      for (const entry of childrenOf(page, 'Contents')) {
        const key = textOf(entry, 'Key')
        // Consoles and some servers represent a directory as an empty object.
        if (!key.startsWith(prefix) || key.endsWith('/')) continue
        const path = key.slice(this.prefix.length)
        const bytes = Number(textOf(entry, 'Size'))
        const mayBeArchived = bytes > 0 && isListedAsArchived(entry)
        // On some servers the storage class is only a label, so one refused read must confirm it.
        if (mayBeArchived) isArchiveConfirmed ||= await this.isArchived(path)
        yield { path, bytes, archived: mayBeArchived && isArchiveConfirmed }
      }
      if (textOf(page, 'IsTruncated') !== 'true') return
      const previous = token
      token = textOf(page, 'NextContinuationToken')
      if (token === '' || token === previous) {
        throw this.failure('rejected', 'list', directory, 'a partial listing has no continuation')
      }
    }
  }

  async delete(path: string): Promise<void> {
    await this.send('delete', path, { method: 'DELETE', target: this.keyOf(path) }, 'NoSuchKey')
  }

  private async isArchived(path: string): Promise<boolean> {
    const headers = { range: 'bytes=0-0' }
    const request = { method: 'GET', target: this.keyOf(path), headers } as const
    return isArchivedError(await this.send('read', path, request, 'NoSuchKey', ARCHIVED_CODE))
  }

  private keyOf(path: string): string {
    return (this.prefix + path).split('/').map(encodeURIComponent).join('/')
  }

  /** Returns a successful response, or one with an `expected` error code. */
  private async send(
    verb: string,
    path: string,
    request: S3Request,
    ...expected: string[]
  ): Promise<S3Response> {
    for (let attempt = 1; ; attempt++) {
      const settings = this.settings.current()
      const response = await this.sendOnce(settings, request).catch(reasonOf)
      let waitMs = backoffMs(attempt, BACKOFF_MS.first, BACKOFF_MS.max, this.jitter)
      let problem: string
      let kind: BackupError['kind'] = 'unavailable'
      if (typeof response === 'string') problem = `${hostOf(settings)}: ${response}`
      else {
        const { status, headers } = response
        if (status >= 200 && status < 300) {
          this.settings.onAccepted(settings)
          return response
        }
        const { code, text } = errorOf(response)
        if (expected.includes(code)) return response
        if (status === 507 || FULL_CODES.test(code)) throw this.failure('full', verb, path, text)
        if (!TRANSIENT_STATUSES.includes(status) && !TRANSIENT_CODES.includes(code)) {
          kind = 'rejected'
          const mayPass = DENIED_STATUSES.includes(status) && this.settings.isRotating(settings)
          if (!mayPass) throw this.failure(kind, verb, path, text)
        }
        const askedMs = Number(headers['retry-after']) * 1000 || 0
        waitMs = Math.max(waitMs, Math.min(askedMs, RETRY_AFTER_MS_MAX))
        problem = text
      }
      checkInterrupted(this.runtime)
      if (attempt === ATTEMPTS) {
        throw this.failure(kind, verb, path, `${problem} (${ATTEMPTS} attempts)`)
      }
      await sleep(this.runtime, waitMs)
    }
  }

  private async sendOnce(settings: S3Settings, request: S3Request): Promise<S3Response> {
    const { clock, scheduler, signal } = this.runtime
    const controller = new AbortController()
    let timer: Timer | undefined
    const abortSoon = (): void => {
      const nowMs = clock.monotonicMs()
      this.stopAtMs ??= nowMs + STOP_GRACE_MS
      if (nowMs >= this.stopAtMs) controller.abort()
      else timer = scheduler.after(this.stopAtMs - nowMs, () => controller.abort())
    }
    if (signal.aborted) abortSoon()
    else signal.addEventListener('abort', abortSoon)
    try {
      return await sendS3Request(settings, request, controller.signal)
    } finally {
      timer?.cancel()
      signal.removeEventListener('abort', abortSoon)
    }
  }

  private failure(kind: BackupError['kind'], verb: string, path: string, why: string): BackupError {
    return new BackupError(kind, `cannot ${verb} ${this.location}/${path}: ${why}`)
  }
}

/** A retrieved file keeps its storage class, and has a date until which it can be read. */
function isListedAsArchived(entry: XmlElement): boolean {
  const [retrieval] = childrenOf(entry, 'RestoreStatus')
  return (
    ARCHIVE_CLASSES.includes(textOf(entry, 'StorageClass')) &&
    textOf(retrieval, 'RestoreExpiryDate') === ''
  )
}

function isArchivedError(response: S3Response): boolean {
  return response.status >= 400 && errorOf(response).code === ARCHIVED_CODE
}

/** If all addresses of a host fail, the error has no message of its own. */
function reasonOf(error: unknown): string {
  return error instanceof AggregateError ? error.errors.map(messageOf).join(', ') : messageOf(error)
}

function hostOf({ bucketUrl }: S3Settings): string {
  return new URL(bucketUrl).host
}

function errorOf({ status, headers, body }: S3Response): { code: string; text: string } {
  const error = rootOf(body, 'Error')
  const code = status === 412 ? 'PreconditionFailed' : textOf(error, 'Code')
  const region = headers['x-amz-bucket-region']
  const parts = [
    `HTTP ${status} ${code}`.trim(),
    textOf(error, 'Message').slice(0, 300),
    typeof region === 'string' && status !== 403 ? `the bucket is in AWS_REGION=${region}` : '',
  ]
  return { code, text: printable(parts.filter((part) => part !== '').join(': ')) }
}
