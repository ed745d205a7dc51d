/** Every command of the runbook is run, in its order, against a cluster of real processes. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { commandsIn } from '../docs/command-lines.ts'
import { Cluster } from './harness/cluster.ts'

const PROJECT = join(import.meta.dirname, '..', '..')
const RUNBOOK = readFileSync(join(PROJECT, 'docs', 'OPERATIONS.md'), 'utf8')

/** What the text around a command says has happened before, and how the command ends. */
interface Scene {
  readonly command: RegExp
  readonly before?: readonly string[]
  /** Another node has joined since: it has nothing yet. */
  readonly joined?: boolean
  readonly exit?: number
}

const SCENES: readonly Scene[] = [
  // As `ringkv-deploy` has made it.
  {
    command: /^cert create-client/,
    before: ['cert create-ca --certs NAME-tls/certs --ca-key NAME-tls/ca/ca.key'],
  },
  { command: /^keyspace alter users/, before: ['keyspace create users'] },
  // Where replicas are spread evenly, there is nothing to plan.
  { command: /^rebalance --plan/, joined: true },
  // The shard is well: shard-recovery.test.ts has one that is not.
  { command: /^shard recover/, exit: 4 },
]

/** These need a node that does not run, or a secure cluster: other tests run them. */
const ELSEWHERE = [
  { command: /^kvd placement-recover/, test: 'test/operations/placement-recovery.test.ts' },
  {
    command: /^kvctl node remove \d+ --lost --wait/,
    test: 'test/operations/runbook-recovery.test.ts',
  },
  { command: /^kvctl node invite/, test: 'test/e2e/invitations.test.ts' },
]

const COMMANDS = [...RUNBOOK.matchAll(/^ *```\w*\n([^]*?)^ *```$/gm)]
  .flatMap(([, block]) => commandsIn(block!))
  .filter(([program]) => program === 'kvctl' || program === 'kvd')

describe('the runbook', function () {
  this.timeout(300_000)
  let cluster: Cluster
  /** What `kvctl rebalance --plan` named last. */
  let plan = ''

  before(async () => {
    cluster = await Cluster.start({ nodes: 5, flags: ['--labels', 'zone=a'] })
  })
  after(() => cluster.destroy())
  afterEach(function () {
    if (this.currentTest?.state === 'failed') cluster.showLogs()
  })

  /** The example names any shard, and any two nodes of which one has it. */
  async function existing(words: readonly string[]): Promise<string[]> {
    const [what, verb] = words
    if (what === 'node' && verb === 'drain') {
      const nodes = await cluster.nodes[0]!.admin.listNodes()
      const member = nodes.findLast(({ intent }) => intent === 'member')!
      return [what, verb, `${member.id}`, ...words.slice(3)]
    }
    if (words[2] === '$shard') return words.with(2, '1')
    if (what !== 'shard' || (verb !== 'move' && verb !== 'transfer-leader')) return [...words]
    const { admin } = cluster.nodes[0]!
    const members = (await admin.listNodes()).filter(({ intent }) => intent === 'member')
    for (const { shard, leader, replicas } of await admin.listShards()) {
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
    it(`works: ${line}`, async () => {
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
        // Else it goes on until somebody ends it.
        .filter((word) => word !== '--watch')
        .map((word) => (/^[0-9a-f]{16}$/.test(word) ? plan : word))
      const { exit, stdout, stderr } = await cluster.kvctl(now)
      plan = /--apply ([0-9a-f]{16})/.exec(stdout)?.[1] ?? plan
      assert.equal(exit.code, scene?.exit ?? 0, `${stdout}${stderr}`)
    })
  }
})
