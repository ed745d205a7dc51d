/** Reads one page of a scan (shard/reads/scan.ts) from an engine snapshot. */
import type { ScanPage, ScanPlan } from '../../shard/reads/scan.ts'
import type { Engine } from '../../storage/engine.ts'

/** The page may be short. The caller continues from the page's `next` position. */
export async function scanPage(plan: ScanPlan, engine: Engine): Promise<ScanPage> {
  // A failed engine throws here too. Inside this async function, that fails the scan rather than
  // its caller.
  const snapshot = engine.snapshot()
  try {
    const reads = plan.page()
    let step = reads.next()
    while (step.done !== true) {
      step = reads.next(await Promise.all(step.value.map((range) => snapshot.iterate(range))))
    }
    return step.value
  } finally {
    await snapshot.close()
  }
}
