import type { NodeContext } from '../common/context/node-context.ts'
import type { KeyIndex } from './indexes/key-index.ts'
import type { ScanCache } from './scan-cache/scan-cache.ts'

/** The node's context, with what the store derives from its rows. Both see every engine write. */
export interface StoreContext extends NodeContext {
  readonly keyIndex: KeyIndex
  readonly scanCache: ScanCache
}
