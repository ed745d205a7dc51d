import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import * as module from 'node:module'
import { dirname, join } from 'node:path'
import { VERSION } from '../../src/base/version.ts'
import { TemporaryDirectory } from '../storage/temporary-directory.ts'
import { kvctlProgram } from './harness/program.ts'

describe("kvctl's V8 code cache", () => {
  const directories = new TemporaryDirectory()
  let copy: string
  let bundle: string

  beforeEach(function () {
    if ('enableCompileCache' in module) this.skip()
    const built = dirname(kvctlProgram())
    copy = directories.make()
    bundle = join(copy, 'kvctl', 'main.cjs')
    cpSync(built, copy, { recursive: true, filter: (path) => !path.endsWith('.map') })
    symlinkSync(join(built, '..', '..', 'node_modules'), join(copy, 'node_modules'))
    writeFileSync(join(copy, 'package.json'), '{"type": "module"}')
    assert(existsSync(`${bundle}.v8`), 'the build wrote no code cache')
  })
  after(() => directories.removeAll())

  const version = (): string =>
    execFileSync(process.execPath, [join(copy, 'kvctl.js'), '--version'], {
      encoding: 'utf8',
    }).trim()

  it('is ignored if it is corrupt or missing', () => {
    writeFileSync(`${bundle}.v8`, readFileSync(`${bundle}.v8`).fill(0, 4096, 8192))
    assert.equal(version(), VERSION)
    rmSync(`${bundle}.v8`)
    assert.equal(version(), VERSION)
  })

  it('is not used for a bundle that has changed', () => {
    // Keep the length, which is all that V8 checks.
    const changed = 'console.log("changed");process.exit();//'
    const text = readFileSync(bundle, 'utf8')
    writeFileSync(bundle, changed.padEnd(text.length))
    assert.equal(version(), 'changed')
  })
})
