/** An administrator of a simulated site, who does nothing but what `ringkv-deploy` advises. */
import assert from 'node:assert/strict'
import { messageOf } from '../../src/base/message-of.ts'
import { hostOf, idOf, Killed, type SimulatedSite } from './simulated-site.ts'

const COMMANDS_MAX = 12
const WRITE_INTERVAL_MS = 2_000

export class Operator {
  /** Every command with its output, for failure messages. */
  transcript = ''
  private readonly site: SimulatedSite
  private readonly acknowledged: string[] = []
  private isWriting = true
  private commands = 0
  private nextHost = 10

  /** Starts an application, which writes until `assertWell`. */
  constructor(site: SimulatedSite) {
    this.site = site
    this.write(0)
  }

  /** Runs a command once. The text has its messages, or its error. */
  async attempt(command: string): Promise<{ isDone: boolean; text: string }> {
    assert(++this.commands <= COMMANDS_MAX, `the advice leads nowhere:\n${this.transcript}`)
    const flags = /^(replace|scale-out)/.test(command) ? ['--no-check'] : []
    this.transcript += `$ ${command}\n`
    const result = await this.site.run(...command.split(' '), ...flags).then(
      ({ stdout, stderr }) => ({ isDone: true, text: stderr + stdout }),
      (error: unknown) => {
        const text = error instanceof Killed ? 'killed' : messageOf(error)
        assert(!text.includes('waits forever'), this.transcript + text)
        return { isDone: false, text }
      },
    )
    this.transcript += `${result.text}\n`
    const [, left] = /^OK (?:replaced|removed) ([\d.]+).*; delete/m.exec(result.text) ?? []
    if (left !== undefined) this.unlist(idOf(left))
    return result
  }

  /** Runs a command, and then the advised ones, until none is left. */
  async finish(command: string): Promise<void> {
    const { site } = this
    const { isDone, text } = await this.attempt(command)
    const base = command.replace(' --take-over', '')
    if (text.includes('use --take-over')) return this.finish(`${base} --take-over`)
    const [, version] = /set the version in the topology to (\S+)/.exec(text) ?? []
    if (version !== undefined) site.list(site.listed.ids, { version })
    const [, lost, remedy] = /(\S+) does not respond; if it is lost for good, (.*)/.exec(text) ?? []
    if (lost !== undefined) await this.repair(idOf(lost), remedy!)
    if (text.includes('run "ringkv-deploy resume"')) return this.finish('resume')
    const [, removal] = /without a successor, run "ringkv-deploy (.*)"/.exec(text) ?? []
    if (removal !== undefined) return this.finish(removal)
    const [, left] = base.split(' ')
    // A host that was removed and deleted from the file needs no second removal.
    const isMoot = base.startsWith('scale-in') && !site.listed.ids.includes(idOf(left!))
    if (!isDone && !isMoot) await this.finish(base)
  }

  /** Asserts that the listed hosts are the members, and have R replicas of every write. */
  async assertWell(): Promise<void> {
    const { site, transcript } = this
    const { rig } = site
    this.isWriting = false
    await site.inTurn(() => rig.time.pass(2_000))
    const listed = site.listed.ids.map((id) => `${hostOf(id)}:7400`).sort()
    const admin = site.admin(listed)
    const members = (await admin.list('nodes')).filter(({ intent }) => intent !== 'removed')
    assert.deepEqual(members.map(({ address }) => address).sort(), listed, transcript)
    for (const { id, intent } of members)
      assert(rig.node(id!).isUp && intent === 'member', `node ${id}\n${transcript}`)
    for (const { shard, replicas } of await admin.list('shards')) {
      const voters = replicas!.filter(({ learner }) => !learner).map(({ node }) => node)
      const live = members.filter(({ id }) => voters.includes(id))
      assert(live.length >= 3 && live.length === voters.length, `shard ${shard}\n${transcript}`)
    }
    assert(this.acknowledged.length > 0, 'nothing was written')
    const client = rig.client(members[0]!.id!)
    const values = await rig.waitFor(Promise.all(this.acknowledged.map((key) => client.get(key))))
    assert.deepEqual(values, this.acknowledged)
    for (const shard of rig.shards) await rig.assertEqualReplicas(shard)
  }

  private async repair(lost: number, remedy: string): Promise<void> {
    const { site } = this
    const [first] = remedy.split('; or ') as [string]
    const [, command] = /"ringkv-deploy ([^"]+)"/.exec(first) ?? []
    const { ids, version } = site.listed
    const kept = ids.filter((id) => id !== lost || !/^(put a new host|delete it)/.test(first))
    const joined = site.rig.all.map(({ address }) => address)
    // A host that is listed and has yet to join will do.
    const hasNew = kept.some((id) => !joined.includes(`${hostOf(id)}:7400`))
    const needsNew = first.startsWith('put') || (first.startsWith('list') && !hasNew)
    site.list(needsNew ? [...kept, this.nextHost++] : kept, { version })
    if (command !== undefined) await this.finish(command)
  }

  private unlist(host: number): void {
    const { ids, version } = this.site.listed
    this.site.list(
      ids.filter((id) => id !== host),
      { version },
    )
  }

  private write(count: number): void {
    const { rig } = this.site
    const key = `written-${count}`
    const gateways = rig.running.filter(({ id }) => id !== 0)
    rig
      .client(gateways[count % gateways.length]!.id)
      .put(key, key)
      .then(
        () => this.acknowledged.push(key),
        () => undefined,
      )
    rig.time.after(WRITE_INTERVAL_MS, () => this.isWriting && this.write(count + 1))
  }
}
