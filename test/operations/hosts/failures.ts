/** Failures from which the cluster recovers without an administrator. */
import assert from 'node:assert/strict'
import { INITIAL, PORTS, until, type Story } from './story.ts'

const QUICK_WATCHDOG = '/etc/systemd/system/ringkv@7400.service.d/quick.conf'

interface Status {
  readonly shards: number
  readonly shardsWithLeader: number
  readonly underReplicated: number
  readonly nodesUp: number
  readonly sharedDomains: readonly unknown[]
  readonly blockedRepairs: readonly { readonly label: string; readonly count: number }[]
}

export function failures(story: Story): void {
  /** Sends a signal to a node, and waits until systemd has replaced its process. */
  async function assertRestartsAfter(signal: string): Promise<void> {
    const [pid, sibling] = story.pidsOn(3)
    const restarts = Number(story.unit(3, 'NRestarts'))
    story.hosts.run(3, `kill -s ${signal} ${pid!}`)
    await until('another process runs', () => ![pid, '0'].includes(story.unit(3, 'MainPID')))
    await until('it is ready', () => story.unit(3, 'ActiveState') === 'active')
    assert.equal(Number(story.unit(3, 'NRestarts')), restarts + 1)
    assert.equal(story.pidsOn(3)[1], sibling)
    await story.awaitHealthy()
  }

  /** Waits until every shard is due for a repair that no third host can take. */
  function awaitBlockedRepair(): Promise<Status> {
    const blocked = async (): Promise<Status | false> => {
      const kvctl = story.administrator.startKvctl('status', '-o', 'json')
      await kvctl.exit()
      const status = JSON.parse(kvctl.stdout) as Status
      const [blocked] = status.blockedRepairs
      return blocked?.label === 'host' && blocked.count >= status.shards && status
    }
    return until('the repair of every shard waits for a host', blocked)
  }

  it('serves metrics to another host, at the targets that ringkv-deploy lists', async () => {
    const groups = JSON.parse(await story.administrator.deploy('targets')) as {
      targets: [string]
    }[]
    const targets = groups.flatMap((group) => group.targets)
    assert.equal(targets.length, INITIAL.length * PORTS.length)
    for (const target of targets.filter((it) => it.startsWith(`${story.addressOf(1)}:`))) {
      const scrape = `fetch('http://${target}/metrics').then((it) => it.text()).then(console.log)`
      const metrics = story.hosts.run(3, `${process.execPath} -e "${scrape}"`)
      assert.match(metrics, /^ringkv_requests_total\{/m)
      assert.doesNotMatch(metrics, /keyspace="default"/)
    }
  })

  it('restarts a node that crashes', async () => {
    await story.awaitHealthy()
    // The next process gets a short watchdog, for the next test. The unit's own takes a minute.
    assert.equal(story.unit(3, 'WatchdogUSec'), '1min')
    story.hosts.run(3, `printf '[Service]\\nWatchdogSec=8\\n' >${QUICK_WATCHDOG}`)
    story.hosts.run(3, 'systemctl daemon-reload')
    await assertRestartsAfter('KILL')
  })

  it('restarts a node that hangs', async () => {
    story.hosts.run(3, `rm ${QUICK_WATCHDOG}; systemctl daemon-reload`)
    assert.doesNotMatch(story.journalOf(3), /Watchdog timeout/)
    await assertRestartsAfter('STOP')
    assert.match(story.journalOf(3), /ringkv@7400.service: Watchdog timeout \(limit 8s\)/)
  })

  it('serves while a host has no power, and puts no second replica on another host', async () => {
    story.hosts.powerOff(1)
    const { shards, shardsWithLeader, underReplicated, nodesUp, sharedDomains } =
      await awaitBlockedRepair()
    assert.deepEqual(
      { shardsWithLeader, underReplicated, nodesUp, sharedDomains },
      { shardsWithLeader: shards, underReplicated: shards, nodesUp: 4, sharedDomains: [] },
    )
    await story.administrator.kvctl('put', 'outage', 'written')
    await story.assertLoadHealthy()
  })

  it('shows the outage, and no routine line, with journalctl -p warning', () => {
    const command = "journalctl --unit 'ringkv@*' --priority warning --output cat"
    const warnings = [2, 3].map((id) => story.hosts.run(id, command)).join('')
    assert.match(warnings, /"node \d+ is down"/)
    assert.doesNotMatch(warnings, /"level":30/)
  })

  it('starts the nodes of a host when it boots, and they catch up', async () => {
    await story.hosts.boot(1)
    const isReady = (port: number): boolean => story.unit(1, 'ActiveState', port) === 'active'
    await until('both nodes are ready', () => PORTS.every(isReady))
    await story.awaitHealthy()
    assert.equal(await story.administrator.kvctl('get', 'outage'), 'written\n')
  })

  it('logs no warning of Node.js, and no complaint of systemd about the unit', () => {
    for (const id of INITIAL) {
      const journal = story.hosts.run(id, 'journalctl --output cat')
      assert.match(journal, /node started/)
      assert.deepEqual(
        journal.match(/^.*(\(node:\d+\)|\w+Warning|ringkv.*(service|conf):\d+:).*$/gm),
        null,
      )
    }
  })
}
