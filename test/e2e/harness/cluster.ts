/** Mocha hooks that give a suite a cluster of real processes. */
import { Cluster, type ClusterOptions } from './real-cluster.ts'

export { Cluster } from './real-cluster.ts'

/** The cluster with the default options, once a suite has asked for it. */
let shared: Promise<Cluster> | undefined

// A root hook, which runs after the tests of all files.
after(async () => {
  // A cluster that failed to start has already failed its tests and cleaned up after itself.
  const cluster = await shared?.catch(() => undefined)
  await cluster?.destroy()
})

/**
 * Provides a cluster for the enclosing `describe`. The suites of one process that give no options
 * share a cluster, so each should use its own keys; `npm test` gives each file its own process. Any
 * other cluster ends with its suite, because idle nodes use CPU time too. All nodes are restarted
 * or resumed before each test, and their logs are printed when a test fails.
 */
export function useCluster(options?: ClusterOptions): { readonly current: Cluster } {
  let cluster: Cluster | undefined
  before(async () => {
    cluster = await (options === undefined ? (shared ??= Cluster.start()) : Cluster.start(options))
  })
  if (options !== undefined) after(() => cluster?.destroy())
  beforeEach(() => cluster!.revive())
  afterEach(function () {
    if (this.currentTest?.state === 'failed') cluster?.showLogs()
  })
  return {
    get current() {
      return cluster!
    },
  }
}
