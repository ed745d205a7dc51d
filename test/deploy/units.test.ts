/** Unit states and failures. The samples have the form in which systemd 252 prints them. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { systemClock } from '../../src/base/clock.ts'
import { awaitStart, CrashWatch } from '../../src/deploy/cluster/crashes.ts'
import { lastFailureIn, readUnits } from '../../src/deploy/cluster/units.ts'
import { isRunning, readHostState } from '../../src/deploy/plan/host-state.ts'
import type { Remote } from '../../src/deploy/remote/ssh.ts'
import { topologyOf } from './support.ts'

const { hosts: HOSTS } = topologyOf(['a', 'b', 'c'])
const NAME = 'ringkv@7400.service - RingKV node on port 7400'

function shown(active: string, sub: string, restarts = 0, job = ''): string {
  return `StatusText=\nNRestarts=${restarts}\nId=ringkv@7400.service\nActiveState=${active}\nSubState=${sub}\nJob=${job}\n`
}

/** The journal of one run that failed. */
function failedRun(output: string, status = 'exited, status=65/DATAERR', result = 'exit-code') {
  return `Starting ${NAME}...
{"level":30,"time":1,"msg":"starting"}
${output}
ringkv@7400.service: Main process exited, code=${status}
ringkv@7400.service: Killing process 2634 (sh) with signal SIGKILL.
ringkv@7400.service: Failed with result '${result}'.
Failed to start ${NAME}.
ringkv@7400.service: Scheduled restart job, restart counter is at 1.
Stopped ${NAME}.
`
}

describe("a node's unit", () => {
  for (const [text, state] of [
    [shown('active', 'running', 3), 'ready'],
    [shown('activating', 'start', 1, '243'), 'starting'],
    [shown('inactive', 'dead', 0, '243'), 'starting'],
    [shown('inactive', 'dead'), 'stopped'],
    [shown('deactivating', 'stop-sigterm'), 'stopping'],
    [shown('activating', 'auto-restart'), 'crashed'],
    [shown('failed', 'failed'), 'crashed'],
  ] as const) {
    it(`is ${state} with ${text.split('\n').slice(3).join(' ')}`, () => {
      const other = shown('active', 'running').replace('7400', '7401')
      assert.equal(readUnits(`${other}\n${text}`, HOSTS[0]!.nodes).get('a:7400')!.state, state)
    })
  }

  it('does not count as running while it waits for its restart', () => {
    const runs = (sub: string): boolean => {
      const { nodes } = readHostState(`state 7400 activating\nsubstate 7400 ${sub}`, HOSTS[0]!)
      return isRunning(nodes.get(7400)!)
    }
    assert.deepEqual(['start', 'auto-restart'].map(runs), [true, false])
  })
})

describe('the last failure in a journal', () => {
  it('is the error of the last failed run, even if the next has started', () => {
    const journal = `${failedRun('kvd: old')}${failedRun('noise\nkvd: one\nkvd: two')}Starting ${NAME}...\nlater\n`
    assert.equal(lastFailureIn(journal), 'kvd: one; kvd: two (exit code 65)')
  })

  it('is the signal if the process was killed, and not the error of an earlier run', () => {
    const after = (...how: [string, string]) =>
      lastFailureIn(failedRun('kvd: old') + failedRun('', ...how))
    assert.equal(after('killed, status=9/KILL', 'oom-kill'), 'oom-kill, SIGKILL')
    assert.equal(after('dumped, status=6/ABRT', 'watchdog'), 'watchdog, SIGABRT')
  })

  it('quotes systemd if the program could not be run', () => {
    const line = 'ringkv@7400.service: Failed to set up mount namespacing: /data: No such file'
    const journal = failedRun(line, 'exited, status=226/NAMESPACE')
    assert.equal(lastFailureIn(journal), `${line} (exit code 226)`)
  })

  it('contains no terminal control characters', () => {
    assert.equal(lastFailureIn(failedRun('kvd: \x1b[2J')).includes('\x1b'), false)
  })
})

describe('a watch for crashes', () => {
  /** Hosts without an entry do not respond. */
  function watchOf(units: Record<string, string>): CrashWatch {
    const run: Remote['run'] = ({ address }, { name }) => {
      const isJournal = typeof name !== 'string' && name.command.startsWith('journalctl')
      const text = isJournal ? failedRun(`kvd: no disk on ${address}`) : units[address]
      return text === undefined ? Promise.reject(new Error('no route')) : Promise.resolve(text)
    }
    return new CrashWatch({ remote: { run } as Remote, parallel: 2 }, HOSTS)
  }

  it('reports the error of every host with a crashed node', async () => {
    const watch = watchOf({ a: shown('activating', 'auto-restart'), c: shown('failed', 'failed') })
    await assert.rejects(watch.check(), /a:7400 failed: kvd: no disk on a .*\nc:7400 failed: /)
  })

  it('ignores earlier crashes, but notices one between two checks', async () => {
    const units = { a: shown('activating', 'start', 2) }
    const watch = watchOf(units)
    assert.equal((await watch.check()).size, 1)
    units.a = shown('activating', 'start', 3)
    await assert.rejects(watch.check(), /a:7400 failed: kvd: no disk on a/)
  })
})

describe('the start of a node', () => {
  const silent = shown('activating', 'start')
  const reported = (unit: string) => unit.replace('StatusText=', 'StatusText=busy')
  const crashed = shown('activating', 'auto-restart')

  afterEach(() => sinon.restore())

  /** Each poll takes `stepMs`, and finds the next unit. Returns what the command has printed. */
  async function start(stepMs: number, ...units: string[]): Promise<string> {
    let [now, printed] = [0, '']
    sinon.stub(systemClock, 'monotonicMs').callsFake(() => now)
    const run: Remote['run'] = () => {
      now += stepMs
      return Promise.resolve(units.shift() ?? failedRun('kvd: no disk'))
    }
    const notify = (line: string) => void (printed += line)
    const session = { remote: { run } as Remote, parallel: 1, notify, throwIfAborted: sinon.fake() }
    await awaitStart(session, HOSTS.slice(0, 1))
    return printed
  }

  it('fails if it crashes after a slow load', async () => {
    await assert.rejects(start(11_000, silent, reported(silent), crashed), /kvd: no disk/)
  })

  it('fails if it crashes after the slow stop of a restart', async () => {
    const stopping = reported(shown('deactivating', 'stop-sigterm'))
    await assert.rejects(start(11_000, stopping, stopping, crashed), /kvd: no disk/)
  })

  it('is not awaited while it waits for its peers', async () => {
    assert.match(await start(11_000, reported(silent), reported(silent), crashed), /not ready yet/)
  })

  it('is not awaited forever if it never reports', async () => {
    assert.match(await start(31_000, silent, silent, crashed), /not ready yet/)
  })
})
