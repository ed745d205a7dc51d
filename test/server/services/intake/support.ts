/** The parts of the intake with default settings, for tests without a node. */
import type { SlotLimits } from '../../../../src/server/services/intake/connection-slots.ts'
import { systemClock, systemScheduler } from '../../../../src/base/clock.ts'
import { partsOf } from '../../../../src/config/memory.ts'
import { Meters } from '../../../../src/metrics/meters.ts'
import { Revocations } from '../../../../src/net/grpc/revocations.ts'
import { ClusterView } from '../../../../src/placement/map/cluster-view.ts'
import { AccessControl } from '../../../../src/server/gateway/access/access-control.ts'
import type { ClusterState } from '../../../../src/server/common/cluster/cluster-state.ts'
import { RequestChecks } from '../../../../src/server/services/grpc/request-checks.ts'
import {
  Connections,
  type ConnectionOptions,
} from '../../../../src/server/services/intake/connections.ts'
import { Intake, type IntakeOptions } from '../../../../src/server/services/intake/intake.ts'
import { createPools, type Pools } from '../../../../src/server/flow/memory/pools.ts'
import type {
  KvServiceOptions,
  SessionLimits,
} from '../../../../src/server/services/grpc/session-server.ts'
import { poolOptions } from '../../../flow/waiting.ts'
import { testWork } from '../../flow/scheduling/support.ts'

const MEMORY = 512 << 20
const ignore = (): void => undefined

export const SESSION_LIMITS: SessionLimits = {
  openRequests: 16_384,
  openBytes: 64 << 20,
  slowReaderMs: 30_000,
}

export function testPools(overrides: Partial<Pools> = {}, time = {}): Pools {
  const { requestsMax } = partsOf(MEMORY)
  return { ...createPools({ memory: MEMORY, requestsMax }, poolOptions(time)), ...overrides }
}

export function testIntake(overrides: Partial<IntakeOptions> = {}): Intake {
  return new Intake({
    clock: systemClock,
    scheduler: systemScheduler,
    pools: testPools(),
    load: { idleMs: 0, recordRefusal: ignore },
    meters: new Meters(),
    work: testWork(),
    log: ignore,
    ...overrides,
  })
}

type Overrides = Partial<Omit<ConnectionOptions, 'slots'> & { slots: Partial<SlotLimits> }>

export function testConnections({ slots, ...overrides }: Overrides = {}): Connections {
  const limits = { clientConnections: 1000, peerConnections: 100, pendingConnections: 100 }
  return new Connections({
    slots: { ...limits, dialedToPeers: () => 0, ...slots },
    perAddress: 1000,
    secure: false,
    revocations: new Revocations(systemScheduler),
    scheduler: systemScheduler,
    log: ignore,
    rejected: ignore,
    acceptFailed: ignore,
    ...overrides,
  })
}

export function serviceOptions(
  intake: Intake,
  overrides: Partial<Omit<KvServiceOptions, 'checks'>> = {},
): KvServiceOptions & { readonly checks: RequestChecks } {
  const connections = testConnections()
  const cluster = { view: new ClusterView() } as unknown as ClusterState
  const access = new AccessControl({
    cluster,
    clusterId: 'test',
    nowMs: Date.now,
    logins: intake.limits.logins,
    changed: () => undefined,
  })
  const checks = new RequestChecks(access, cluster, intake)
  return {
    intake,
    connections,
    checks,
    limits: SESSION_LIMITS,
    clockReading: () => 1,
    ...overrides,
  }
}
