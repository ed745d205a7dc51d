/** Mocha hooks that share clusters of real processes between test files. */
import { Cluster, type ClusterOptions } from './real-cluster.ts'

export { Cluster } from './real-cluster.ts'

/** The running clusters, keyed by their options. */
const shared = new Map<string, Promise<Cluster>>()

// A root hook, which runs after the tests of all files.
after(async () => {
  // A cluster that failed to start has already failed its tests and cleaned up after itself.
  const started = await Promise.allSettled(shared.values())
  for (const it of started) if (it.status === 'fulfilled') await it.value.destroy()
})

/**
 * Provides a cluster for the enclosing `describe`. Suites with the same options share one cluster,
 * so each should use its own keys. All nodes are restarted or resumed before each test, and their
 * logs are printed when a test fails.
 */
export function useCluster(options: ClusterOptions = {}): { readonly current: Cluster } {
  const name = JSON.stringify(options)
  let cluster: Cluster | undefined
  before(async () => {
    const starting = shared.get(name) ?? Cluster.start(options)
    shared.set(name, starting)
    cluster = await starting
  })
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
