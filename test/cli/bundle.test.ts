/**
 * The debug bundle and the diagnosis with nodes of an older release, and with calls that time out.
 */
import assert from 'node:assert/strict'
import { RingKvError, type ErrorCode } from '../../src/base/errors.ts'
import { Bundle } from '../../src/cli/kvctl/diagnostics/bundle.ts'
import { diagnose } from '../../src/doctor/diagnose.ts'
import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import type { AdminMethod, AdminResponse } from '../../src/net/wire/admin-calls.ts'
import { NODES, SHARDS, STATUS } from './admin-fixture.ts'

/** Has the calls of the first release, and reports differing replicas as release 0.5.0 does. */
class OlderCluster extends AdminClient {
  symptomsError: ErrorCode = 'UNIMPLEMENTED'

  override call<Name extends AdminMethod>(name: Name): Promise<AdminResponse<Name>> {
    const text = 'the replica of shard 1 on node 2 differs from the others at key "planted" of …'
    const responses: Partial<Record<AdminMethod, object>> = {
      Status: { ...STATUS, problems: [{ kind: 'replicas-differ', node: 2, text }] },
      ListNodes: { nodes: NODES },
      ListShards: { shards: SHARDS },
    }
    if (name in responses) return Promise.resolve(responses[name] as AdminResponse<Name>)
    const code = name === 'ListSymptoms' ? this.symptomsError : 'UNIMPLEMENTED'
    return Promise.reject(new RingKvError(code, `${name} failed`))
  }
}

describe('diagnostics with calls that fail', () => {
  it('the bundle has what an older cluster offers, without the keys in its status', async () => {
    const admin = new OlderCluster([], { timeoutMs: 1 })
    const files = new Map<string, string>()
    const bundle = new Bundle(
      { admin, connectTo: () => admin, nodes: [], profile: undefined },
      (name, content) => {
        files.set(name, String(content))
        return Promise.resolve()
      },
    )
    assert.equal(await bundle.collect(), undefined)
    assert.deepEqual([...files.keys()].sort(), [
      'doctor.json',
      'nodes.json',
      'shards.json',
      'status.json',
    ])
    assert.match(files.get('doctor.json')!, /on node 2 differs from the others"/)
    assert.doesNotMatch([...files.values()].join(), /planted/)
  })

  it('doctor keeps its other findings if the symptoms time out, and says so', async () => {
    const admin = new OlderCluster([], { timeoutMs: 1 })
    admin.symptomsError = 'NO_QUORUM'
    assert.deepEqual(
      (await diagnose(admin)).map(({ kind, nodes }) => [kind, nodes]),
      [
        ['replicas-differ', [2]],
        ['not-examined', [1, 2, 3]],
      ],
    )
  })
})
