/** An S3 endpoint on loopback with one bucket, two keys per listing page, and scripted faults. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { basename } from 'node:path'
import { buffer } from 'node:stream/consumers'

const PAGE_KEYS = 2

/** Handles one request in place of the server. `serve` executes it without responding. */
type Fault = (response: ServerResponse, serve: () => void) => void

export function s3Error(status: number, code: string, headers = {}): Fault {
  return (response) => void response.writeHead(status, headers).end(errorOf(code))
}

export class MockS3 {
  /** Each is used for one request. */
  faults: Fault[] = []
  isConditional = true
  /** The objects of the class GLACIER, by file name. On some servers it is only a `label`. */
  readonly glacier = new Map<string, 'archived' | 'retrieved' | 'label'>()
  private readonly objects = new Map<string, Buffer>()
  private readonly server = createServer((request, response) => {
    void buffer(request).then((body) => {
      const fault = this.faults.shift()
      if (fault !== undefined) {
        fault(response, () => this.serve(request, body))
        return
      }
      const [status, content] = this.serve(request, body)
      response.writeHead(status).end(content)
    })
  })

  static async start(): Promise<MockS3> {
    const mock = new MockS3()
    await once(mock.server.listen(0, '127.0.0.1'), 'listening')
    return mock
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`
  }

  reset(): void {
    this.faults = []
    this.isConditional = true
    this.objects.clear()
    this.glacier.clear()
  }

  close(): void {
    this.server.close()
    this.server.closeAllConnections()
  }

  private serve(
    { method, url, headers }: IncomingMessage,
    body: Buffer,
  ): [number, string | Buffer] {
    const { pathname, searchParams } = new URL(url!, this.endpoint)
    const key = decodeURIComponent(pathname.slice('/bucket/'.length))
    const stored = this.objects.get(key)
    if (key === '') return [200, this.page(searchParams, headers)]
    if (method === 'GET' && this.glacier.get(basename(key)) === 'archived') {
      return [403, errorOf('InvalidObjectState')]
    }
    if (method === 'GET') return stored ? [200, stored] : [404, errorOf('NoSuchKey')]
    if (method === 'DELETE') this.objects.delete(key)
    else if (stored && this.isConditional && headers['if-none-match'] === '*') {
      return [412, errorOf('PreconditionFailed')]
    } else this.objects.set(key, body)
    return [200, '']
  }

  private page(query: URLSearchParams, headers: IncomingMessage['headers']): string {
    const after = query.get('continuation-token') ?? ''
    const rest = [...this.objects.keys()]
      .filter((key) => key.startsWith(query.get('prefix')!) && key > after)
      .sort()
    const keys = rest.slice(0, PAGE_KEYS)
    const element = (name: string, content: unknown) => `<${name}>${String(content)}</${name}>`
    const escaped = (text = '') => text.replaceAll('&', '&amp;')
    const storageOf = (key: string) => {
      const state = this.glacier.get(basename(key))
      const isAsked = headers['x-amz-optional-object-attributes'] === 'RestoreStatus'
      const status = element('RestoreStatus', element('RestoreExpiryDate', '2100-01-01T00:00:00Z'))
      return (
        element('StorageClass', state === undefined ? 'STANDARD' : 'GLACIER') +
        (isAsked && state === 'retrieved' ? status : '')
      )
    }
    const contents = keys.map((key) =>
      element(
        'Contents',
        element('Key', escaped(key)) +
          element('Size', this.objects.get(key)!.length) +
          storageOf(key),
      ),
    )
    return element(
      'ListBucketResult',
      contents.join('') +
        element('IsTruncated', rest.length > keys.length) +
        element('NextContinuationToken', escaped(keys.at(-1))),
    )
  }
}

function errorOf(code: string): string {
  return `<?xml version="1.0"?><Error><Code>${code}</Code><Message>failed</Message></Error>`
}
