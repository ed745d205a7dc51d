import assert from 'node:assert/strict'
import { Facts } from '../../src/deploy/check/facts.ts'
import { evaluateHost, evaluateReachability } from '../../src/deploy/check/evaluate.ts'
import { engineGlibc, glibcNeededBy } from '../../src/deploy/check/glibc.ts'
import { readTopology } from '../../src/deploy/topology/read.ts'

const TOPOLOGY = readTopology(
  `cluster: {name: test, version: 1.0.0, replicas: 1}
hosts: [{address: a, nodes: [{data: /data}]}]
`,
  'cluster.yaml',
)

const HEALTHY = `machine - Linux x86_64
kernel - 6.1.0-44-amd64
libc - glibc 2.36
cores - 8
memory - 33554432
swap - 0
hugepages - madvise
files - 1048576
synchronised - yes
systemd - 252
libatomic - yes
node - v26.1.0
port 7400 free
port 7500 free
data /data empty
space /data 209715200 /dev/sda1 /
mount /data ext4 rw,relatime
sync /data 310 1200`

function verdicts(text: string, offsetMs: number | undefined = 3): readonly string[] {
  const findings = evaluateHost(TOPOLOGY, TOPOLOGY.hosts[0]!, new Facts(text), offsetMs)
  return findings.flatMap(({ check, verdict }) =>
    verdict === 'pass' ? [] : `${check}: ${verdict}`,
  )
}

describe('the preflight check of a host', () => {
  it('finds nothing on a healthy host', () => assert.deepEqual(verdicts(HEALTHY), []))

  const changes: readonly (readonly [from: string, to: string, finding: string])[] = [
    ['x86_64', 'aarch64', 'machine: fail'],
    ['6.1.0', '4.4.0', 'kernel: fail'],
    ['glibc 2.36', 'unknown', 'libc: fail'],
    ['glibc 2.36', 'glibc 2.28', 'libc: fail'],
    ['glibc 2.36', 'glibc 2.4', 'libc: fail'],
    ['node - v26.1.0', 'node - v24.9.0', 'Node.js: warn'],
    ['node - v26.1.0', 'node - v26.0.0', 'Node.js: warn'],
    ['libatomic - yes', 'libatomic - no', 'libatomic: fail'],
    ['systemd - 252', 'systemd - none', 'systemd: fail'],
    ['synchronised - yes', 'synchronised - unknown', 'clock: warn'],
    ['swap - 0', 'swap - 100', 'swap: warn'],
    ['madvise', 'always', 'huge pages: warn'],
    ['7500 free', '7500 taken', 'port 7500: fail'],
    ['data /data empty', 'data /data ringkv other', 'data /data: fail'],
    ['rw,relatime', 'ro', 'disk /data: fail'],
    ['209715200', '1000', 'disk /data: fail'],
    ['ext4', 'nfs4', 'disk /data: fail'],
    ['310 1200', '9000 48000', 'writes /data: warn'],
    ['310 1200', 'rejected', 'writes /data: fail'],
  ]
  for (const [from, to, finding] of changes) {
    it(`reports "${finding}" for "${to}" instead of "${from}"`, () =>
      assert.deepEqual(verdicts(HEALTHY.replace(from, to)), [finding]))
  }

  it('passes the glibc that the engine needs, and fails the one before it', () => {
    const minor = Number(engineGlibc().split('.')[1])
    assert.deepEqual(verdicts(HEALTHY.replace('2.36', `2.${minor}`)), [])
    assert.deepEqual(verdicts(HEALTHY.replace('2.36', `2.${minor - 1}`)), ['libc: fail'])
  })

  it('takes the newest glibc version among the symbols of a binary', () => {
    const symbols = ['GLIBC_2.2.5', 'GLIBC_2.40', 'GLIBC_2.9', 'GLIBCXX_3.4.50', 'GLIBC_PRIVATE']
    assert.equal(glibcNeededBy(Buffer.from(`\0${symbols.join('\0')}\0`)), '2.40')
  })

  it('warns of a clock that is 0.3 s off, and fails one that is 10 s off', () => {
    assert.deepEqual(verdicts(HEALTHY, 300), ['clock: warn'])
    assert.deepEqual(verdicts(HEALTHY, -10_000), ['clock: fail'])
  })

  /** The texts of a host's findings that match, other than passes. */
  function complaints(host: string, facts: string, pattern: RegExp): readonly string[] {
    const file = `cluster: {name: test, version: 1.0.0, replicas: 1}\nhosts: [{address: a, ${host}}]`
    const topology = readTopology(file, 'cluster.yaml')
    return evaluateHost(topology, topology.hosts[0]!, new Facts(facts), 0)
      .filter(({ verdict, text }) => verdict !== 'pass' && pattern.test(text))
      .map(({ text }) => text)
  }

  it('accepts the online CPUs whatever their numbers, and fails an offline one', () => {
    const pinnedTo = (cores: string) =>
      complaints(`nodes: [{data: /d, cores: ${cores}}]`, 'cores - 4\ncpus - 0-1,6-7', /uses core/)
    assert.deepEqual(pinnedTo('6-7'), [])
    assert.deepEqual(pinnedTo('1-2'), ['4; the topology uses core 2, which does not exist'])
  })

  it('warns of two "disks" on one device, but not of derived nodes that share one of them', () => {
    const sharing = (second: string) => {
      const facts = [0, 1, 2, 3].map((at) => {
        return `space /${'ab'[at % 2]!}/ringkv-${7400 + at} 1 ${at % 2 === 0 ? 'sda' : second} /`
      })
      return complaints('nodes: 4, disks: [/a, /b]', facts.join('\n'), /shares/)
    }
    assert.deepEqual(sharing('sdb'), [])
    assert.deepEqual(sharing('sda'), [
      'shares its disk with /a/ringkv-7400; separate disks are faster',
    ])
  })

  it('names the host from which a node cannot be reached', () => {
    const [finding] = evaluateReachability(TOPOLOGY, new Map([['b', new Facts('reach a:7400 no')]]))
    assert.equal(finding!.verdict, 'fail')
    assert.match(finding!.text, /a:7400 from b/)
  })
})
