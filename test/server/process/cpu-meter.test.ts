import assert from 'node:assert/strict'
import { hasCpuRoom, isShortOfCpu } from '../../../src/placement/scheduler/cpu-load.ts'
import { cpuLoadBetween, sampleCpu } from '../../../src/server/process/cpu-meter.ts'

type Files = Record<string, string>

/** The load of a second with this event loop utilization and process CPU time, in cores. */
function loadOf(loopBusy: number, cores: number, before: Files, after = before) {
  const sample = (files: Files) => sampleCpu((path) => files[path] ?? '')
  return cpuLoadBetween(
    { ...sample(before), atMs: 0, loopIdleMs: 0, processMs: 0 },
    { ...sample(after), atMs: 1000, loopIdleMs: 1000 * (1 - loopBusy), processMs: 1000 * cores },
  )
}

function verdict(...second: Parameters<typeof loadOf>): string {
  const load = loadOf(...second)
  if (isShortOfCpu(load)) return 'short'
  return hasCpuRoom(load) ? 'room' : 'neither'
}

/** A host whose cores have been idle for these hundredths of a second. */
function host(allowed: string, ...idle: number[]): Files {
  const cores = idle.map((jiffies, core) => `cpu${core} 7 7 7 ${jiffies} 0 7 7`)
  return {
    '/proc/self/status': `Name:\tnode\nCpus_allowed_list:\t${allowed}\n`,
    '/proc/stat': ['cpu  9 9 9 9 9 9 9', ...cores].join('\n'),
  }
}

describe('CPU meter', () => {
  it('uses the event loop alone on a system without /proc', () => {
    assert.equal(verdict(0.95, 1, {}), 'short')
    assert.equal(verdict(0.8, 1, {}), 'neither')
    assert.equal(verdict(0.4, 1, {}), 'room')
  })

  it('finds no room on a node whose allowed cores are busy with other processes', () => {
    const on = (allowed: string) =>
      verdict(0.3, 0.3, host(allowed, 0, 0, 0, 0), host(allowed, 10, 10, 100, 5))
    assert.equal(on('0-1,3'), 'neither')
    assert.equal(on('0-3'), 'room')
  })

  it('compares the CPU time of the process with a cgroup v1 quota', () => {
    const files = {
      ...host('0', 0),
      '/proc/self/cgroup': '3:cpuset:/\n1:cpu:/kv\n0::/\n',
      '/sys/fs/cgroup/cpu/cpu.cfs_quota_us': '-1\n',
      '/sys/fs/cgroup/cpu/cpu.cfs_period_us': '100000\n',
      '/sys/fs/cgroup/cpu/kv/cpu.cfs_quota_us': '4000\n',
      '/sys/fs/cgroup/cpu/kv/cpu.cfs_period_us': '10000\n',
    }
    assert.equal(verdict(0.6, 0.39, files), 'short')
    assert.equal(verdict(0.3, 0.2, files), 'room')
    assert.deepEqual(loadOf(0.25, 0.2, files), {
      busy: 0.5,
      spare: 0.5,
      eventLoop: 0.25,
      quota: 0.4,
    })
  })

  it('finds a node short of CPU if the larger quota of a parent is used up', () => {
    for (const own of [50_000, 100_000]) {
      const used = (micros: number) => ({
        '/proc/self/cgroup': '0::/pod/kv\n',
        '/sys/fs/cgroup/pod/kv/cpu.max': `${own} 100000\n`,
        '/sys/fs/cgroup/pod/cpu.max': '200000 100000\n',
        '/sys/fs/cgroup/pod/cpu.stat': `usage_usec ${micros}\n`,
      })
      assert.equal(verdict(0.2, 0.2, used(0), used(2e6)), 'short')
      assert.equal(verdict(0.2, 0.2, used(0), used(1e6)), 'room')
    }
  })

  it('finds no room in a quota of whole cores that other processes keep busy', () => {
    const idle = (jiffies: number) => ({
      ...host('0-1', jiffies, jiffies),
      '/proc/self/cgroup': '0::/kv\n',
      '/sys/fs/cgroup/kv/cpu.max': '800000 100000\n',
    })
    assert.equal(verdict(0.2, 0.2, idle(0), idle(0)), 'neither')
    assert.equal(verdict(0.2, 0.2, idle(0), idle(80)), 'room')
  })

  it('counts all processes under the lowest cgroup v2 quota of its ancestors', () => {
    const used = (micros: number) => ({
      '/proc/self/cgroup': '0::/pod/kv/main\n',
      '/sys/fs/cgroup/pod/kv/main/cpu.max': 'max 100000\n',
      '/sys/fs/cgroup/pod/kv/cpu.max': '400000 100000\n',
      '/sys/fs/cgroup/pod/cpu.max': '200000 100000\n',
      '/sys/fs/cgroup/pod/cpu.stat': `usage_usec ${micros}\nuser_usec 1\n`,
    })
    assert.equal(verdict(0.3, 0.3, used(5e6), used(6.9e6)), 'short')
    assert.equal(verdict(0.3, 0.3, used(5e6), used(6e6)), 'room')
    assert.equal(loadOf(0.3, 0.3, used(5e6), used(6e6)).quota, undefined)
    // The process has just been moved into the cgroup.
    assert.equal(verdict(0.3, 0.3, {}, used(6.9e6)), 'room')
  })
})
