/**
 * Each long operation of `ringkv-deploy`, crossed with each fault. The administrator then runs only
 * what the messages advise, and that must end with three live replicas and no lost write.
 *
 * `FAULTS=all` injects a fault before every change that the operation makes. It takes minutes.
 */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { RELEASE } from '../../src/base/release.ts'
import { VERSION } from '../../src/base/version.ts'
import { Operator } from './operator.ts'
import { hostOf, PREVIOUS, SimulatedSite } from './simulated-site.ts'

interface Operation {
  readonly site: ConstructorParameters<typeof SimulatedSite>[0]
  /** The hosts of the topology file when it starts. */
  readonly listed: readonly number[]
  /** A host that has died before. */
  readonly dead?: number
  readonly commands: readonly string[]
  /** The call before which the fault strikes, with the number of its occurrence. */
  readonly at: string
  readonly involved: readonly number[]
  readonly other: number
  /** The command of a second administrator. */
  readonly second: string
  assertDone(site: SimulatedSite, transcript: string): Promise<void> | void
}

const ROTATE = 'certs rotate-ca'
/** The calls that change a host or the cluster, or begin a wait. */
const CHANGES =
  /(install|use|service \w+|roll|erase|FinalizeVersion|\w[et]Node|DrainNode|ListTasks) #1$|(certify|1 handshake) #/

const OPERATIONS: Readonly<Record<string, Operation>> = {
  'an upgrade': {
    site: { version: PREVIOUS },
    listed: [1, 2, 3],
    commands: [`upgrade ${VERSION} --finalize`],
    at: `${hostOf(3)} roll #1`,
    involved: [3],
    other: 1,
    second: 'rolling-restart',
    async assertDone(site) {
      assert.deepEqual(new Set([...site.releases, site.listed.version]), new Set([VERSION]))
      assert.equal((await site.admin().call('ShowVersion')).version, RELEASE.supported.newest)
    },
  },
  'the replacement of a working host': {
    site: { isSecure: true },
    listed: [1, 2, 3, 4],
    commands: [`replace ${hostOf(3)}`],
    at: 'ListTasks #1',
    involved: [4, 3],
    other: 2,
    second: 'scale-out',
    assertDone(site) {
      assert(!site.listed.ids.includes(3))
      for (const host of [hostOf(3), ...site.dead]) {
        const hasJoined = site.rig.all.some(({ address }) => address === `${host}:7400`)
        assert(!hasJoined || site.revoked.includes(`node ${host}`), `${host} keeps its certificate`)
      }
    },
  },
  'the replacement of a dead host': {
    site: { nodes: 5, settings: { initialShards: 1 } },
    listed: [1, 2, 4, 5, 6],
    dead: 3,
    commands: [`replace ${hostOf(3)}`],
    at: 'ListTasks #1',
    involved: [6],
    other: 5,
    second: 'rolling-restart',
    assertDone: (site) => assert.equal(site.listed.ids.length, 5),
  },
  'a scale-out': {
    site: {},
    listed: [1, 2, 3, 4],
    commands: ['scale-out'],
    at: 'ListTasks #1',
    involved: [4],
    other: 2,
    second: `scale-in ${hostOf(1)}`,
    async assertDone(site) {
      for (const { id, intent, replicas } of await site.admin().list('nodes'))
        assert(intent === 'removed' || replicas! > 0, `node ${id} is empty`)
    },
  },
  'a removal': {
    site: { nodes: 4 },
    listed: [1, 2, 3, 4],
    commands: [`scale-in ${hostOf(4)}`],
    at: 'ListTasks #1',
    involved: [4],
    other: 2,
    second: 'rolling-restart',
    assertDone: (site) => assert(!site.listed.ids.includes(4)),
  },
  'a rotation of the CA': {
    site: { isSecure: true },
    listed: [1, 2, 3],
    commands: [ROTATE, ROTATE, ROTATE],
    at: `${hostOf(3)} certify #1`,
    involved: [3],
    other: 1,
    second: 'certs renew --all',
    assertDone(site, transcript) {
      // Between the steps, the users must be given their new files.
      assert.match(transcript, /OK step 1 of 3[^]*OK step 2 of 3[^]*OK step 3 of 3/)
      const ca = readFileSync(site.certificates.userFiles.ca, 'utf8')
      assert.equal(ca.match(/BEGIN/g)!.length, 1)
      for (const id of site.listed.ids) {
        const file = (name: string) =>
          Buffer.from(site.hosts.of(hostOf(id)).get(`${name} 7400`)!, 'base64').toString()
        assert.equal(file('ca'), ca)
        assert(new X509Certificate(file('certificate')).verify(new X509Certificate(ca).publicKey))
      }
    },
  },
}

type Fault = (site: SimulatedSite, operator: Operator) => Promise<void> | void

describe('ringkv-deploy under faults', () => {
  /** Returns the calls that the operation made while it held the lock. */
  async function survive(operation: Operation, at: string, fault: Fault, second?: string) {
    const settings = { nodeDownAfter: '20s', snapshotRate: '64KiB', ...operation.site?.settings }
    const site = new SimulatedSite({ ...operation.site, settings })
    const calls: string[] = []
    try {
      await site.start()
      // Copying this takes a few seconds.
      await site.rig.waitFor(site.rig.client(1).put('large', 'v'.repeat(150_000)))
      if (operation.dead !== undefined) await site.killHost(operation.dead)
      site.list(operation.listed)
      const operator = new Operator(site)
      const counts = new Map<string, number>()
      let isLocked = false
      site.onCall = async (call) => {
        isLocked = call.includes(' lock ') ? call.endsWith('take') : isLocked
        if (!isLocked || call.includes(' lock ')) return
        counts.set(call, (counts.get(call) ?? 0) + 1)
        calls.push(`${call} #${counts.get(call)}`)
        if (calls.at(-1) === at) await fault(site, operator)
      }
      for (const command of operation.commands) {
        if (second !== undefined && !calls.includes(at)) {
          if ((await operator.attempt(command)).isDone) continue
          // It may fail, as long as its advice works once the first operation is finished.
          const { isDone } = await operator.attempt(`${second} --take-over`)
          await operator.finish(command)
          if (!isDone) await operator.finish(second)
        } else await operator.finish(command)
      }
      // An interrupted step of a rotation, or a host that joins between two, takes another run.
      while (operation.commands[0] === ROTATE && !operator.transcript.includes('OK step 3'))
        await operator.finish(ROTATE)
      assert(at === '' || calls.includes(at), `no ${at} in ${calls.join()}`)
      await operator.assertWell()
      await operation.assertDone(site, operator.transcript)
    } finally {
      site.close()
    }
    return calls
  }

  function itSurvives(operation: Operation, title: string, fault: Fault, second?: string): void {
    it(`ends well if ${title}`, async function () {
      if (process.env['FAULTS'] !== 'all') {
        await survive(operation, operation.at, fault, second)
        return
      }
      this.timeout(0)
      const calls = await survive(operation, '', fault)
      const failures: string[] = []
      for (const at of calls.filter((call) => CHANGES.test(call))) {
        await survive(operation, at, fault, second).catch((error: unknown) => {
          failures.push(`before ${at}: ${(error as Error).message}`)
        })
      }
      assert(failures.length === 0, failures.join('\n'))
    })
  }

  for (const [name, operation] of Object.entries(OPERATIONS)) {
    describe(name, () => {
      for (const id of operation.involved)
        itSurvives(operation, `host ${id}, which it involves, dies`, (site) => site.killHost(id))
      itSurvives(operation, 'another host dies', (site) => site.killHost(operation.other))
      itSurvives(operation, 'the command is killed', (site) => site.killCommand())
      itSurvives(operation, 'a second command starts', async (_, operator) => {
        const { isDone, text } = await operator.attempt(operation.second)
        assert(!isDone && /has held the lock|would remain/.test(text), text)
      })
      itSurvives(
        operation,
        'the command is killed, and a second one takes over',
        (site) => site.killCommand(),
        operation.second,
      )
    })
  }
})
