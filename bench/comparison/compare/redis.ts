/**
 * Runs one Redis server without replicas, which syncs its append-only file after each batch of
 * commands. It is a baseline for what one disk can do, and gives none of a cluster's guarantees.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually } from '../../../test/e2e/harness/eventually.ts'
import { freePorts } from '../../../test/e2e/harness/ports.ts'
import { anyKey, anyValue, type System } from './system.ts'

const LINE_END = Buffer.from('\r\n')

/** A pipelined connection. Responses arrive in the order of the commands. */
class Pipeline {
  private readonly socket: Socket
  private readonly waiting: ((error?: Error) => void)[] = []
  private outbox: Buffer[] = []
  private rest: Buffer = Buffer.alloc(0)
  private onReply = 0

  constructor(socket: Socket) {
    this.socket = socket
    socket.setNoDelay(true)
    socket.on('data', (bytes: Buffer) => this.received(bytes))
  }

  send(words: readonly Uint8Array[], done: (error?: Error) => void): void {
    this.waiting.push(done)
    const parts = words.flatMap((word) => [Buffer.from(`$${word.length}\r\n`), word, LINE_END])
    const command = Buffer.concat([Buffer.from(`*${words.length}\r\n`), ...parts])
    if (this.outbox.push(command) > 1) return
    process.nextTick(() => {
      this.socket.write(Buffer.concat(this.outbox))
      this.outbox = []
    })
  }

  private received(bytes: Buffer): void {
    let rest = this.rest.length === 0 ? bytes : Buffer.concat([this.rest, bytes])
    for (;;) {
      const lineEnd = rest.indexOf(LINE_END)
      if (lineEnd < 0) break
      const length = rest[0] === 0x24 ? Number(rest.toString('latin1', 1, lineEnd)) : -1
      const end = lineEnd + 2 + (length < 0 ? 0 : length + 2)
      if (rest.length < end) break
      const isError = rest[0] === 0x2d
      this.waiting[this.onReply++]!(
        isError ? new Error(rest.toString('utf8', 1, lineEnd)) : undefined,
      )
      rest = rest.subarray(end)
    }
    this.waiting.splice(0, this.onReply)
    this.onReply = 0
    this.rest = rest
  }
}

/** Starts the server. Returns undefined if Redis is not installed. */
export async function startRedis(): Promise<System | undefined> {
  const about = spawnSync('redis-server', ['--version'], { encoding: 'utf8' })
  if (about.status !== 0) return undefined
  const directory = mkdtempSync(join(tmpdir(), 'ringkv-redis-'))
  const [port] = await freePorts(1)
  const server = spawn(
    'redis-server',
    [
      ...['--port', String(port), '--bind', '127.0.0.1', '--dir', directory, '--save', ''],
      ...['--appendonly', 'yes', '--appendfsync', 'always'],
    ],
    { stdio: 'ignore' },
  )
  const socket = await eventually('Redis responds', async () => {
    const attempt = connect(port!, '127.0.0.1')
    return once(attempt, 'connect').then(
      () => attempt,
      () => undefined,
    )
  })
  const pipeline = new Pipeline(socket)
  const [set, get] = ['SET', 'GET'].map((word) => Buffer.from(word))
  const begin: System['begin'] = (workload, variant) => {
    const key = (): Buffer => Buffer.from(anyKey(variant))
    if (workload === 'put') return (done) => pipeline.send([set!, key(), anyValue(variant)], done)
    return workload === 'get' ? (done) => pipeline.send([get!, key()], done) : undefined
  }
  return {
    name: 'Redis',
    version: /v=(\S+)/.exec(about.stdout)?.[1] ?? '',
    pids: [server.pid!],
    begin,
    stop: async () => {
      socket.destroy()
      const ended = once(server, 'exit')
      server.kill('SIGKILL')
      await ended
      rmSync(directory, { recursive: true, force: true })
    },
  }
}
