import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FatalError } from '../../src/base/errors.ts'
import type { Config } from '../../src/config/config.ts'
import {
  resolveConfig,
  settingsOfEnvironment,
  settingsOfFile,
  settingsOfFlags,
  type Settings,
} from '../../src/config/load.ts'
import { partsOf } from '../../src/config/memory.ts'
import { flagOfKey, SETTINGS } from '../../src/config/names.ts'

const LEAST = {
  nodeId: '1',
  clusterId: 'test',
  members: '1=127.0.0.1:7401,2=127.0.0.1:7402,3=127.0.0.1:7403',
  data: '/nowhere',
  insecure: true,
}

describe('configuration', () => {
  it('is complete and frozen when only the required settings are given', () => {
    const config = resolve(LEAST)
    assert.equal(config.advertise, config.listen)
    assert.equal(config.members.length, 3)
    assert(Object.isFrozen(config))
  })

  it('prefers the higher-precedence source for each key', () => {
    const config = resolveConfig(
      settingsOfFlags({ ...LEAST, raftElection: '2s' }),
      settingsOfEnvironment({ RINGKV_RAFT_ELECTION: '3s', RINGKV_LOG_MAX: '64MiB' }),
      settingsOfFlags({ logMax: '1GiB', capacity: 2 }),
    )
    assert.deepEqual([config.raftElection, config.logMax, config.capacity], [2000, 2 ** 26, 2])
  })

  it('requires all three TLS files, or insecure', () => {
    const secure = { ...LEAST, insecure: undefined, listen: '10.0.0.1:7400' }
    const files = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key' }
    assert.equal(resolve({ ...secure, ...files }).tlsKey, 'node.key')
    rejects({ ...secure, ...files, tlsKey: undefined }, {}, /tlsKey: must be given/)
    rejects({ ...LEAST, ...files }, {}, /insecure: cannot be combined with TLS/)
    rejects({ ...LEAST, tlsCa: 'ca.crt' }, {}, /insecure: cannot be combined with TLS/)
  })

  it('accepts a join token instead of the TLS files for a joining node', () => {
    const flags = { data: '/data', joinToken: 'secret' }
    assert.equal(resolveConfig(settingsOfFlags({ ...flags, join: 'a:1' })).tlsCert, undefined)
    const rejects = (settings: object, reason: RegExp) =>
      assert.throws(() => resolveConfig(settingsOfFlags({ ...flags, ...settings })), reason)
    rejects({}, /join: must be given with a join token/)
    rejects({ join: 'a:1', insecure: true }, /--join-token: is for secure clusters/)
    rejects({ join: 'a:1', joinTokenFile: 'file' }, /--join-token-file: cannot be combined/)
    rejects({ join: 'a:1', tlsCa: 'ca.crt' }, /tlsCert: must be given/)
  })

  it('does not treat insecure=false as true', () => {
    rejects({ ...LEAST, insecure: undefined }, { insecure: 'false' }, /insecure: TLS/)
    assert.equal(resolve({ ...LEAST, insecure: 'true' }).insecure, true)
    rejects({ ...LEAST, insecure: 'maybe' }, {}, /insecure: expected true or false/)
  })

  it('accepts labels as a mapping and as text', () => {
    assert.deepEqual(resolve({ ...LEAST, labels: 'zone=a,rack=7' }).labels, {
      zone: 'a',
      rack: '7',
    })
    assert.deepEqual(resolve({ ...LEAST, labels: { zone: 'a' } }).labels, { zone: 'a' })
    rejects({ ...LEAST, labels: 'zone' }, {}, /labels\.zone: expected NAME=VALUE/)
  })

  const wrong: readonly (readonly [Record<string, unknown>, RegExp])[] = [
    [{ nodeId: 4 }, /4 is not among 1, 2, 3/],
    [{ members: '1=127.0.0.1:7401,1=127.0.0.1:7402,3=127.0.0.1:7403' }, /appears twice/],
    [{ members: '1=127.0.0.1:77777,2=127.0.0.1:7402,3=127.0.0.1:7403' }, /at most 65535/],
    [{ replicas: 5 }, /needs at least as many members/],
    [{ listen: '127.0.0.1:65536' }, /listen: the port must be at most 65535/],
    [{ listen: '192.168.1.1:7400' }, /loopback/],
    [{ raftElection: '300ms' }, /raft-election: must be at least 5/],
    [{ logMax: '12 parsecs' }, /log-max: expected a size/],
    [{ colour: 'red' }, /--colour: unknown setting/],
    [{ raftTick: 0 }, /raft-tick: expected 1ms to 1s, got 0ms/],
    [{ snapshotRate: '1KiB' }, /snapshot-rate: must be at least 64KiB/],
    [{ logMax: '1KiB' }, /log-max: expected 128KiB to 1TiB, got 1KiB/],
    [{ initialShards: 1.5 }, /initial-shards: expected a whole number/],
    [{ initialShards: 'many' }, /initial-shards: expected a whole number/],
    [{ nodeId: undefined }, /nodeId: must be given with members/],
    [{ join: 'somewhere' }, /join\.0: expected HOST:PORT/],
    [{ data: undefined }, /data: must be given/],
  ]
  for (const [settings, reason] of wrong) {
    it(`rejects ${JSON.stringify(settings)}`, () => rejects({ ...LEAST, ...settings }, {}, reason))
  }

  it('rejects a variable that resembles a setting, and ignores those of other programs', () => {
    const others = {
      RINGKV_ENDPOINTS: 'a',
      RINGKV_PORT: 'tcp://10.0.0.1',
      RINGKV_SERVICE_HOST: 'b',
    }
    resolveConfig(settingsOfFlags(LEAST), settingsOfEnvironment(others))
    for (const variable of ['RINGKV_LOGMAX', 'RINGKV_LOG__MAX', 'RINGKV_LOG_MAXX']) {
      const environment = settingsOfEnvironment({ ...others, [variable]: '1GiB' })
      assert.equal(
        messageOf(() => resolveConfig(settingsOfFlags(LEAST), environment)),
        `${variable}: unknown setting; did you mean RINGKV_LOG_MAX?`,
      )
    }
  })

  it('names flags in kebab case', () =>
    assert.equal(flagOfKey('raftLeaseDrift'), 'raft-lease-drift'))

  describe('file', () => {
    let directory = ''
    before(() => (directory = mkdtempSync(join(tmpdir(), 'ringkv-config-'))))
    after(() => rmSync(directory, { recursive: true }))

    function file(text: string): string {
      const path = join(directory, 'ringkv.yaml')
      writeFileSync(path, text)
      return path
    }

    it('provides settings by their keys', () => {
      assert.deepEqual(settingsOfFile(file('logMax: 1GiB\nlabels: {zone: a}\n')).settings, {
        logMax: '1GiB',
        labels: { zone: 'a' },
      })
    })

    it('is rejected with one line that gives the location', () => {
      for (const [text, place] of [
        ['a: 1\nb: [\n', '3:1'],
        ['a: 1\na: 2\n', '2:1'],
      ] as const) {
        assert.throws(
          () => settingsOfFile(file(text)),
          (error: Error) => {
            assert.match(error.message, new RegExp(`ringkv\\.yaml:${place}: [^\\n]+$`))
            return true
          },
        )
      }
    })

    it('is reported with the line and column of each invalid setting', () => {
      const text = `# one node
clusterId: test
nodeId: 1
members:
  - 1=127.0.0.1:7401
  - two
data: /nowhere
raftTick: 10s
labels: {zone: 7}
colour: red
insecure: true
`
      const problems = messageOf(() => resolveConfig(settingsOfFile(file(text)))).split('\n')
      const lines = problems.map((problem) =>
        /ringkv\.yaml:(\d+:\d+): ([a-zA-Z.0-9]+): /.exec(problem),
      )
      assert.deepEqual(
        lines.map((line) => [line?.[1], line?.[2]]).sort(([a], [b]) => parseInt(a!) - parseInt(b!)),
        [
          ['6:5', 'members.1'],
          ['8:1', 'raftTick'],
          ['9:16', 'labels.zone'],
          ['10:1', 'colour'],
        ],
      )
    })

    it('suggests the nearest name for an unknown setting in any spelling', () => {
      const text = 'log-max: 1GiB\nraftTik: 10ms\ncolour: red\n'
      const message = messageOf(() => resolveConfig(settingsOfFile(file(text))))
      assert.match(message, /:1:1: log-max: unknown setting; did you mean logMax\?/)
      assert.match(message, /:2:1: raftTik: unknown setting; did you mean raftTick\?/)
      assert.match(message, /:3:1: colour: unknown setting(;|$)(?! did)/)
    })

    it('is not blamed for an invalid flag or environment variable', () => {
      const weak = settingsOfFile(file('raftTick: 10s\nreplicas: 0\n'))
      const environment = settingsOfEnvironment({ RINGKV_REPLICAS: '9' })
      const flags = settingsOfFlags({ ...LEAST, raftTick: '20s' })
      const message = messageOf(() => resolveConfig(flags, environment, weak))
      assert.match(message, /^RINGKV_REPLICAS: expected 1 to 7.*\n--raft-tick: expected/)
      assert.doesNotMatch(message, /yaml/)
    })

    it('is rejected if it is not a mapping', () => {
      assert.throws(() => settingsOfFile(file('- a\n')), /expected a mapping/)
    })
  })
})

describe('memory', () => {
  const MIB = 2 ** 20

  it('is divided so that the shares and the base stay within the budget', () => {
    for (const memory of [256 * MIB, 512 * MIB, 8192 * MIB]) {
      const config = resolve({ ...LEAST, memory })
      const { cacheHeads, logCache, outcomesMax, requestsMax, writeBuffer } = config
      // The first 32 MiB of the engine's indexes are part of the base.
      const engine = 2 * writeBuffer + partsOf(memory).tableIndexes - 32 * MIB
      const sum = cacheHeads + logCache + outcomesMax + requestsMax + engine
      assert(sum + 192 * MIB <= memory, `${sum} of ${memory}`)
      assert(sum > 0.8 * (memory - 192 * MIB), `${sum} of ${memory}`)
      assert(writeBuffer <= 64 * MIB, `${writeBuffer} of ${memory}`)
    }
  })

  it('keeps a share that is set explicitly', () => {
    const config = resolve({ ...LEAST, memory: '1GiB', cacheHeads: '1MiB' })
    assert.equal(config.cacheHeads, MIB)
    assert.equal(config.logCache, resolve({ ...LEAST, memory: '1GiB' }).logCache)
  })

  it("defaults to a bounded fraction of the machine's memory", () => {
    const { memory } = resolve(LEAST)
    assert(memory >= 256 * MIB && memory <= 512 * MIB, String(memory))
  })

  it('is rejected below the minimum that a node needs', () =>
    rejects({ ...LEAST, memory: '100MiB' }, {}, /memory: expected 256MiB to 1TiB, got 100MiB/))
})

describe('help', () => {
  it('explains every setting with its bounds and default', () => {
    for (const { key, description, bounds, initial, value } of SETTINGS) {
      assert.match(description, /^[A-Z].*\.$/, key)
      if (value === 'TIME' || value === 'SIZE' || value === 'NUMBER')
        assert.notEqual(bounds, '', key)
      const isDerived = / Defaults to /.test(description)
      if ((value === 'TIME' || value === 'SIZE') && !isDerived)
        assert.match(initial, /^\d+[a-zA-Z]+$/, key)
    }
  })

  it('states the actual default', () => {
    const config: Settings = resolve(LEAST)
    for (const { key, initial, flag } of SETTINGS) {
      if (initial === '') continue
      const said = resolve({ ...LEAST, [key]: initial }) as Settings
      assert.deepEqual(said[key], config[key], flag)
    }
  })
})

function resolve(settings: Settings): Config {
  return resolveConfig(settingsOfFlags(settings))
}

function messageOf(run: () => unknown): string {
  try {
    run()
  } catch (error) {
    assert(error instanceof FatalError && error.kind === 'bad-configuration')
    return error.message
  }
  return assert.fail('nothing was rejected')
}

function rejects(
  strong: Record<string, unknown>,
  weak: Record<string, unknown>,
  reason: RegExp,
): void {
  const { insecure, ...rest } = strong
  const settings = insecure === undefined ? rest : strong
  assert.throws(
    () => resolveConfig(settingsOfFlags(settings), settingsOfFlags(weak)),
    (error: unknown) => {
      assert(error instanceof FatalError && error.kind === 'bad-configuration')
      assert.match(error.message, reason)
      return true
    },
  )
}
