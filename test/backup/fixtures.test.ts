/** Repositories that earlier builds have written must stay restorable. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { EncryptionKey } from '../../src/backup/repository/encryption-key.ts'
import { REPOSITORY_FORMAT } from '../../src/backup/repository/file-format.ts'
import { DirectoryStore } from '../../src/backup/store/directory-store.ts'
import { RigTime, NodeTime } from '../cluster/rig/rig-time.ts'
import { BackupRig } from './backup-rig.ts'
import { FIXTURE_KEY, FIXTURES, textOf, type ExpectedMoment } from './fixture.ts'
import { MemoryStore } from './memory-store.ts'
import { verified } from './support.ts'

describe('the fixture of a backup repository', () => {
  let directory: string
  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'ringkv-repository-'))))
  afterEach(() => rmSync(directory, { recursive: true }))

  for (let format = 1; format <= REPOSITORY_FORMAT; format++) {
    it(`in format ${format} verifies, and restores each recorded moment`, async () => {
      execFileSync('tar', ['-xzf', join(FIXTURES, `repository-${format}.tar.gz`), '-C', directory])
      const moments = JSON.parse(
        readFileSync(join(directory, 'expected.json'), 'utf8'),
      ) as ExpectedMoment[]
      const elapsedMs = (moments.at(-1)!.at - new NodeTime(new RigTime()).wallMicros()) / 1000
      const rig = await BackupRig.start(
        { nodes: 1, settings: { initialShards: 1 } },
        Math.ceil(elapsedMs),
      )
      for (const [name, key] of [
        ['plain', undefined],
        ['encrypted', new EncryptionKey(FIXTURE_KEY)],
      ] as const) {
        const files = new DirectoryStore(join(directory, name))
        assert.deepEqual((await verified(files, key)).problems, [])
        rig.store = new MemoryStore()
        for await (const { path } of files.list(''))
          rig.store.files.set(path, (await files.read(path))!)
        for (const { at, keyspaces } of moments) {
          const kvctl = rig.kvctl()
          kvctl.key = key
          const found: Record<string, string> = {}
          for (const restored of await rig.wait(kvctl.restore({ at, replace: true }))) {
            found[restored.name] = textOf(await rig.contents(restored.name))
          }
          assert.deepEqual(found, keyspaces)
          const { access } = (await rig.wait(kvctl.plan({ at }))).moment.cluster
          assert.match(JSON.stringify(access), /"report".*"hash".*"readers".*"eu:"/)
        }
      }
    })
  }
})
