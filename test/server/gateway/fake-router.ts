import type { RoutedRequest } from '../../../src/server/common/routing/routed-request.ts'
import type { ShardRouter } from '../../../src/server/common/routing/shard-router.ts'
import { FakeTime } from '../../client/fake-time.ts'

/** A router that hands every read to `send`. */
export function fakeRouter(
  send: (request: RoutedRequest) => void,
): Pick<ShardRouter, 'read'> & { options: object } {
  return {
    options: { scheduler: new FakeTime() },
    read: (token, read, deadlineMs, done, options) =>
      send({ token, read, deadlineMs, done, options }),
  }
}
