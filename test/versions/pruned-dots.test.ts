import assert from 'node:assert/strict'
import { NEVER, timestamp } from '../../src/base/ids.ts'
import { pagesSince } from '../../src/versions/pruned-dots.ts'
import type { PrunedPage, Version } from '../../src/versions/version.ts'

describe('the record of pruned entries', () => {
  const older: PrunedPage = { timestamp: timestamp(5), droppedBefore: 2, previous: NEVER, dots: [] }
  const newer = { ...older, timestamp: timestamp(9), droppedBefore: 6, previous: older.timestamp }
  const head = { clock: { dropped: 8 }, pruned: newer } as Version

  it('has the pages back to a context', () => {
    assert.deepEqual(
      [8, 6, 2].map((since) => pagesSince(head, since, () => older)),
      [[], [newer], [newer, older]],
    )
  })

  it('is unusable if history has lost a page, or if it begins after the context', () => {
    assert.deepEqual(
      [pagesSince(head, 5, () => undefined), pagesSince(head, 1, () => older)],
      [undefined, undefined],
    )
  })
})
