/** Release 0.6: watches of a partition, and the interval of their progress events. */
import type * as sdk from 'ringkv-client'

declare const kv: sdk.RingKvClient
interface FeedOptions extends sdk.WatchOptions {
  readonly name: string
}

async function* follow<Options extends FeedOptions>(
  options: Options,
): AsyncGenerator<sdk.WatchChange> {
  for await (const event of kv.watch(options)) if (event.type !== 'progress') yield event
}
follow({ name: 'cart', partitionOf: '{ada}', progress: true, progressIntervalMs: 100 })
const events: ReturnType<sdk.RingKvClient['watch']> = kv.watch({ key: 'k' })
for await (const event of events) event satisfies sdk.WatchEvent
