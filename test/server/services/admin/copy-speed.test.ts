import assert from 'node:assert/strict'
import { SNAPSHOT_NOTE } from '../../../../src/placement/state/operator.ts'
import { slowCopyCause } from '../../../../src/server/services/admin/copy-speed.ts'

describe('the cause of a slow copy', () => {
  const action = { kind: 'replace', add: 4, remove: 1 }
  const operator = { action, state: 'running', step: 1, note: SNAPSHOT_NOTE }
  const copy = { operator, sender: 1, bytes: 1e6 }
  const cause = (report = {}, more = {}) => {
    const reports = [{ node: 1, healthFlags: {}, ...report }]
    const speed = { copies: [copy], bytes: 1000, ms: 10_000, snapshotRate: 1000, reports }
    return slowCopyCause({ ...speed, ...more } as never)
  }

  it('is empty at the full rate, without a limit or a copy, and at the start', () => {
    for (const more of [{ bytes: 9000 }, { snapshotRate: 0 }, { copies: [] }, { ms: 2000 }])
      assert.equal(cause({ snapshotRate: 100 }, more), '')
  })

  it('names a node only if it sends or receives', () => {
    assert.match(cause({ snapshotRate: 100 }), /^node 1 is under load/)
    assert.equal(cause({ node: 4, healthFlags: { slow: 'disk' } }), 'node 4 has a slow disk')
    assert.match(cause({ node: 2, healthFlags: { slow: 'disk' } }), /^no node reports a cause/)
    assert.match(cause({ node: 4, snapshotRate: 100 }), /^no node reports a cause/)
  })

  it('tells small shards and the log from the snapshot', () => {
    assert.match(cause({}, { copies: [{ ...copy, bytes: 10 }] }), /shards are small/)
    const copies = [{ ...copy, operator: { ...operator, note: '' } }]
    assert.match(cause({}, { copies }), /catching up on the log/)
  })
})
