/**
 * Parses the JSON of a large transaction or batch before the request is dispatched, a slice in each
 * event-loop turn. Megabytes of short tokens take seconds. Requests take their turns one by one.
 * A very large one waits here even without JSON, since decoding its lists may have taken a turn.
 */
import type { Scheduler } from '../../../base/clock.ts'
import { WaitQueue, type WaitQueueOptions } from '../../../flow/wait-queue.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { parseAhead, textLengthOf, type DocumentSource } from './document-codec.ts'
import type { RequestContext } from '../../../net/wire/request-context.ts'

/** The characters of JSON after which a turn begins no further document. */
const SLICE_LENGTH = 128 << 10

const LARGE_REQUEST_BYTES = 2 << 20

export class DocumentQueue {
  private readonly context: RequestContext
  private readonly scheduler: Pick<Scheduler, 'endOfTurn'>
  private readonly waiting: WaitQueue
  private isParsing = false
  private readonly queued = new WeakSet<wire.Request>()

  constructor(context: RequestContext, options: WaitQueueOptions) {
    this.context = context
    this.scheduler = options.scheduler
    this.waiting = new WaitQueue(options, () => !this.isParsing)
  }

  /**
   * Whether the request must be added before it is dispatched.
   * @param bytes its encoded size
   */
  isNeededFor(request: wire.Request, bytes = 0): boolean {
    const { body } = request
    if (body !== 'transact' && body !== 'commit' && body !== 'batchPut') return false
    if (bytes > LARGE_REQUEST_BYTES) return !this.queued.has(request)
    const sources = sourcesOf(request)
    if (sources.length < 2 || this.queued.has(request)) return false
    return sources.reduce((sum, source) => sum + textLengthOf(source), 0) > SLICE_LENGTH
  }

  add(request: wire.Request, done: () => void): void {
    this.queued.add(request)
    this.waiting.add({ done: () => this.parse(sourcesOf(request), done) })
    this.waiting.wake()
  }

  private parse(sources: DocumentSource[], done: () => void): void {
    const step = (): void => {
      if (sources.length === 0) {
        this.isParsing = false
        this.waiting.wake()
        done()
        return
      }
      for (let length = 0; length < SLICE_LENGTH && sources.length > 0;) {
        const source = sources.pop()!
        parseAhead(this.context, source)
        length += textLengthOf(source)
      }
      this.scheduler.endOfTurn(step)
    }
    this.isParsing = true
    this.scheduler.endOfTurn(step)
  }
}

function sourcesOf({ transact, commit, batchPut }: wire.Request): DocumentSource[] {
  const sources: DocumentSource[] = []
  for (const operations of [transact?.then, transact?.otherwise, commit?.writes]) {
    for (const { put, patch } of operations ?? []) {
      if (typeof put?.value?.json === 'string') sources.push({ value: put.value })
      if (patch) sources.push({ patch })
    }
  }
  for (const parts of [transact?.compare, batchPut?.puts]) {
    for (const { value } of parts ?? [])
      if (typeof value?.json === 'string') sources.push({ value })
  }
  return sources
}
