/** The declarations whose doc comments appear in the reference pages; read by declarations.ts. */
export type * as Sdk from '../../src/client/index.ts'
export type * as Testing from '../../src/local-cluster/testing.ts'
export type { Settings as ClusterSettings } from '../../src/placement/state/settings.ts'
