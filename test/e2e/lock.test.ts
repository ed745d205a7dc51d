/** `kvctl lock` with real processes. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Child, type ChildOptions } from './harness/child.ts'
import { useCluster } from './harness/cluster.ts'
import { eventually } from './harness/eventually.ts'
import { kvctlProgram } from './harness/program.ts'

/** A shell with a child of its own. Both keep the output open, so `exit` waits for both. */
const SHELL = ['sh', '-c', 'sleep 600 & echo started; wait']
/** No pause of a busy machine loses a lock with this TTL. */
const LONG = ['--ttl', '10m']
/** Runs a program as a job of a shell. In an orphaned process group, SIGTSTP has no effect. */
const AS_JOB = { wrapper: ['bash', '-c', 'set -m; "$@" & set +m; wait $!', 'bash'] }
/** Prints the ids of kvctl, itself and its child, ignores SIGTERM, and reports each SIGCONT. */
const REPORTER = `trap '' TERM; trap 'echo continued' CONT; sleep 600 & echo $PPID $$ $! started
  while :; do wait; done`

function isSuspended(pid: number): boolean {
  const state = execFileSync('ps', ['-o', 'stat=', '-p', `${pid}`], { encoding: 'utf8' })
  return state.trim().startsWith('T')
}

/** Gives kvctl a terminal. The input of the child is its keyboard. */
const ON_TERMINAL = {
  wrapper: ['bash', '-c', 'SHELL=$BASH exec script -qec "exec ${*@Q}" /dev/null', 'bash'],
}

function isRunning(pid: number): boolean {
  const { stdout } = spawnSync('ps', ['-o', 'stat=', '-p', `${pid}`], { encoding: 'utf8' })
  return /^\s*[^Z\s]/.test(stdout)
}

/**
 * The process ids that a script prints before the word "started". On a terminal, a part of another
 * program's message can precede them. An id of 0 would send a signal to the test runner itself.
 */
async function idsOf(holder: Child): Promise<number[]> {
  await holder.waitForOutput('started')
  const ids = /(?:[1-9]\d* )+(?=started)/.exec(holder.stdout)![0]
  return ids.trim().split(' ').map(Number)
}

/** Suspends the kvctl that runs `REPORTER`, and returns the ids that it has printed. */
async function suspend(job: Child, signal: NodeJS.Signals): Promise<number[]> {
  const pids = await idsOf(job)
  process.kill(pids[0]!, signal)
  await eventually('kvctl and the command are suspended', () => pids.every(isSuspended))
  return pids
}

describe('kvctl lock', () => {
  const cluster = useCluster({ nodes: 1 })
  const lock = (
    name: string,
    flags: readonly string[],
    command: readonly string[],
    options: ChildOptions = {},
  ) => {
    const endpoints = ['--endpoints', cluster.current.endpoints.join()]
    const args = ['lock', name, ...endpoints, ...flags, '--', ...command]
    return new Child(kvctlProgram(), args, options)
  }

  it('runs commands in turn, with their arguments, exit codes and increasing tokens', async () => {
    using temporary = mkdtempDisposableSync(join(tmpdir(), 'ringkv-lock-'))
    const directory = temporary.path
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

  it('suspends the command with itself, and continues it while the lock is held', async () => {
    const job = lock('lock:suspended', LONG, ['sh', '-c', REPORTER], AS_JOB)
    let pids: number[] = []
    for (const signal of ['SIGTSTP', 'SIGTTIN', 'SIGTTOU', 'SIGTSTP'] as const) {
      pids = await suspend(job, signal)
      process.kill(pids[0]!, 'SIGCONT')
      await eventually('kvctl and the command run', () => !pids.some(isSuspended))
    }
    await job.waitForOutput('continued')
    process.kill(-pids[1]!, 'SIGKILL')
    assert.equal((await job.exit()).code, 137)
  })

  it('kills a suspended command without continuing it if the lock has expired', async () => {
    const job = lock('lock:expired', ['--ttl', '6s'], ['sh', '-c', REPORTER], AS_JOB)
    const [kvctl] = await suspend(job, 'SIGTSTP')
    assert.equal((await lock('lock:expired', LONG, ['true']).exit()).code, 0)
    process.kill(kvctl!, 'SIGCONT')
    assert.equal((await job.exit()).code, 4)
    assert.match(job.stderr, /"lock:expired" is lost.*the command was stopped/)
    assert.doesNotMatch(job.stdout, /continued/)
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

  for (const [where, options] of [
    ['without a terminal', {}],
    ['on a terminal', ON_TERMINAL],
  ] as const) {
    const name = `lock:${where}`
    const isHeld = async () => (await (await cluster.current.connect()).get(name)) !== undefined
    const notice = (holder: Child) =>
      eventually('the notice', () => /lock is held until/.test(holder.stdout + holder.stderr))

    it(`holds the lock for background jobs but not for daemons, ${where}`, async () => {
      const script = `trap '' HUP; setsid sleep 600 >&- 2>&- <&- & a=$!; env -i sleep 600 & b=$!
        timeout 600 sleep 600 & echo $a $b $! started`
      const holder = lock(name, LONG, ['sh', '-c', script], options)
      const [daemon, ...jobs] = await idsOf(holder)
      try {
        await notice(holder)
        const listed = /of it do: ([\d, ]+)/.exec(holder.stdout + holder.stderr)![1]!.split(', ')
        assert(jobs.every((pid) => listed.includes(`${pid}`)) && (await isHeld()))
        for (const pid of jobs) process.kill(pid, 'SIGTERM')
        assert.equal((await holder.exit()).code, 0)
        assert.deepEqual([isRunning(daemon!), await isHeld()], [true, false])
      } finally {
        process.kill(daemon!, 'SIGKILL')
      }
    })

    it(`holds the lock until a signaled grandchild has exited, ${where}`, async () => {
      const inner = `trap 'echo stopping' TERM; echo $0 $$ started; while :; do sleep 1; done`
      const holder = lock(name, LONG, ['sh', '-c', 'setsid sh -c "$0" $PPID; :', inner], options)
      const [kvctl, grandchild] = await idsOf(holder)
      process.kill(kvctl!, 'SIGTERM')
      await holder.waitForOutput('stopping')
      await notice(holder)
      assert(await isHeld())
      process.kill(grandchild!, 'SIGKILL')
      assert.equal((await holder.exit()).code, 143)
    })

    it(`kills the jobs of a command that has exited when the lock is lost, ${where}`, async () => {
      const script = `trap '' TERM HUP; sleep 600 & a=$!; timeout 600 sleep 600 & echo $a $! started`
      const holder = lock(name, ['--ttl', '6s'], ['sh', '-c', script], options)
      const jobs = await idsOf(holder)
      await (await cluster.current.connect()).delete(name)
      assert.equal((await holder.exit()).code, 4)
      assert.deepEqual(jobs.filter(isRunning), [])
    })

    it(`leaves no job of another process group behind when it is killed, ${where}`, async () => {
      const script = `trap '' HUP; nohup timeout 600 sleep 600 >/dev/null & echo $PPID $! started`
      const holder = lock(`${name} killed`, LONG, ['sh', '-c', script], options)
      const [kvctl, job] = await idsOf(holder)
      await notice(holder)
      process.kill(kvctl!, 'SIGKILL')
      await eventually('the job has ended', () => !isRunning(job!))
    })
  }

  it('lets a command read its terminal, and ends its background jobs on Ctrl-C', async () => {
    const script = 'read -r line < /dev/tty; echo "got $line"; sleep 600 & echo $! started; wait'
    const holder = lock('lock:keyboard', LONG, ['sh', '-c', script], ON_TERMINAL)
    holder.type('yes\n')
    await holder.waitForOutput('got yes')
    const [job] = await idsOf(holder)
    await eventually('the job sleeps', () =>
      readFileSync(`/proc/${job}/cmdline`, 'utf8').startsWith('sleep'),
    )
    holder.type('\x03')
    assert.deepEqual([(await holder.exit()).code, isRunning(job!)], [130, false])
  })

  it('keeps the terminal if the input is redirected, and delivers each SIGINT once', async () => {
    const wrapper = ON_TERMINAL.wrapper.map((word) => word.replace('@Q}', '@Q} < /dev/null'))
    const script = `read -r line < /dev/tty; trap 'n=$((n+1)); echo "$line $n"' INT
      trap 'exit $n' TERM; echo $PPID started; while :; do sleep 0.1; done`
    const holder = lock('lock:piped', LONG, ['sh', '-c', script], { ...ON_TERMINAL, wrapper })
    holder.type('signal\n')
    const [kvctl] = await idsOf(holder)
    process.kill(kvctl!, 'SIGINT')
    await holder.waitForOutput('signal 1')
    holder.type('\x03')
    await holder.waitForOutput('signal 2')
    process.kill(kvctl!, 'SIGTERM')
    assert.equal((await holder.exit()).code, 2)
  })

  it('reports a missing program and an invalid TTL, and holds no lock afterwards', async () => {
    const missing = lock('lock:bad', LONG, ['/no/such/program'])
    const invalid = lock('lock:bad', ['--ttl', '1ms'], ['true'])
    assert.deepEqual([(await missing.exit()).code, (await invalid.exit()).code], [127, 2])
    assert.match(missing.stderr, /cannot run "\/no\/such\/program": no such program/)
    assert.equal(await (await cluster.current.connect()).get('lock:bad'), undefined)
  })
})
