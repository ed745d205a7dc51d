/**
 * The program with which `S3Server` waits for its server, on the server's network: it creates the
 * bucket that its argument names, and exits when the bucket accepts a file.
 */
import { sendS3Request } from '../../../src/backup/store/s3-request.ts'
import { findS3Settings } from '../../../src/backup/store/s3-settings.ts'
import { eventually } from './eventually.ts'

const settings = findS3Settings(process.argv[2]!, process.env)

async function put(target: string, body = ''): Promise<boolean> {
  const request = { method: 'PUT', target, body: Buffer.from(body) } as const
  return (await sendS3Request(settings, request).catch(() => undefined))?.status === 200
}

await eventually(
  'the S3 server accepts a file',
  () => put('').then(() => put('ready', 'x'.repeat(4096))),
  120_000,
  200,
)
