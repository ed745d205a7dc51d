/** Release 0.4: the admin client, and cluster ids. */
import * as sdk from 'ringkv-client'

declare const shared: sdk.ConnectOptions
declare const untyped: any
await using admin = await sdk.RingKv.connectAdmin([], shared)
await sdk.RingKv.connect([], { ...shared, clusterId: 'id' })

const create = <Rules extends sdk.NewKeyspace>(rules: Rules): Promise<sdk.Keyspace> =>
  admin.createKeyspace('shop', rules)
;(await admin.alterKeyspace('shop', untyped)).name
;(await admin.status()) satisfies sdk.ClusterStatus
const fake: Pick<sdk.RingKvAdmin, 'takeHold' | 'listKeyspaces'> = {
  takeHold: (options: sdk.HoldOptions): Promise<sdk.Hold> => admin.takeHold(options),
  listKeyspaces: async (): Promise<sdk.KeyspaceUsage[]> => [],
}
await fake.takeHold({ purpose: 'report', lifeMs: 1000 })
