/** Raising the cluster version: the checks before the proposal and in the state machine. */
import assert from 'node:assert/strict'
import { versionProblem } from '../../../src/base/features.ts'
import { nodeId } from '../../../src/base/ids.ts'
import { RELEASE, releaseOf, type VersionRange } from '../../../src/base/release.ts'
import {
  versionCommand,
  versionOutlook,
  type VersionReport,
} from '../../../src/placement/commands/cluster-version.ts'
import {
  defaultSettingsAt,
  storedSettings,
  upgradedSettings,
} from '../../../src/placement/state/older-settings.ts'
import type { Settings } from '../../../src/placement/state/settings.ts'
import { COMMAND_GATES, isKnownTo } from '../../../src/placement/state/version-rules.ts'
import { PlacementMachine } from '../../../src/placement/machine.ts'
import { registerCommand, send, started, type CommandOf } from '../sample-commands.ts'

const STEP = { software: '9.9.9', evaluation: 1 }
/** A release that supports cluster versions 1 to 5. */
const FIVE = releaseOf([STEP, STEP, STEP, STEP, STEP])

const upTo = (newest: number): VersionRange => ({ oldest: 1, newest })

function reported(node: number, newest: number, bootCounter = 1): VersionReport {
  return { node: nodeId(node), bootCounter, speaks: upTo(newest) }
}

/** A cluster whose three nodes have registered in their first process run. */
function withNodes(): PlacementMachine {
  const machine = started()
  for (const id of [1, 2, 3]) register(machine, id, 1)
  return machine
}

function register(machine: PlacementMachine, id: number, counter: number, speaks?: VersionRange) {
  const boot = { counter, id: `boot-${counter}` }
  const changes: Partial<CommandOf<'register-node'>> = { node: nodeId(id), boot }
  return send(
    machine,
    registerCommand(`disk-${id}`, { ...changes, ...(speaks === undefined ? {} : { speaks }) }),
  )
}

function raise(machine: PlacementMachine, to: number, reports: readonly VersionReport[]) {
  return send(machine, versionCommand(machine.view, FIVE, { to, held: false }, reports))
}

describe('the error for a feature that the cluster version lacks', () => {
  const problem = (held: boolean, version: string, intent = 'member') => {
    const nodes = () => [
      { intent: 'member', version: '0.13.0' },
      { intent, version },
    ]
    return versionProblem({ clusterVersion: { number: 8, held }, nodes }, 13)!
  }

  it('says so if only finalizing is missing', () => {
    for (const text of [problem(true, '0.14.2'), problem(true, '0.9.1', 'removed')])
      assert.match(text, /only "kvctl cluster finalize" is missing/)
  })

  it('points to the older nodes otherwise', () => {
    for (const text of [problem(true, '0.9.1'), problem(true, ''), problem(false, '0.13.0')])
      assert.match(text, /"kvctl cluster show" lists the nodes/)
  })
})

describe('the cluster version', () => {
  it('is raised when every node has reported support in its current process run', () => {
    const machine = withNodes()
    assert.deepEqual(machine.view.clusterVersion, { number: 1, software: '0.1.0', held: true })
    assert.match(
      JSON.stringify(raise(machine, 3, [reported(1, 3), reported(2, 3)])),
      /node 3 has not reported support/,
    )
    const older = [reported(1, 3), reported(2, 2), reported(3, 3)]
    assert.match(JSON.stringify(raise(machine, 3, older)), /node 2 has not reported support/)
    const reports = [reported(1, 3), reported(2, 5), reported(3, 4)]
    assert.equal(raise(machine, 3, reports).kind, 'done')
    assert.deepEqual(machine.view.clusterVersion, { number: 3, software: '9.9.9', held: false })
  })

  it('is not raised if a node has restarted since its report', () => {
    const machine = withNodes()
    register(machine, 2, 2)
    const reply = raise(machine, 2, [reported(1, 2), reported(2, 2), reported(3, 2)])
    assert.match(JSON.stringify(reply), /CONFLICT.*node 2 has not reported support/)
    assert.equal(machine.view.clusterVersion.number, 1)
  })

  it('is never lowered, and keeps incompatible nodes from registering', () => {
    const machine = withNodes()
    const reports = [reported(1, 3), reported(2, 3), reported(3, 3)]
    raise(machine, 3, reports)
    assert.match(JSON.stringify(raise(machine, 2, reports)), /CONFLICT.*cannot be lowered/)
    for (const speaks of [undefined, upTo(2), { oldest: 4, newest: 5 }]) {
      const reply = register(machine, 2, 2, speaks)
      assert.match(JSON.stringify(reply), /UNIMPLEMENTED.*has version 3.*install RingKV 9\.9\.9/)
    }
    assert.equal(register(machine, 2, 2, upTo(3)).kind, 'node')
  })

  it('is included in deltas and snapshots, and omitted at the first version', () => {
    const machine = withNodes()
    assert(!machine.toSnapshot().toString().includes('clusterVersion'))
    const { version } = machine
    raise(machine, 2, [reported(1, 2), reported(2, 2), reported(3, 2)])
    const { clusterVersion } = machine.view
    assert.deepEqual(machine.deltaSince(version).clusterVersion, clusterVersion)
    assert.deepEqual(machine.deltaSince(0).clusterVersion, clusterVersion)
    const copy = PlacementMachine.fromSnapshot(machine.toSnapshot())
    assert.deepEqual(copy.view.clusterVersion, clusterVersion)
  })
})

describe('the reachable cluster version', () => {
  const outlook = (reports: readonly VersionReport[], release = FIVE) => {
    const { reachable, blockers } = versionOutlook(withNodes().view, reports, release)
    return [reachable, blockers.map(({ node, speaks }) => [node, speaks?.newest])]
  }

  it('is limited by the node with the oldest software, which is named', () => {
    assert.deepEqual(outlook([reported(1, 5), reported(2, 5), reported(3, 5)]), [5, []])
    assert.deepEqual(outlook([reported(1, 5), reported(2, 2), reported(3, 5)]), [2, [[2, 2]]])
  })

  it('is unknown until every node has reported in its current process run', () => {
    assert.deepEqual(outlook([reported(1, 5), reported(2, 5)]), [1, [[3, undefined]]])
    assert.deepEqual(outlook([reported(1, 5), reported(2, 5), reported(3, 5, 7)]), [
      1,
      [[3, undefined]],
    ])
  })

  it("is limited by the proposing node's own software", () => {
    const reports = [reported(1, 9), reported(2, 9), reported(3, 9)]
    assert.deepEqual(outlook(reports), [5, []])
  })
})

describe('a placement command', () => {
  it('is proposed only if all nodes support it', () => {
    assert.match(
      versionProblem({ clusterVersion: { number: 1 } }, COMMAND_GATES['set-cluster-version'])!,
      /requires cluster version 2/,
    )
    assert.equal(
      versionProblem({ clusterVersion: { number: 2 } }, COMMAND_GATES['set-cluster-version']),
      undefined,
    )
    assert.equal(
      versionProblem({ clusterVersion: { number: 1 } }, COMMAND_GATES['set-settings']),
      undefined,
    )
  })

  it('is unknown to software that predates it', () => {
    assert(isKnownTo(RELEASE.supported.newest, 'set-cluster-version'))
    assert(!isKnownTo(1, 'set-cluster-version'))
    assert(!isKnownTo(9, 'toString'))
  })
})

describe('the first split size', () => {
  const MIB = 2 ** 20
  const raised = (changes: Partial<Settings>): Settings => {
    const settings = { ...defaultSettingsAt(11), ...changes }
    return upgradedSettings(settings, 11, 12) ?? settings
  }

  it('rises with cluster version 12, unless it was set or the largest size is lower', () => {
    const sizes = [{}, { splitMinBytes: 128 * MIB }, { splitMaxBytes: 256 * MIB }].map(raised)
    assert.deepEqual(
      sizes.map(({ splitMinBytes }) => splitMinBytes / MIB),
      [1024, 128, 256],
    )
  })

  it('is stored in a snapshot only if it differs from that of earlier releases', () => {
    assert.equal(storedSettings(defaultSettingsAt(11)).splitMinBytes, undefined)
    assert.equal(storedSettings(raised({})).splitMinBytes, 1024 * MIB)
  })
})
