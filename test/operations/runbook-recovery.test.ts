/**
 * Runs every procedure of docs/operations/recovery.md on real processes, with the commands taken
 * from the page. Only ids, addresses and the data directory are substituted.
 * test/cluster/recovery/recovery-procedures.test.ts repeats them on clusters of other sizes.
 */
import assert from 'node:assert/strict'
import { chownSync, readdirSync, rmSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { FATAL_EXIT_CODES } from '../../src/base/errors.ts'
import { killAll } from '../e2e/harness/child.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { flipBitInTheMiddle } from '../e2e/harness/wal-damage.ts'
import { commandsOf, DATA, RunbookCluster, STEP_MS, type Machine } from './runbook-cluster.ts'

const [JOIN, REMOVE] = commandsOf('Replace a node that lost its data') as [string[], string[]]
/** Without doctor, which fails while a shard is lost: `recoverShards` takes the shards from it. */
const SHARD_RECOVERY = commandsOf('Recover a shard').filter(([, command]) => command !== 'doctor')
const PLACEMENT_RECOVERY = commandsOf('Recover the placement group')
/** Enough keys for both shards to have some. */
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
/** User and group id of `nobody`. */
const NOBODY = 65_534

const withId = (words: readonly string[], id: number): string[] =>
  words.map((word) => (/^(\d+|\$shard)$/.test(word) ? `${id}` : word))
const withData = (words: readonly string[], { data }: Machine): string[] =>
  words.map((word) => (word === DATA ? data : word))

describe('the recovery procedures of the runbook', function () {
  this.timeout(600_000)
  let cluster: RunbookCluster

  beforeEach(() => {
    cluster = new RunbookCluster()
  })
  afterEach(async function () {
    if (this.currentTest?.state === 'failed') {
      for (const machine of cluster.machines) {
        process.stderr.write(`---- node ${machine.id}\n${machine.process.stderr.slice(-3000)}\n`)
      }
    }
    await cluster.destroy()
  })

  async function bootstrap(size: number): Promise<Machine[]> {
    await cluster.bootstrap(size)
    await cluster.succeeds(['kvctl', 'txn', ...KEYS.map((key) => `put ${key} kept`)])
    return cluster.machines
  }

  async function assertServes(): Promise<void> {
    const { stdout } = await cluster.succeeds(['kvctl', 'scan', '-o', 'name'])
    assert.deepEqual(stdout.trim().split('\n').sort(), KEYS)
    await cluster.succeeds(['kvctl', 'txn', ...KEYS.map((key) => `put ${key} kept`)])
  }

  async function assertPrints(words: readonly string[], code: number, text: RegExp): Promise<void> {
    const result = await cluster.run(words)
    assert.equal(result.code, code, result.text)
    assert.match(result.text, text)
  }

  async function loseDisks(...machines: readonly Machine[]): Promise<void> {
    await killAll(machines.map(({ process }) => process))
    for (const { data } of machines) rmSync(data, { recursive: true })
  }

  async function corruptLog(machine: Machine): Promise<void> {
    await killAll([machine.process])
    flipBitInTheMiddle(machine.data)
    cluster.start(machine)
    assert.equal((await machine.process.exit()).code, FATAL_EXIT_CODES['log-corrupt'])
    rmSync(machine.data, { recursive: true })
  }

  async function recoverPlacement(survivor: Machine): Promise<void> {
    await cluster.advised('no-placement-leader', /run "kvd placement-recover"/)
    const [inspect, apply] = PLACEMENT_RECOVERY.map((words) => withData(words, survivor))
    await assertPrints(inspect!, 66, /is in use by another process/)
    await cluster.stop(survivor)
    await assertPrints(inspect!, 0, RegExp(`members are nodes .*; this is node ${survivor.id}`))
    await assertPrints([...inspect!, '--apply'], 64, /--accept-loss/)
    await assertPrints(
      apply!,
      0,
      /^OK node \d+ will start as the only member of the placement group/,
    )
    cluster.start(survivor)
  }

  /** Waits for the lost nodes to be down, so that doctor's list of shards is complete. */
  async function recoverShards(lost: readonly Machine[]): Promise<void> {
    for (const { id } of lost) await cluster.advised('node-down', RegExp(`remove ${id} --lost`))
    const { shards } = await cluster.advised('majority-lost', /kvctl shard recover \d+ --plan/)
    for (const shard of shards) {
      const recover = ['kvctl', 'shard', 'recover', `${shard}`]
      const planned = await cluster.succeeds([...recover, '--plan', '-o', 'json'])
      const plan = JSON.parse(planned.stdout)
      assert.deepEqual(plan.lost.toSorted(), lost.map(({ id }) => id).toSorted())
      assert.equal(plan.survivors.length, 1)
      await assertPrints([...recover, '--apply'], 2, /--accept-loss/)
      let printed = ''
      for (const words of SHARD_RECOVERY)
        printed += (await cluster.succeeds(withId(words, shard))).stdout
      assert.match(printed, RegExp(`OK.* shard \\d+ has replaced shard ${shard}`))
    }
  }

  async function replace(...lost: readonly Machine[]): Promise<void> {
    const oldIds = lost.map(({ id }) => id)
    const { endpoints } = cluster
    for (const machine of lost) {
      const own = { '--join': endpoints, '--listen': machine.address, '--data': machine.data }
      const values = new Map(Object.entries(own))
      machine.process = cluster.kvd(JOIN.slice(1).map((word, i) => values.get(JOIN[i]!) ?? word))
    }
    for (const machine of lost) {
      const status = () => cluster.json<{ answeredBy: number }>('status', machine.address)
      machine.id = (await eventually('the new node responds', status, STEP_MS)).answeredBy
    }
    for (const id of oldIds) await cluster.succeeds(withId(REMOVE, id))
    await cluster.healthy()
    await assertServes()
  }

  async function restartAll(): Promise<void> {
    await killAll(cluster.machines.map(({ process }) => process))
    for (const machine of cluster.machines) cluster.start(machine)
    await cluster.healthy()
    await assertServes()
  }

  it('one node: placement-recover changes nothing, and a corrupt log stops the start', async () => {
    const [only] = (await bootstrap(1)) as [Machine]
    await cluster.stop(only)
    for (const words of PLACEMENT_RECOVERY) {
      const { code, text } = await cluster.run(withData(words, only))
      assert.equal(code, FATAL_EXIT_CODES['bad-configuration'])
      assert.match(text, /no recovery is needed/)
    }
    cluster.start(only)
    await assertServes()
    await corruptLog(only)
  })

  it('three nodes: a lost disk, then the loss of two nodes', async () => {
    const [first, second, third] = (await bootstrap(3)) as [Machine, Machine, Machine]
    await loseDisks(first)
    await replace(first)
    await loseDisks(first, second)
    await recoverPlacement(third)
    await recoverShards([first, second])
    await replace(first, second)
    await restartAll()
  })

  it('placement-recover run as root leaves all files to the owner of the data', async function () {
    if (process.getuid?.() !== 0) this.skip()
    const [survivor] = (await bootstrap(3)) as [Machine]
    await killAll(cluster.machines.map(({ process }) => process))
    const files = (): string[] =>
      readdirSync(survivor.data, { recursive: true, encoding: 'utf8' }).map((name) => {
        return join(survivor.data, name)
      })
    for (const path of [dirname(survivor.data), survivor.data, ...files()]) {
      chownSync(path, NOBODY, NOBODY)
    }
    for (const words of PLACEMENT_RECOVERY) {
      const { code, text } = await cluster.run(withData(words, survivor))
      assert.equal(code, 0, text)
    }
    assert.deepEqual(new Set(files().map((path) => statSync(path).uid)), new Set([NOBODY]))
  })
})
