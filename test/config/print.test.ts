import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  resolveConfig,
  settingsOfEnvironment,
  settingsOfFile,
  settingsOfFlags,
} from '../../src/config/load.ts'
import { SETTINGS } from '../../src/config/names.ts'
import { printedConfig, printedConfigJson } from '../../src/config/print.ts'

describe('printed configuration', () => {
  let directory = ''
  before(() => (directory = mkdtempSync(join(tmpdir(), 'ringkv-config-'))))
  after(() => rmSync(directory, { recursive: true }))

  function file(text: string) {
    const path = join(directory, 'ringkv.yaml')
    writeFileSync(path, text)
    return settingsOfFile(path)
  }

  function given() {
    return [
      settingsOfFlags({ insecure: true, logFile: 'a # b: "c"\n' }),
      settingsOfEnvironment({ RINGKV_RAFT_ELECTION: '1500ms', RINGKV_LABELS: 'zone=a,rack=7' }),
      file('data: /data\n\nmemory: 1GiB\nmembers: [1=h:1, 2=h:2, 3=h:3]\nnodeId: 2\n'),
    ]
  }

  it('names the origin of every setting', () => {
    const sources = given()
    const text = printedConfig(resolveConfig(...sources), sources)
    assert.match(text, /^insecure: true +# --insecure$/m)
    assert.match(text, /^raftElection: 1500ms +# RINGKV_RAFT_ELECTION$/m)
    assert.match(text, /^memory: 1GiB +# .*ringkv\.yaml:3:1$/m)
    assert.match(text, /^raftTick: 50ms +# default$/m)
    assert.match(text, /^# clusterId is not set$/m)
    assert.equal(text.trimEnd().split('\n').length, SETTINGS.length)
  })

  it('is a file that reproduces the same configuration', () => {
    const sources = given()
    const config = resolveConfig(...sources)
    assert.deepEqual(resolveConfig(file(printedConfig(config, sources))), config)
  })

  it('has values in base units in JSON', () => {
    const sources = given()
    const text = printedConfigJson(resolveConfig(...sources), sources)
    const settings = JSON.parse(text) as Record<string, unknown>
    assert.deepEqual(settings['raftElection'], { value: 1500, from: 'RINGKV_RAFT_ELECTION' })
    assert.deepEqual(settings['clusterId'], { value: null, from: 'default' })
    assert.deepEqual(
      Object.keys(settings),
      SETTINGS.map(({ key }) => key),
    )
  })
})
