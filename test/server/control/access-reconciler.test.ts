import assert from 'node:assert/strict'
import type { HybridClock } from '../../../src/base/hybrid-clock.ts'
import type { PlacementCommand } from '../../../src/placement/commands/command.ts'
import { AccessReconciler } from '../../../src/server/control/access-reconciler.ts'
import type { PlacementReplica } from '../../../src/server/store/placement/placement-replica.ts'
import { started } from '../../placement/sample-commands.ts'

const HOUR_MICROS = 3_600 * 1_000_000

describe('token signing keys', () => {
  it('are rotated once a day, and the previous key is kept for verification', async () => {
    const machine = started()
    let hours = 1
    let made = 0
    const secrets = {
      random: (bytes: number) => String(made++).padStart(bytes * 2, '0'),
      hash: () => Promise.reject(new Error('there is no password')),
    }
    const clock = { peek: () => hours * HOUR_MICROS } as unknown as HybridClock
    const propose = (command: PlacementCommand) => {
      return Promise.resolve(machine.apply(machine.appliedIndex + 1, command).reply)
    }
    const reconciler = new AccessReconciler(clock, secrets)
    const madeAt: number[][] = []
    for (; hours <= 50; hours++) {
      reconciler.tick({ machine, propose } as unknown as PlacementReplica)
      await Promise.resolve()
      const keys = machine.view.access!.tokenKeys.map((key) => key.madeAt / HOUR_MICROS)
      if (keys[0] === hours) madeAt.push(keys)
    }
    assert.deepEqual(madeAt, [[1], [25, 1], [49, 25]])
    assert.deepEqual(machine.view.access!.users[0]!.name, 'admin')
  })
})
