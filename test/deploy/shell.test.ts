/** Runs shellcheck, if it is installed, on every shell script. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const FOLDERS = ['deploy', 'scripts', 'test']

describe('shell files', () => {
  it('pass shellcheck', function () {
    const files = FOLDERS.flatMap((folder) =>
      readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map((name) =>
        join(ROOT, folder, name),
      ),
    )
      .filter((path) => statSync(path).isFile() && !/\.(ts|json)$/.test(path))
      .filter((path) => /^#!\/bin\/(ba)?sh\n/.test(readFileSync(path, 'latin1')))
    assert(files.length > 10)
    const { error, stdout } = spawnSync('shellcheck', files, { encoding: 'utf8' })
    if (error !== undefined) this.skip()
    assert.equal(stdout, '')
  })
})
