import assert from 'node:assert/strict'
import type { Key } from '../../../../src/base/ids.ts'
import { positionToShow } from '../../../../src/server/gateway/read/scan-cursors.ts'

describe('the cursor of a page that stops below its range', () => {
  it('does not move back, even at a key that exceeds a lowered keyBytes', () => {
    const page = { start: 'tenant:b', end: '' } as Parameters<typeof positionToShow>[0]
    for (const keyBytes of [1, 8, 9, 4096]) {
      for (const key of ['tenant:a', 'tenant:a1', 'tenant:a\xff\xff1'] as Key[]) {
        const shown = positionToShow(page, { token: 7, key }, 7, keyBytes)!
        assert(key <= shown.key && shown.key < page.start, `${key} with keyBytes ${keyBytes}`)
      }
    }
  })
})
