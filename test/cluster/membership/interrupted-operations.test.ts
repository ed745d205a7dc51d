/**
 * Crosses each long operation of kvctl with each fault. The administrator then does only what the
 * errors and `kvctl doctor` advise, and no advised command may be refused.
 */
import assert from 'node:assert/strict'
import { FatalError } from '../../../src/base/errors.ts'
import { diagnose } from '../../../src/doctor/diagnose.ts'
import { addressOf, MovingCluster } from '../rig/moving-cluster.ts'
import { rigKvctl } from '../rig/rig-kvctl.ts'

const labels = (id: number): string => `host=h${id}`

interface Operation {
  readonly nodes: number
  /** Empty if the cluster acts on its own. */
  readonly command: string
  /** When a new node joins. */
  readonly joins?: 'before' | 'after'
  /** The ids that must be members in the end, unless they die. */
  readonly members: readonly number[]
}

const OPERATIONS: Record<string, Operation> = {
  'a replacement': {
    nodes: 3,
    command: `node replace 3 --with ${addressOf(4)}`,
    joins: 'after',
    members: [1, 2, 4],
  },
  'adding a node': { nodes: 3, command: '', joins: 'after', members: [1, 2, 3, 4] },
  'a removal': { nodes: 4, command: 'node remove 4', members: [1, 2, 3] },
  'a drain': { nodes: 4, command: 'node drain 4', members: [1, 2, 3, 4] },
  'a rebalance': { nodes: 3, command: 'rebalance --now', joins: 'before', members: [1, 2, 3, 4] },
  'a change of R': { nodes: 4, command: 'cluster replicas 4', members: [1, 2, 3, 4] },
}

const SECOND_OPERATIONS = [
  'node remove 4',
  'node remove 2',
  `node replace 2 --with ${addressOf(9)}`,
  'rebalance --now',
  'cluster replicas 2 --yes',
  'cluster replicas 4',
]

describe('an operation of kvctl that is interrupted', () => {
  let cluster: MovingCluster
  let written: string[]
  let nextNode: number

  afterEach(() => {
    for (const failure of cluster.rig.all.flatMap(({ failures }) => failures))
      assert(failure instanceof FatalError && failure.kind === 'node-removed', String(failure))
  })

  const kvctl = (line: string) => rigKvctl(cluster, line)
  const join = (id = nextNode++) => cluster.join(id, labels(id))
  const client = () => cluster.rig.client(cluster.member.id)
  const members = () => cluster.placement.view.nodes().filter(({ intent }) => intent !== 'removed')

  /** Returns the running copy. */
  async function begin({ nodes, command, joins }: Operation) {
    cluster = await MovingCluster.started({ nodes, labels }, 4)
    ;[written, nextNode] = [[], nodes + 1]
    if (joins === 'before') {
      await cluster.set('balance', 0)
      await join()
    }
    if (command !== '') await kvctl(command)
    if (joins === 'after') await join()
    const copies = () => cluster.running.filter(({ shard, step }) => shard > 0 && step === 1)
    await cluster.until('a copy', () => copies().length > 0)
    const { shard, action } = copies()[0]!
    assert(action.kind === 'replace')
    const { replicas } = cluster.placement.view.shards.byShard(shard)!
    const leaving = replicas.find(({ replica }) => replica === action.remove)
    const source = leaving?.node ?? cluster.rig.leader(shard).node.id
    await write()
    return { source, target: action.add }
  }

  async function write(): Promise<void> {
    const key = `key${written.length}`
    await cluster.rig.waitFor(client().put(key, key))
    written.push(key)
  }

  /** Every dead node has lost its data, so advice to restart it cannot be followed. */
  async function follow(advice: string): Promise<void> {
    if (/add (a node|one)|Start the successor/i.test(advice))
      await join(advice.includes('successor.') ? 9 : undefined)
    for (const [, line] of advice.split('To give up')[0]!.matchAll(/"kvctl ([^"]+)"/g)) {
      await kvctl(line!.replace('HOST:PORT', addressOf(nextNode)))
      if (line!.includes('HOST:PORT')) await join()
    }
  }

  async function assertEndsWell(): Promise<void> {
    const { rig } = cluster
    const followed = new Set<string>()
    for (let calm = 0, turn = 0; calm < 2; turn++) {
      await rig.time.pass(7_000)
      await write()
      // Simulated nodes report a fixed memory use, which is above their limit.
      const findings = (await rig.waitFor(diagnose(cluster.admin), 60_000)).filter(
        ({ severity, kind }) =>
          (severity !== 'note' && kind !== 'memory') || kind === 'successor-missing',
      )
      const { tasks } = await cluster.call('ListTasks')
      if (turn === 20)
        assert.fail(
          [
            ...findings.map(({ problem, advice }) => `${problem}: ${advice}`),
            await kvctl('task list'),
            cluster.layout.join(' '),
          ].join('\n'),
        )
      const next = findings.find(({ advice }) => !followed.has(advice))
      if (next !== undefined) await follow(next.advice)
      followed.add(next?.advice ?? '')
      const open = tasks.filter(({ state }) => state === 'running')
      calm = findings.length + open.length + cluster.running.length === 0 ? calm + 1 : 0
    }
    const live = members().filter(({ intent }) => intent === 'member')
    for (const nodes of cluster.layout.slice(1)) {
      assert.equal(nodes.length, cluster.placement.cluster!.replicas)
      for (const id of nodes)
        assert(rig.running.some((node) => node.id === id) && live.some((node) => node.id === id))
    }
    for (const key of written) assert.equal(await rig.waitFor(client().get(key)), key)
    for (const shard of rig.shards) await rig.assertEqualReplicas(shard)
  }

  for (const [name, operation] of Object.entries(OPERATIONS)) {
    describe(name, () => {
      for (const victim of ['source', 'target', 'another node'] as const) {
        it(`ends well if ${victim === 'another node' ? victim : `its ${victim}`} dies`, async () => {
          const copy = await begin(operation)
          const other = [1, 2, 3].find((id) => id !== copy.source && id !== copy.target)!
          const dead = victim === 'another node' ? other : copy[victim]
          cluster.rig.crash(dead)
          await assertEndsWell()
          const ids = members().map(({ id }) => id as number)
          assert(!ids.includes(dead))
          for (const id of operation.members) assert(id === dead || ids.includes(id))
        })
      }

      if (operation.command !== '') {
        it('ends well if kvctl is killed, and the command is repeated', async () => {
          await begin(operation)
          const plansAgain = operation.command === 'rebalance --now'
          assert.match(
            await kvctl(operation.command),
            plansAgain ? /task 1 is still applying[^]*task 2 started/ : /task 1 is already running/,
          )
          await assertEndsWell()
          assert.deepEqual(
            cluster.placement.tasks().map(({ state }) => state),
            plansAgain ? ['done', 'done'] : ['done'],
          )
          assert.deepEqual(
            members().map(({ id }) => id),
            operation.members,
          )
        })
      }

      for (const second of SECOND_OPERATIONS.filter((line) => line !== operation.command)) {
        it(`ends well if "${second}" starts`, async () => {
          await begin(operation)
          await kvctl(second).catch(async (error: unknown) => {
            const { message } = error as Error
            assert.match(message, /"kvctl task cancel|add (a node|nodes) first|wait for/)
            // The alternatives to adding a node are optional.
            if (/add (a node|nodes) first/.test(message)) await join()
            else if (message.includes('"kvctl')) await follow(message)
            else await cluster.tasksEnded()
            await cluster.rig.time.pass(2_000)
            await kvctl(second)
          })
          await assertEndsWell()
        })
      }
    })
  }
})
