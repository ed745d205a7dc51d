/** What an area of the comparison yields, and how it reaches a checkout. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

export interface Result {
  readonly outcome: string
  /** One line for each key. */
  readonly stored: string
}
export type Cases = AsyncGenerator<[name: string, results: readonly Result[]]>

export const importFrom = (root: string, file: string) =>
  import(pathToFileURL(join(root, file)).href)

export async function rigOf(root: string) {
  const { RigCluster } = await importFrom(root, 'test/cluster/rig/rig-cluster.ts')
  const { RigSdk } = await importFrom(root, 'test/cluster/rig/rig-sdk.ts')
  return { RigCluster, RigSdk }
}
