/** The debug bundle and the diagnosis of a cluster that does not answer every call. */
import assert from 'node:assert/strict'
import { RingKvError, type ErrorCode } from '../../src/base/errors.ts'
import { OLDEST_SERVED } from '../../src/base/release.ts'
import { VERSION } from '../../src/base/version.ts'
import { Bundle } from '../../src/cli/kvctl/diagnostics/bundle.ts'
import { healthOf } from '../../src/console/server/cluster/snapshot.ts'
import { diagnose } from '../../src/doctor/diagnose.ts'
import { problemsOf, statusOf } from '../../src/doctor/status-problems.ts'
import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import type { AdminMethod } from '../../src/net/wire/admin-calls.ts'
import { NODES, SHARDS, STATUS } from './admin-fixture.ts'

/** A client whose other calls fail with `code`. */
function answering(more: Partial<Record<AdminMethod, object>>, code: ErrorCode): AdminClient {
  const responses = { Status: { ...STATUS, problems: [] }, ListNodes: { nodes: NODES }, ...more }
  const call = (name: AdminMethod) =>
    name in responses
      ? Promise.resolve(responses[name])
      : Promise.reject(new RingKvError(code, `${name} failed`))
  return Object.assign(new AdminClient([], { timeoutMs: 1 }), { call })
}

async function bundleOf(admin: AdminClient) {
  const options = { admin, connectTo: () => admin, nodes: [], profile: undefined }
  const bundle = new Bundle(options, () => Promise.resolve())
  const error = await bundle.collect()
  return { error, files: bundle.files.toSorted() }
}

/** The health that `kvctl status` shows, and the findings of `kvctl doctor`. */
async function verdictOn(admin: AdminClient): Promise<readonly string[]> {
  const status = await statusOf(admin)
  const findings = (await diagnose(admin)).map(({ kind, problem }) => `${kind}: ${problem}`)
  return [healthOf(status, problemsOf(status)), ...findings]
}

describe('diagnostics with calls that fail', () => {
  for (const [version, responses] of [
    [1, {}],
    [13, { ShowVersion: { version: 13 } }],
  ] as const) {
    it(`say that a cluster at version ${version} is too old, and collect no bundle`, async () => {
      const admin = answering(responses, 'UNIMPLEMENTED')
      const text = `the cluster is too old for RingKV ${VERSION}: it is at version ${version}, and needs ${OLDEST_SERVED}`
      assert.deepEqual(await verdictOn(admin), ['unavailable', `too-old: ${text}`])
      const { error, files } = await bundleOf(admin)
      assert.deepEqual([error?.message, files], [text, []])
    })
  }

  it('say that a cluster is migrating, and collect what it offers', async () => {
    const problems = [{ kind: 'migrating', text: 'under way' }]
    const admin = answering({ Status: { ...STATUS, version: VERSION, problems } }, 'NO_QUORUM')
    assert.deepEqual(await verdictOn(admin), ['unavailable', 'migrating: under way'])
    assert.deepEqual((await bundleOf(admin)).files, ['nodes.json', 'status.json'])
  })

  it('doctor keeps its other findings if the symptoms time out, and says so', async () => {
    const responses = {
      Status: { ...STATUS, problems: [{ kind: 'replicas-differ', node: 2 }] },
      ListShards: { shards: SHARDS },
      ShowVersion: { version: OLDEST_SERVED },
      ListBackups: { backups: [] },
      ListImports: { imports: [] },
    }
    assert.deepEqual(
      (await diagnose(answering(responses, 'NO_QUORUM'))).map(({ kind, nodes }) => [kind, nodes]),
      [
        ['replicas-differ', [2]],
        ['not-examined', [1, 2, 3]],
      ],
    )
  })
})
