/** Commands that change the settings, processes and certificates of a running cluster. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { VERSION } from '../../../src/base/version.ts'
import { EXIT_FAILED, EXIT_OK, EXIT_UNHEALTHY } from '../../../src/base/exit.ts'
import { assertPrinted, INITIAL, NAME, until, type Story } from './story.ts'

export function changes(story: Story): void {
  async function jsonOf(...args: readonly string[]): Promise<unknown> {
    return JSON.parse(await story.administrator.deploy(...args, '-o', 'json'))
  }

  it('shows a changed setting, and resumes applying it after the host fails', async () => {
    const { administrator } = story
    const address = story.addressOf(2)
    const untouched = story.pidsOn(1)
    story.settings['logLevel'] = 'debug'
    story.writeTopology(INITIAL)
    const change = ['config', '--limit', address]
    const ended = await story.killDuring(2, `: configure ${address}:7400`, ...change)
    assert.match(ended.stdout, /logLevel/)
    assertPrinted(
      ended,
      `${address} (ports 7400, 7401)`,
      `"ringkv-deploy resume --file ${administrator.topology} --ssh-config `,
    )
    await story.hosts.boot(2)
    const booted = story.pidsOn(2)
    await administrator.deploy('resume')
    for (const pid of story.pidsOn(2)) assert(!booted.includes(pid), `${pid} was not restarted`)
    assert.deepEqual(story.pidsOn(1), untouched)
    await story.awaitBackupService()
    assert.equal(await administrator.deploy(...change, '-o', 'name'), '')
    await story.assertLoadHealthy()
  })

  it('reports the error of a node that crashes at every start', async () => {
    const { hosts, administrator } = story
    const node = `${story.addressOf(3)}:7400`
    const data = '/mnt/disk1/ringkv-7400'
    assert.deepEqual(await jsonOf('stop', node), { stopped: [node] })
    // It must stay stopped if its host reboots.
    assert.equal(story.unit(3, 'UnitFileState'), 'disabled')
    hosts.run(3, `chown root: ${data}`)
    const start = await administrator.expectExit(EXIT_FAILED, 'start', node)
    const status = await administrator.expectExit(EXIT_UNHEALTHY, 'status')
    hosts.run(3, `systemctl stop ringkv@7400; chown ringkv: ${data}`)
    for (const { stderr } of [start, status]) {
      assert.match(stderr, new RegExp(`${node}:? failed: kvd: .*${data}.*\\(exit code 65\\)`))
    }
    assert.deepEqual(await jsonOf('start', node), { started: [node] })
  })

  it('prints JSON for scripts, and text by default', async () => {
    const { administrator } = story
    const node = `${story.addressOf(3)}:7400`
    assert.deepEqual(await jsonOf('restart', node), { restarted: [node] })
    assert.deepEqual(await jsonOf('resume'), { restarted: [] })
    assert.deepEqual(await jsonOf('upgrade', VERSION), { restarted: [] })
    const { stderr } = await administrator.expectExit(EXIT_OK, 'upgrade', VERSION)
    assert.equal(stderr, `nothing to do: all nodes already run ${VERSION}\n`)
    const lines = (await jsonOf('logs', node, '-n', '1000')) as {
      message: string
      level?: string
    }[]
    assert(
      lines.some(({ message, level }) => message === 'node started' && level === 'info'),
      JSON.stringify(lines),
    )
    const text = await administrator.deploy('logs', story.addressOf(3), '-n', '1000')
    assert.match(text, new RegExp(`^\\d{4}-\\S+Z ${node} info  node started`, 'm'))
    await until('all nodes are up again', () => administrator.deploy('status'))
    await story.awaitHealthy()
  })

  it('renews the certificates', async () => {
    const file = story.pathOf(`${NAME}-tls`, 'certs', `node-${story.addressOf(2)}.crt`)
    const before = readFileSync(file, 'utf8')
    await story.finish('certs', 'renew', '--all')
    assert.notEqual(readFileSync(file, 'utf8'), before)
    const used = story.hosts.run(2, 'cat /etc/ringkv/7400.tls/node.crt')
    assert.equal(used, readFileSync(file, 'utf8'))
    await story.awaitHealthy()
  })

  it('rotates its CA in three steps, without a restart', async () => {
    const before = INITIAL.map((id) => story.pidsOn(id))
    for (const step of [1, 2, 3]) {
      const output = await story.administrator.deploy('certs', 'rotate-ca')
      assert.match(output, new RegExp(`step ${step} of 3`))
    }
    assert.deepEqual(
      INITIAL.map((id) => story.pidsOn(id)),
      before,
    )
    if (story.backup !== undefined) {
      const local = (file: string) =>
        readFileSync(story.pathOf(`${NAME}-tls`, 'certs', file), 'utf8')
      const installed = story.hosts.run(
        2,
        `cd /etc/ringkv/${NAME}.backup.tls && cat ca.crt node.crt`,
      )
      assert.equal(installed, local('ca.crt') + local('client-ringkv-backup.crt'))
      await story.awaitBackup()
    }
    await story.assertLoadHealthy()
  })
}
