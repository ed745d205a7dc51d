/** Software of other versions, as nodes of the rig can run it. */
import { RELEASE, releaseOf, type Release } from '../../../src/base/release.ts'
import { EVALUATION_VERSION } from '../../../src/shard/messages/command.ts'

/** The first one: it knows no cluster versions, nor the commands that need one. */
export const FIRST = releaseOf(RELEASE.steps.slice(0, 1))

/** The one before: it does not know the newest cluster version. */
export const BEFORE = releaseOf(RELEASE.steps.slice(0, -1))

/** The present one, but that values of so few bytes are large. */
export function withLargeFrom(largeBytes: number): Release {
  return releaseOf([...BEFORE.steps, { ...RELEASE.steps.at(-1)!, largeBytes }])
}

/** The next one, with new rules of evaluation. */
export const NEXT = releaseOf([
  ...RELEASE.steps,
  { software: '7.0.0', evaluation: EVALUATION_VERSION + 1 },
])

/** One that has forgotten how to work in a cluster of the present version. */
export const FAR = releaseOf(
  [...NEXT.steps, { software: '8.0.0', evaluation: EVALUATION_VERSION + 1 }],
  NEXT.speaks.newest,
)
