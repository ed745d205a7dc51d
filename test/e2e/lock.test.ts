/** `kvctl lock` with real processes. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Child } from './harness/child.ts'
import { useCluster } from './harness/cluster.ts'
import { kvctlProgram } from './harness/program.ts'

/** A shell with a child of its own. Both keep the output open, so `exit` waits for both. */
const SHELL = ['sh', '-c', 'sleep 600 & echo started; wait']
/** No pause of a busy machine loses a lock with this TTL. */
const LONG = ['--ttl', '10m']

describe('kvctl lock', () => {
  const cluster = useCluster()
  const lock = (name: string, flags: readonly string[], command: readonly string[]) => {
    const endpoints = ['--endpoints', cluster.current.endpoints.join()]
    return new Child(kvctlProgram(), ['lock', name, ...endpoints, ...flags, '--', ...command])
  }

  it('runs commands in turn, with their arguments, exit codes and increasing tokens', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'ringkv-lock-'))
    try {
      const log = join(directory, 'log')
      const script = 'echo "$RINGKV_LOCK_TOKEN" >> "$0"; echo "$@"; read x; echo 0 >> "$0"; exit 7'
      const args = ['-o', 'json', '--help', '--', '$HOME; x']
      const first = lock('lock:turns', LONG, ['sh', '-c', script, log, ...args])
      await first.waitForOutput(args.join(' '))
      const second = lock('lock:turns', LONG, ['sh', '-c', script, log])
      second.endInput('\n')
      const refused = lock('lock:turns', ['--wait', '0s'], ['echo', 'ran'])
      assert.deepEqual([(await refused.exit()).code, refused.stdout], [4, ''])
      assert.match(refused.stderr, /"lock:turns" is held by another client/)
      first.endInput('\n')
      for (const child of [first, second]) {
        assert.deepEqual([(await child.exit()).code, child.stderr], [7, ''])
      }
      const [early, end, late] = readFileSync(log, 'utf8').split('\n').map(Number)
      assert(early! > 0 && end === 0 && late! > early!)
    } finally {
      rmSync(directory, { recursive: true })
    }
  })

  it('passes a signal on to the whole command, and releases the lock', async () => {
    const holder = lock('lock:signal', LONG, SHELL)
    await holder.waitForOutput('started')
    holder.signal('SIGTERM')
    assert.equal((await holder.exit()).code, 143)
    assert.equal(await (await cluster.current.connect()).get('lock:signal'), undefined)
  })

  it('kills a command that ignores SIGTERM when the lock is lost', async () => {
    const holder = lock('lock:lost', ['--ttl', '6s'], ['sh', '-c', `trap '' TERM; ${SHELL[2]}`])
    await holder.waitForOutput('started')
    await (await cluster.current.connect()).delete('lock:lost')
    assert.equal((await holder.exit()).code, 4)
    assert.match(holder.stderr, /"lock:lost" is lost.*the command was stopped/)
  })

  it('leaves no command behind when it is killed', async () => {
    // The watchdog starts in the same turn as the command, and kvctl forwards signals only later.
    const script = `trap 'echo forwarded' HUP; echo started; while :; do sleep 600 & wait; done`
    const holder = lock('lock:killed', LONG, ['sh', '-c', script])
    await holder.waitForOutput('started')
    holder.signal('SIGHUP')
    await holder.waitForOutput('forwarded')
    holder.signal('SIGKILL')
    assert.equal((await holder.exit()).signal, 'SIGKILL')
  })

  it('reports a missing program and an invalid TTL, and holds no lock afterwards', async () => {
    const missing = lock('lock:bad', LONG, ['/no/such/program'])
    const invalid = lock('lock:bad', ['--ttl', '1ms'], ['true'])
    assert.deepEqual([(await missing.exit()).code, (await invalid.exit()).code], [127, 2])
    assert.match(missing.stderr, /cannot run "\/no\/such\/program": no such program/)
    assert.equal(await (await cluster.current.connect()).get('lock:bad'), undefined)
  })
})
