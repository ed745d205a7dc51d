/**
 * Runs the kvctl and kvd commands in the code blocks of the operations pages, in order, against one
 * cluster of real processes. The security page needs a secure cluster, so its commands are only
 * parsed, by test/docs/commands.test.ts.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { commandsIn } from '../docs/command-lines.ts'
import { Cluster } from './harness/cluster.ts'

const PROJECT = join(import.meta.dirname, '..', '..')
const RUNBOOK = ['deploy.md', 'manage.md', 'recovery.md']
  .map((page) => readFileSync(join(PROJECT, 'docs', 'operations', page), 'utf8'))
  .join('\n')

/** The setup that the surrounding text assumes for a command, and its expected exit code. */
interface Scene {
  readonly command: RegExp
  readonly before?: readonly string[]
  /** Whether an empty node joins the cluster first. */
  readonly joined?: boolean
  readonly exit?: number
}

const SCENES: readonly Scene[] = [
  // The CA that `ringkv-deploy` would have created.
  {
    command: /^cert create-client/,
    before: ['cert create-ca --certs NAME-tls/certs --ca-key NAME-tls/ca/ca.key'],
  },
  { command: /^keyspace alter users/, before: ['keyspace create users'] },
  // A balanced cluster would have an empty plan.
  { command: /^rebalance --plan/, joined: true },
  // With this setting the nodes without a label count as a second zone. Spreading the shards over
  // both would make the remaining moves of the rebalancing task obsolete.
  { command: /^config set allowSharedDomains/, before: ['task wait 3'] },
  // The shard is healthy. runbook-recovery.test.ts covers one that has lost its quorum.
  { command: /^shard recover/, exit: 4 },
]

/** Commands that need a stopped or a new node, and the tests that run them. */
const ELSEWHERE = [
  { command: /^kvctl node replace/, test: 'test/cluster/membership/successors.test.ts' },
  { command: /^kvd placement-recover/, test: 'test/operations/runbook-recovery.test.ts' },
  {
    command: /^kvctl node remove \d+ --lost --wait/,
    test: 'test/operations/runbook-recovery.test.ts',
  },
]

const COMMANDS = [...RUNBOOK.matchAll(/^ *```\w*\n([^]*?)^ *```$/gm)]
  .flatMap(([, block]) => commandsIn(block!))
  .filter(([program]) => program === 'kvctl' || program === 'kvd')

describe('the runbook', function () {
  this.timeout(300_000)
  let cluster: Cluster
  /** The id of the last plan that `kvctl rebalance --plan` printed. */
  let plan = ''

  before(async () => {
    cluster = await Cluster.start({ nodes: 5, flags: ['--labels', 'zone=a'] })
  })
  after(() => cluster.destroy())
  afterEach(function () {
    if (this.currentTest?.state === 'failed') cluster.showLogs()
  })

  /** Replaces the example's shard and node ids with ones that are valid in this cluster. */
  async function existing(words: readonly string[]): Promise<string[]> {
    const [what, verb] = words
    if (what === 'node' && verb === 'drain') {
      const nodes = await cluster.nodes[0]!.admin.list('nodes')
      const member = nodes.findLast(({ intent }) => intent === 'member')!
      return [what, verb, `${member.id}`, ...words.slice(3)]
    }
    if (words[2] === '$shard') return words.with(2, '1')
    if (what !== 'shard' || (verb !== 'move' && verb !== 'transfer-leader')) return [...words]
    const { admin } = cluster.nodes[0]!
    const members = (await admin.list('nodes')).filter(({ intent }) => intent === 'member')
    for (const { shard, leader, replicas } of await admin.list('shards')) {
      const holders = replicas!.map(({ node }) => node)
      const free = members.find(({ id }) => !holders.includes(id))
      const follower = holders.find((node) => node !== leader)
      if (verb === 'transfer-leader') return [what, verb, `${shard}`, '--to', `${follower}`]
      if (free === undefined) continue
      const move = ['--from', `${follower}`, '--to', `${free.id}`, ...words.slice(7)]
      return [what, verb, `${shard}`, ...move]
    }
    throw new Error('no shard can move')
  }

  for (const [program, ...words] of COMMANDS) {
    const line = [program, ...words].join(' ')
    const other = ELSEWHERE.find(({ command }) => command.test(line))
    it(`runs ${line}`, async () => {
      if (other !== undefined) {
        const test = readFileSync(join(PROJECT, other.test), 'utf8')
        for (const word of words.filter((each) => each.startsWith('--apply'))) {
          assert.ok(test.includes(word), `${other.test} does not run it`)
        }
        return
      }
      if (program === 'kvd') {
        await cluster.join()
        return
      }
      const scene = SCENES.find(({ command }) => command.test(words.join(' ')))
      for (const earlier of scene?.before ?? []) {
        assert.equal((await cluster.kvctl(earlier.split(' '))).exit.code, 0)
      }
      if (scene?.joined === true) await cluster.join()
      const now = (await existing(words))
        // With --watch, the command would never exit.
        .filter((word) => word !== '--watch')
        .map((word) => (/^[0-9a-f]{16}$/.test(word) ? plan : word))
      const { exit, stdout, stderr } = await cluster.kvctl(now)
      plan = /--apply ([0-9a-f]{16})/.exec(stdout)?.[1] ?? plan
      assert.equal(exit.code, scene?.exit ?? 0, `${stdout}${stderr}`)
    })
  }
})
